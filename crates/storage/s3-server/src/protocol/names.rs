//! Names and other text in XML responses.

use braid_objects::encode_name;
use percent_encoding::percent_encode_byte;
use s3s::dto::EncodingType;
use s3s::{S3Result, s3_error as refuse};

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

/// Percent-encodes the characters that XML cannot hold, which would make a whole response unreadable.
#[must_use]
pub fn xml_text(text: &str) -> String {
    let mut written = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '\t' | '\n' | '\r' | ' '..='\u{fffd}' | '\u{10000}'.. => written.push(character),
            _ => written.extend(character.encode_utf8(&mut [0; 4]).bytes().map(percent_encode_byte)),
        }
    }
    written
}
