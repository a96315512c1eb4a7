//! Compiles the contracts under `proto/` without an installed protobuf compiler.

use std::error::Error;
use std::path::Path;
use std::{env, fs};

use prost::Message;

const CONTRACTS: [&str; 19] = [
    "braid/v1/attributes.proto",
    "braid/v1/auth.proto",
    "braid/v1/cluster.proto",
    "braid/v1/commit.proto",
    "braid/v1/coordinator.proto",
    "braid/v1/errors.proto",
    "braid/v1/feed.proto",
    "braid/v1/gc.proto",
    "braid/v1/history.proto",
    "braid/v1/import.proto",
    "braid/v1/multipart.proto",
    "braid/v1/object.proto",
    "braid/v1/pull.proto",
    "braid/v1/ref.proto",
    "braid/v1/repository.proto",
    "braid/v1/search.proto",
    "braid/v1/server.proto",
    "braid/v1/settings.proto",
    "braid/v1/worker.proto",
];

fn main() -> Result<(), Box<dyn Error>> {
    // Read at run time, because checkouts that share a target folder also share this program.
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("../../proto");
    println!("cargo:rerun-if-changed={}", root.display());
    let descriptors = protox::compile(CONTRACTS, [&root])?;
    let set = Path::new(&env::var("OUT_DIR")?).join("braid.v1.bin");
    fs::write(set, descriptors.encode_to_vec())?;
    let mut generated = tonic_prost_build::configure().btree_map(".");
    // These hold whole files, which should not be copied.
    for message in [
        "ReadFileResponse",
        "KeepFileRequest",
        "ComputePartRequest",
        "ComputePartResponse",
        "FindRecordResponse",
    ] {
        generated = generated.bytes(format!(".braid.v1.{message}"));
    }
    generated.compile_fds(descriptors)?;
    Ok(())
}
