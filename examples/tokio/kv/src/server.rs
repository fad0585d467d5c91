//! The HTTP interface.
//!
//! | request | effect |
//! |---|---|
//! | `GET /KEY` | returns the value, which is empty at first |
//! | `PUT /KEY` | replaces the value by the body; with `?if=OLD`, only if it is `OLD`, and otherwise 412 |
//! | `POST /KEY` | appends the body to the value |

use crate::Result;
use crate::net::TcpListener;
use crate::wal::Wal;
use axum::Router;
use axum::extract::{Path, Query, State};
use axum::http::{Method, StatusCode};
use hyper::server::conn::http1;
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use tokio::sync::{mpsc, oneshot};

type Response = (StatusCode, String);

struct Command {
    method: Method,
    key: String,
    condition: Condition,
    body: String,
    answer: oneshot::Sender<Response>,
}

#[derive(serde::Deserialize)]
struct Condition {
    r#if: Option<String>,
}

/// Runs until the disk or the listener fails.
pub async fn serve(address: &str, wal: Wal) -> Result {
    let (commands, queue) = mpsc::channel(64);
    let route = axum::routing::get(handle).put(handle).post(handle);
    let router = Router::new().route("/{key}", route).with_state(commands);
    let listener = TcpListener::bind(address).await?;
    tokio::try_join!(accept(listener, router), execute(wal, queue))?;
    Ok(())
}

async fn accept(listener: TcpListener, router: Router) -> Result {
    loop {
        let stream = TokioIo::new(listener.accept().await?.0);
        let service = TowerToHyperService::new(router.clone());
        tokio::spawn(http1::Builder::new().serve_connection(stream, service));
    }
}

/// hyper cancels a handler when its client disconnects. So the handler does not write to the log itself.
async fn handle(
    State(commands): State<mpsc::Sender<Command>>,
    method: Method,
    Path(key): Path<String>,
    Query(condition): Query<Condition>,
    body: String,
) -> Response {
    let (answer, response) = oneshot::channel();
    let _ = commands.send(Command { method, key, condition, body, answer }).await;
    response.await.unwrap_or((StatusCode::SERVICE_UNAVAILABLE, String::new()))
}

async fn execute(mut wal: Wal, mut queue: mpsc::Receiver<Command>) -> Result {
    while let Some(Command { method, key, condition, body, answer }) = queue.recv().await {
        let old = wal.get(&key).to_owned();
        let response = match method {
            Method::GET | Method::HEAD => (StatusCode::OK, old),
            _ if condition.r#if.is_some_and(|expected| expected != old) => {
                (StatusCode::PRECONDITION_FAILED, String::new())
            }
            _ => {
                wal.set(key, if method == Method::POST { old + &body } else { body }).await?;
                (StatusCode::NO_CONTENT, String::new())
            }
        };
        let _ = answer.send(response);
    }
    Ok(())
}
