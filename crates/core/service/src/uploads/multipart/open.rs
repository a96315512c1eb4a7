//! Writing the parts of a multipart upload.

use std::ops::Range;

use braid_boxed::boxed;
use braid_cache::DataError;
use braid_objects::{ObjectError, PartPlace, Source};
use braid_types::RepositoryName;
use braid_types::erasure::DataRef;
use bytes::Bytes;

use crate::data::{BucketLocation, CopySources, ObjectData};
use crate::service::Service;

/// A multipart upload that accepts parts.
#[derive(Debug)]
pub struct OpenMultipartUpload {
    /// The checksums that it was started with.
    pub checksums: Bytes,
    pub(crate) id: String,
    pub(crate) repository: RepositoryName,
    pub(crate) location: BucketLocation,
}

impl OpenMultipartUpload {
    /// Writes a part, and returns its entity tag.
    #[boxed]
    pub async fn write_part(&self, number: u16, source: Source) -> Result<String, ObjectError> {
        Ok(self.location.store.put_part(self.part(number), source).await?.etag)
    }

    /// Copies the data of an object, or a range of it, into a part, and returns its entity tag.
    #[boxed]
    pub async fn copy_part(
        &self,
        service: &Service,
        number: u16,
        from: &ObjectData,
        range: Option<Range<u64>>,
    ) -> Result<String, DataError> {
        let sources = CopySources::new([from]).map_err(DataError::Refused)?;
        let address = self.location.address();
        sources
            .note(service, &self.repository, DataRef::at(&address, 0, ""))
            .await
            .map_err(DataError::Refused)?;
        Ok(from.copy_to_part(range, &self.location, self.part(number)).await?.etag)
    }

    fn part(&self, number: u16) -> PartPlace<'_> {
        PartPlace { key: &self.location.key, upload: &self.id, number }
    }
}
