//! All commands of splitbrain, for the key-value server.

use kv::simulation::KvServer;
use splitbrain::tokio::Tokio;

fn main() -> std::process::ExitCode {
    splitbrain::main(splitbrain::catalogue! { "kv" => Tokio<KvServer> })
}
