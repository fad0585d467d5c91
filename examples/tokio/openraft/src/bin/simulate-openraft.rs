//! All commands of splitbrain, for the store on openraft.

use openraft_kv::app::OpenRaft;
use splitbrain::tokio::Tokio;

fn main() -> std::process::ExitCode {
    splitbrain::main(splitbrain::catalogue! { "openraft" => Tokio<OpenRaft> })
}
