//! Access to data that the service has granted. The data streams through this process in bounded memory.

mod composition;
mod location;
mod multipart_upload;
mod object_data;
mod pending_upload;
mod replaced;
mod tree_file;

pub(crate) use location::BucketLocation;
pub use multipart_upload::OpenMultipartUpload;
pub use object_data::{DataError, ObjectData};
pub use pending_upload::{PendingUpload, Staging};
pub use tree_file::TreeFile;
