//! Access to data that the service has granted. The data streams through this process in bounded memory.

pub(crate) mod cached_urls;
pub(crate) mod composition;
pub(crate) mod downloads;
pub(crate) mod location;
pub(crate) mod object_data;
pub(crate) mod provenance;
pub(crate) mod source_failure;
pub(crate) mod tree_file;

pub(crate) use crate::uploads::multipart::open::OpenMultipartUpload;
pub(crate) use crate::uploads::pending::{PendingUpload, Staging};
pub(crate) use cached_urls::CachedUrls;
pub(crate) use location::BucketLocation;
pub(crate) use object_data::ObjectData;
pub(crate) use provenance::CopySources;
pub(crate) use tree_file::TreeFile;
