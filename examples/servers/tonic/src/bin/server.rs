//! Registers over gRPC. The primary stores them, and the other nodes forward requests to it.
//!
//! Usage: `server NAME PRIMARY [--retry]`

use registers_client::RegistersClient;
use registers_server::{Registers, RegistersServer};
use std::io::{self, Read, Write};
use std::{collections::HashMap, fs::File, sync::Mutex, time::Duration};
use tonic::transport::{Channel, Endpoint, Server};
use tonic::{Request, Response, Status};

tonic::include_proto!("registers");

type Reply<T> = Result<Response<T>, Status>;

const TIMEOUT: Duration = Duration::from_millis(100);

struct Store {
    values: HashMap<i64, i64>,
    log: File,
}

impl Store {
    fn open() -> io::Result<Store> {
        let mut log = File::options().read(true).append(true).create(true).open("log")?;
        let mut bytes = Vec::new();
        log.read_to_end(&mut bytes)?;
        log.sync_all()?;
        File::open(".")?.sync_all()?;
        // A crash can leave half a line. It is not valid JSON, and was never acknowledged.
        let lines = bytes.split(|byte| *byte == b'\n');
        let values = lines.flat_map(serde_json::from_slice::<(i64, i64)>).collect();
        Ok(Store { values, log })
    }

    fn set(&mut self, key: i64, value: i64) -> Reply<Done> {
        self.log.write_all(format!("\n[{key},{value}]\n").as_bytes())?;
        self.log.sync_data()?;
        self.values.insert(key, value);
        Ok(Response::new(Done {}))
    }
}

#[tonic::async_trait]
impl Registers for Mutex<Store> {
    async fn read(&self, request: Request<ReadRequest>) -> Reply<ReadReply> {
        let value = self.lock().unwrap().values.get(&request.get_ref().key).copied();
        Ok(Response::new(ReadReply { value }))
    }

    async fn write(&self, request: Request<WriteRequest>) -> Reply<Done> {
        let WriteRequest { key, value } = request.into_inner();
        self.lock().unwrap().set(key, value)
    }

    async fn cas(&self, request: Request<CasRequest>) -> Reply<Done> {
        let CasRequest { key, from, to } = request.into_inner();
        let mut store = self.lock().unwrap();
        if store.values.get(&key) != Some(&from) {
            return Err(Status::failed_precondition("the register has another value"));
        }
        store.set(key, to)
    }
}

struct Forwarder {
    primary: RegistersClient<Channel>,
    retries: u32,
}

#[tonic::async_trait]
impl Registers for Forwarder {
    async fn read(&self, request: Request<ReadRequest>) -> Reply<ReadReply> {
        self.primary.clone().read(request.into_inner()).await
    }

    async fn write(&self, request: Request<WriteRequest>) -> Reply<Done> {
        // The mistake: a write that timed out may have taken effect. Its retry then undoes a newer write.
        for _ in 0..self.retries {
            match self.primary.clone().write(*request.get_ref()).await {
                Ok(reply) => return Ok(reply),
                Err(status) => eprintln!("retrying {:?}: {}", request.get_ref(), status.message()),
            }
        }
        self.primary.clone().write(request.into_inner()).await
    }

    async fn cas(&self, request: Request<CasRequest>) -> Reply<Done> {
        self.primary.clone().cas(request.into_inner()).await
    }
}

async fn serve(service: impl Registers) -> Result<(), Box<dyn std::error::Error>> {
    Ok(Server::builder().serve("0.0.0.0:50051".parse()?, RegistersServer::new(service)).await?)
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let (name, primary, retries) = match &Vec::from_iter(std::env::args())[..] {
        [_, name, primary] => (name.clone(), primary.clone(), 0),
        [_, name, primary, flag] if flag == "--retry" => (name.clone(), primary.clone(), 3),
        _ => return Err("usage: server NAME PRIMARY [--retry]".into()),
    };
    if name == primary {
        return serve(Mutex::new(Store::open()?)).await;
    }
    let endpoint = Endpoint::from_shared(format!("http://{primary}:50051"))?;
    let channel = endpoint.connect_timeout(TIMEOUT).timeout(TIMEOUT).connect_lazy();
    serve(Forwarder { primary: RegistersClient::new(channel), retries }).await
}
