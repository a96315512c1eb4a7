//! The object store port: S3, Azure, local disk, memory; presigned URLs.

mod abilities;
mod azure;
mod crc;
mod erasure;
mod error;
mod key;
pub mod local;
mod memory;
mod part_buffer;
mod port;
mod presign;
mod range;
mod relay;
mod s3;
mod storage_map;
mod stores;
mod stream;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
mod transfers;
mod uri;
mod wrap;

pub use abilities::Abilities;
pub use azure::{AzureConfig, AzureContainers, AzureCredentials, InvalidAzureConfig};
pub use braid_types::integrity::is_directory_bucket;
pub use crc::CrcPolynomial;
pub use erasure::{BucketRetention, Leftover, Replica};
pub use error::ObjectError;
pub use key::InternalKey;
pub use local::{LocalBuckets, LocalStore, OpenError};
pub use memory::MemoryStore;
pub use part_buffer::PartBuffer;
pub use port::{
    Behaviour, MAX_DELETIONS, MAX_KEY_BYTES, MAX_PAGE, MAX_PRESIGN_TTL, ObjectMeta, ObjectStore, Page,
    PresignGetOptions, PresignPutOptions, Presigned, PutOptions, PutResult, check_key,
};
pub use range::{ByteRange, Served};
pub use relay::{InvalidRelayGrant, Relay, RelayGrant, RelayRequest};
pub use s3::{
    ConfiguredEndpoints, InvalidCaBundle, NoCredentials, S3Buckets, S3Config, S3Credentials, S3Encryption,
    S3Timeouts, check_ca_bundle, decode_name, encode_name, send_presigned,
};
pub use storage_map::{InvalidMapping, MappedStores, StorageMap, StorageMapping};
pub use stores::{Buckets, Durability, FastCopies, SingleStore, StoreSet, Stores};
pub use stream::{ByteStream, Reading, Source};
#[cfg(any(test, feature = "testing"))]
pub use testing::{Lossy, Synced};
pub use transfers::{MAX_PART_NUMBER, PartMeta, PartPage, PartPlace, Transfers, Transport, UploadMeta};
pub use uri::{
    Cloud, InvalidStorageUri, LOCAL_BUCKET, StorageUri, azure_host, fits_local_store, join_address, respell,
    split_address, split_source, with_slash_after_bucket,
};
pub use wrap::{Counted, Counters, Counts, Failure, Faulty, Operation, Prefixed};
