//! What differs between stores. A feature asks for an ability, and never for the cloud.

use crate::ObjectError;

/// What a store can do, as far as that is known without a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Abilities {
    /// Clients get presigned URLs of the store itself. If not, data passes through the gateway.
    pub signs_urls: bool,
    /// No URL for an upload can replace an object, whatever headers it is sent with.
    pub urls_only_create: bool,
    /// The URL of a part works without headers, as lakeFS's clients send it.
    pub takes_bare_parts: bool,
    /// The ETag that a presigned download gets is the one that writes return. If not, it is a
    /// [write tag](crate::ObjectMeta::write_tag).
    pub urls_show_etag: bool,
    /// It can read every key that it lists. If not, see [`check_key`](Self::check_key).
    pub takes_any_key: bool,
    /// What an operator does if the replicas of a bucket cannot be read, as the start of a sentence.
    pub replica_advice: &'static str,
}

impl Abilities {
    /// Those of S3, and of the stores that stand in for it.
    pub const OF_S3: Self = Self {
        signs_urls: true,
        urls_only_create: false,
        takes_bare_parts: true,
        urls_show_etag: true,
        takes_any_key: true,
        replica_advice: "Allow s3:GetReplicationConfiguration",
    };

    /// Refuses a listed key that the store could not read.
    ///
    /// # Errors
    /// [`ObjectError::InvalidKey`].
    pub fn check_key(self, key: &str) -> Result<(), ObjectError> {
        if self.takes_any_key { Ok(()) } else { crate::azure::check_name(key) }
    }
}
