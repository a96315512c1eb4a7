//! Generates code from the contracts under `proto/`, without an installed protobuf compiler.

mod build {
    pub(crate) mod comments;
    pub(crate) mod constructors;
    pub(crate) mod field_types;
    pub(crate) mod fields;
    pub(crate) mod message_types;
    pub(crate) mod messages;
    pub(crate) mod rpcs;
}

use std::error::Error;
use std::path::{Path, PathBuf};
use std::{env, fs};

use prost::Message;
use prost_types::FileDescriptorSet;
use prost_types::field_descriptor_proto::Type;

use build::{messages, rpcs};

const CONTRACTS: [&str; 33] = [
    "braid/v1/access.proto",
    "braid/v1/attributes.proto",
    "braid/v1/audit.proto",
    "braid/v1/auth.proto",
    "braid/v1/backup.proto",
    "braid/v1/check.proto",
    "braid/v1/cluster.proto",
    "braid/v1/commit.proto",
    "braid/v1/coordinator.proto",
    "braid/v1/data_cache.proto",
    "braid/v1/erasure.proto",
    "braid/v1/errors.proto",
    "braid/v1/feed.proto",
    "braid/v1/file_system.proto",
    "braid/v1/gc.proto",
    "braid/v1/history.proto",
    "braid/v1/import.proto",
    "braid/v1/job.proto",
    "braid/v1/login.proto",
    "braid/v1/multipart.proto",
    "braid/v1/object.proto",
    "braid/v1/peer.proto",
    "braid/v1/publish.proto",
    "braid/v1/pull.proto",
    "braid/v1/ref.proto",
    "braid/v1/repository.proto",
    "braid/v1/rows.proto",
    "braid/v1/search.proto",
    "braid/v1/secret.proto",
    "braid/v1/server.proto",
    "braid/v1/settings.proto",
    "braid/v1/undo.proto",
    "braid/v1/worker.proto",
];

/// The contracts of the services that only the processes of a cluster call.
const INTERNAL_CONTRACTS: [&str; 4] = [
    "braid/v1/coordinator.proto",
    "braid/v1/data_cache.proto",
    "braid/v1/peer.proto",
    "braid/v1/worker.proto",
];

/// Streams whose responses are types of this crate, which are the same on the wire as the contract's messages.
const OWN_RESPONSES: [(&str, &[&str]); 2] =
    [("ListBatch", &["StreamObjects"]), ("DiffBatch", &["Diff", "DiffBranch"])];

fn main() -> Result<(), Box<dyn Error>> {
    // Read at run time, because checkouts that share a target folder also share this program.
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("../../proto");
    println!("cargo:rerun-if-changed={}", root.display());
    let mut descriptors = protox::compile(CONTRACTS, [&root])?;
    let out = PathBuf::from(env::var("OUT_DIR")?);
    fs::write(out.join("braid.v1.bin"), descriptors.encode_to_vec())?;
    fs::write(out.join("messages.rs"), messages::generate(&descriptors)?)?;
    use_own_responses(&mut descriptors)?;
    fs::write(out.join("rpc.rs"), rpcs::generate(&descriptors)?)?;
    let mut generated = tonic_prost_build::configure().btree_map(".");
    for (response, _) in OWN_RESPONSES {
        generated = generated.extern_path(format!(".braid.own.{response}"), format!("crate::{response}"));
    }
    // These hold whole files, which should not be copied.
    for message in [
        "ReadFileResponse",
        "KeepFileRequest",
        "ComputePartRequest",
        "ComputePartResponse",
        "FindRecordResponse",
        "ReadBlocksResponse",
    ] {
        generated = generated.bytes(format!(".braid.v1.{message}"));
    }
    leave_listed_objects_encoded(&mut descriptors)?;
    generated.bytes(".braid.v1.ListItem").compile_fds(descriptors)?;
    Ok(())
}

/// Generates `ListItem.object` as bytes, which is the same on the wire as a message. `list_item.rs` reads and writes them.
fn leave_listed_objects_encoded(descriptors: &mut FileDescriptorSet) -> Result<(), Box<dyn Error>> {
    let mut messages = descriptors.file.iter_mut().flat_map(|file| &mut file.message_type);
    let item = messages.find(|message| message.name() == "ListItem").ok_or("there is no ListItem")?;
    let object =
        item.field.iter_mut().find(|field| field.name() == "object").ok_or("ListItem has no object")?;
    object.set_type(Type::Bytes);
    object.type_name = None;
    Ok(())
}

/// Generates the methods of [`OWN_RESPONSES`] with those types.
fn use_own_responses(descriptors: &mut FileDescriptorSet) -> Result<(), Box<dyn Error>> {
    for (response, names) in OWN_RESPONSES {
        for name in names {
            let services = descriptors.file.iter_mut().flat_map(|file| &mut file.service);
            let mut methods = services.flat_map(|service| &mut service.method);
            let method =
                methods.find(|method| method.name() == *name).ok_or(format!("there is no {name}"))?;
            method.output_type = Some(format!(".braid.own.{response}"));
        }
    }
    Ok(())
}
