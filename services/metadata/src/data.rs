//! Access to data that the service has granted. The data streams through this process in bounded memory.

pub(crate) mod cached_urls;
mod composition;
pub(crate) mod downloads;
mod location;
mod multipart_upload;
mod object_data;
mod pending_upload;
mod provenance;
mod source_failure;
mod tree_file;

pub use braid_cache::DataError;
pub(crate) use cached_urls::CachedUrls;
pub use cached_urls::UrlForm;
pub(crate) use location::BucketLocation;
pub use multipart_upload::OpenMultipartUpload;
pub use object_data::ObjectData;
pub use pending_upload::{PendingUpload, Staging};
pub(crate) use provenance::CopySources;
pub use tree_file::TreeFile;
