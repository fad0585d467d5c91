//! Reads one JSON request per line, makes the gRPC call, and prints the reply as JSON.

use registers_client::RegistersClient;
use serde_json::{Value, json};
use std::{collections::HashMap, error::Error, time::Duration};
use tokio::io::{AsyncBufReadExt, BufReader, stdin};
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, ConnectError, Status};

tonic::include_proto!("registers");

const TIMEOUT: Duration = Duration::from_secs(2);

async fn call(mut node: RegistersClient<Channel>, request: &Value) -> Result<Value, Status> {
    let number = |name| request[name].as_i64().ok_or_else(|| Status::invalid_argument(name));
    let key = number("key")?;
    match request["type"].as_str() {
        Some("read") => {
            let reply = node.read(ReadRequest { key }).await?;
            Ok(json!({"type": "read_ok", "value": reply.get_ref().value}))
        }
        Some("write") => {
            node.write(WriteRequest { key, value: number("value")? }).await?;
            Ok(json!({"type": "write_ok"}))
        }
        Some("cas") => {
            node.cas(CasRequest { key, from: number("from")?, to: number("to")? }).await?;
            Ok(json!({"type": "cas_ok"}))
        }
        _ => Err(Status::invalid_argument("type")),
    }
}

fn error(status: Status) -> Value {
    let mut causes = std::iter::successors(status.source(), |&cause| cause.source());
    let code = match status.code() {
        Code::FailedPrecondition => 22, // the comparison failed
        _ if causes.any(|cause| cause.is::<ConnectError>()) => 11, // it was never sent
        _ => 13,                        // it may have taken effect
    };
    json!({"type": "error", "code": code, "text": status.message()})
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let (mut lines, mut channels) = (BufReader::new(stdin()).lines(), HashMap::new());
    while let Some(line) = lines.next_line().await? {
        let request: Value = serde_json::from_str(&line)?;
        let url = format!("http://{}:50051", request["node"].as_str().ok_or("`node` is missing")?);
        let endpoint =
            Endpoint::from_shared(url.clone())?.connect_timeout(TIMEOUT).timeout(TIMEOUT);
        let channel = channels.entry(url).or_insert_with(|| endpoint.connect_lazy()).clone();
        // A new request can come while this one hangs.
        tokio::spawn(async move {
            let mut reply =
                call(RegistersClient::new(channel), &request).await.unwrap_or_else(error);
            reply["in_reply_to"] = request["msg_id"].clone();
            println!("{reply}");
        });
    }
    Ok(())
}
