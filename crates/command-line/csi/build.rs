//! Compiles the protocols under `proto/` without an installed protobuf compiler.

use std::env;
use std::error::Error;
use std::path::Path;

fn main() -> Result<(), Box<dyn Error>> {
    // Read at run time, because checkouts that share a target folder share this build script.
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("proto");
    println!("cargo:rerun-if-changed={}", root.display());
    let descriptors = protox::compile(["csi.proto", "registration.proto"], [&root])?;
    // The request has keys and tokens. Without `Debug`, no line of the log can show it.
    let builder = tonic_prost_build::configure().skip_debug([".csi.v1.NodePublishVolumeRequest"]);
    builder.build_client(false).btree_map(".").compile_fds(descriptors)?;
    Ok(())
}
