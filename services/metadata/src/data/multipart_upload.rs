//! Writing the parts of a multipart upload.

use std::ops::Range;

use braid_boxed::boxed;
use braid_objects::{ObjectError, PartPlace, Source};
use bytes::Bytes;

use super::{BucketLocation, DataError, ObjectData};

/// A multipart upload that accepts parts.
#[derive(Debug)]
pub struct OpenMultipartUpload {
    /// The checksums that it was started with.
    pub checksums: Bytes,
    pub(crate) id: String,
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
        number: u16,
        from: &ObjectData,
        range: Option<Range<u64>>,
    ) -> Result<String, DataError> {
        Ok(from.copy_to_part(range, &self.location, self.part(number)).await?.etag)
    }

    fn part(&self, number: u16) -> PartPlace<'_> {
        PartPlace { key: &self.location.key, upload: &self.id, number }
    }
}
