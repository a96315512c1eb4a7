//! Names of objects in listings.

use s3s::dto::EncodingType;
use s3s::{S3Result, s3_error as refuse};

use crate::s3::encode_name;

/// The encoding of names in a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Names {
    /// Unencoded.
    Plain,
    /// Percent-encoded: XML cannot hold every character that a key can.
    Encoded,
}

impl Names {
    /// Returns the encoding that a request's `encoding-type` selects.
    ///
    /// # Errors
    /// `InvalidArgument`.
    pub fn asked(encoding: Option<&EncodingType>) -> S3Result<Self> {
        match encoding.map(EncodingType::as_str) {
            None => Ok(Self::Plain),
            Some(EncodingType::URL) => Ok(Self::Encoded),
            Some(other) => Err(refuse!(InvalidArgument, "unknown encoding-type \"{other}\"")),
        }
    }

    /// Encodes a name.
    #[must_use]
    pub fn write(self, name: String) -> String {
        match self {
            Self::Plain => name,
            Self::Encoded => encode_name(&name),
        }
    }
}
