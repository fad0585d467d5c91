//! The client library. It keeps one connection, and opens another after an error.

use crate::Result;
use crate::net::TcpStream;
use http_body_util::BodyExt;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::TokioIo;

/// A client of one server. Keys and expected values must be valid in a URL.
pub struct KvClient {
    address: String,
    idle: Option<SendRequest<String>>,
}

impl KvClient {
    pub fn new(address: &str) -> KvClient {
        KvClient { address: address.to_owned(), idle: None }
    }

    pub async fn get(&mut self, key: &str) -> Result<String> {
        Ok(self.send(Method::GET, key, "").await?.1)
    }

    pub async fn put(&mut self, key: &str, value: &str) -> Result {
        self.send(Method::PUT, key, value).await.map(drop)
    }

    pub async fn append(&mut self, key: &str, more: &str) -> Result {
        self.send(Method::POST, key, more).await.map(drop)
    }

    /// Returns whether the key had the old value.
    pub async fn swap(&mut self, key: &str, old: &str, new: &str) -> Result<bool> {
        Ok(self.send(Method::PUT, &format!("{key}?if={old}"), new).await?.0.is_success())
    }

    async fn send(
        &mut self,
        method: Method,
        path: &str,
        body: &str,
    ) -> Result<(StatusCode, String)> {
        // If this future is dropped, so is the connection, with the late response on it.
        let mut sender = match self.idle.take().filter(|sender| !sender.is_closed()) {
            Some(sender) => sender,
            None => self.connect().await?,
        };
        sender.ready().await?;
        let request = Request::builder().method(method).uri(format!("/{path}"));
        let request = request.header("host", &self.address).body(body.to_owned())?;
        let (head, body) = sender.send_request(request).await?.into_parts();
        let body = String::from_utf8(body.collect().await?.to_bytes().into())?;
        self.idle = Some(sender);
        match head.status.is_success() || head.status == StatusCode::PRECONDITION_FAILED {
            true => Ok((head.status, body)),
            false => Err(format!("the server answered {}", head.status).into()),
        }
    }

    async fn connect(&self) -> Result<SendRequest<String>> {
        let stream = TokioIo::new(TcpStream::connect(&self.address).await?);
        let (sender, connection) = http1::handshake(stream).await?;
        tokio::spawn(connection);
        Ok(sender)
    }
}
