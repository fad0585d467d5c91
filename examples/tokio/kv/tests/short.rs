//! A whole service and its test, as docs/tokio.md shows them.

use splitbrain::prelude::*;
use splitbrain::tokio::{App, Node, Result, Tokio, fs};

struct Store;

impl App for Store {
    type Service = Kv;
    type Config = NoOptions;
    type Safety = ();

    async fn node(mut node: Node<Self>) -> Result {
        let saved = fs::read("kv").await.ok();
        let mut kv = saved.map_or(Ok(Kv::default()), |bytes| serde_json::from_slice(&bytes))?;
        loop {
            let request = node.request().await;
            let reply = kv.apply(&request.op);
            fs::write("kv.new", serde_json::to_vec(&kv)?).await?;
            fs::File::open("kv.new").await?.sync_all().await?;
            fs::rename("kv.new", "kv").await?;
            fs::File::open(".").await?.sync_all().await?; // remove this line to see a failure
            request.reply(reply);
        }
    }
}

#[test]
fn the_store_is_linearizable() {
    fuzz::<Tokio<Store>>().nodes(1..=1).check();
}
