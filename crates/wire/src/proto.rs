//! The generated messages, clients and servers of package `braid.v1`, and their descriptors for reflection.
//!
//! The messages are documented in the contracts, under `proto/` in the repository.

#[expect(
    missing_docs,
    unused_qualifications,
    clippy::allow_attributes,
    clippy::allow_attributes_without_reason,
    clippy::large_enum_variant,
    reason = "generated code"
)]
mod generated {
    tonic::include_proto!("braid.v1");
}

use prost::Message;
use prost_types::FileDescriptorSet;

pub use generated::*;

/// The encoded `FileDescriptorSet` of the whole contract.
pub const FILE_DESCRIPTOR_SET: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/braid.v1.bin"));

/// Returns [`FILE_DESCRIPTOR_SET`] without the services that only the processes of a cluster call.
///
/// # Panics
/// Never: the descriptor set is generated at build time.
pub fn public_descriptors() -> Vec<u8> {
    let mut described = FileDescriptorSet::decode(FILE_DESCRIPTOR_SET).expect("the contract is described");
    described.file.retain(|file| !crate::rpc::INTERNAL_CONTRACTS.contains(&file.name()));
    described.encode_to_vec()
}

/// Largest message that servers and clients of this contract accept, in bytes. It fits a full transaction of
/// long paths with some metadata each. tonic's default is 4 MiB.
pub const MAX_MESSAGE_BYTES: usize = 64 << 20;

/// Maximum size of headers and trailers, in bytes. HTTP/2's usual default is 16 KiB.
pub const MAX_HEADER_BYTES: u32 = 64 << 10;

/// The header of a caller that reads and writes [inline objects](braid_types::inline) itself, and needs no URLs for them.
pub const ACCEPT_INLINE: &str = "braid-accept-inline";

/// The header of a caller that needs no generations in lists and diffs. Each costs a hash.
pub const OMIT_GENERATIONS: &str = "braid-omit-generations";

/// The header of a caller that continues after a full page of a list or a diff by name, not by the page token.
pub const PAGE_BY_NAME: &str = "braid-page-by-name";

/// The header with which a stream names the snapshot that it reads, if other nodes can read it too. A caller sends it back to
/// continue that stream.
pub const SNAPSHOT: &str = "braid-snapshot";
