//! Generates the gRPC code. `protox` reads the schema, so `protoc` need not be installed.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed=registers.proto");
    Ok(tonic_prost_build::compile_fds(protox::compile(["registers.proto"], ["."])?)?)
}
