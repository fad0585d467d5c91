//! The real server. It keeps its log in the current directory. Build it with `--no-default-features`.

#[tokio::main]
async fn main() -> kv::Result {
    let address = std::env::args().nth(1).unwrap_or("127.0.0.1:8080".into());
    kv::server::serve(&address, kv::wal::Wal::open(".".as_ref(), None).await?).await
}
