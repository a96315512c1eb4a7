//! Ids: content hashes, random ids, and the request ids that clients choose.

use std::fmt;
use std::str::FromStr;

use crate::{Code, Error, Random, limits};

macro_rules! bytes_id {
    ($(#[$doc:meta])* $name:ident, $bytes:literal, $what:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name([u8; $bytes]);

        impl $name {
            /// Creates an id from raw bytes.
            pub const fn from_bytes(bytes: [u8; $bytes]) -> Self {
                Self(bytes)
            }

            /// Creates an id from raw bytes, if the length is right.
            pub fn from_slice(bytes: &[u8]) -> Option<Self> {
                bytes.try_into().ok().map(Self)
            }

            /// Returns the raw bytes.
            pub const fn as_bytes(&self) -> &[u8; $bytes] {
                &self.0
            }

            /// Returns the id in lower-case hexadecimal.
            pub fn to_hex(&self) -> String {
                hex::encode(self.0)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.to_hex())
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}({self})", stringify!($name))
            }
        }

        impl FromStr for $name {
            type Err = Error;

            /// Parses lower-case hexadecimal of exactly the id's length.
            fn from_str(text: &str) -> Result<Self, Error> {
                let lower = !text.bytes().any(|byte| byte.is_ascii_uppercase());
                let mut bytes = [0; $bytes];
                match hex::decode_to_slice(text, &mut bytes) {
                    Ok(()) if lower => Ok(Self(bytes)),
                    _ => Err(Error::new(
                        Code::InvalidArgument,
                        text,
                        format!("invalid {} '{text}': expected {} lower-case hexadecimal digits", $what, 2 * $bytes),
                    )),
                }
            }
        }
    };
}

macro_rules! random_id {
    ($(#[$doc:meta])* $name:ident, $what:literal) => {
        bytes_id!($(#[$doc])* $name, 16, $what);

        impl $name {
            /// Generates a random id.
            pub fn random(random: &dyn Random) -> Self {
                Self(random.bytes())
            }
        }
    };
}

bytes_id!(
    /// Names a commit: the hash of its content.
    CommitId,
    32,
    "commit id"
);

impl CommitId {
    /// Returns the id that a name spells out in full. Most names are of refs, and are told apart by their length alone.
    pub fn spelled_by(name: &str) -> Option<Self> {
        if name.len() == 2 * size_of::<Self>() { name.parse().ok() } else { None }
    }

    /// Returns the first 12 digits, by which messages name a commit. A message about a commit that is missing or damaged gives all
    /// digits, because no prefix finds it.
    pub fn short(&self) -> String {
        hex::encode(&self.0[..6])
    }
}

bytes_id!(
    /// Names a range: the hash of its records.
    RangeId,
    32,
    "range id"
);
bytes_id!(
    /// Names a metarange, and with it a whole tree: the hash of its range descriptors.
    MetarangeId,
    32,
    "metarange id"
);
random_id!(
    /// A repository's id. Unlike its name, it is never reused.
    RepositoryId,
    "repository id"
);
random_id!(
    /// The id under which a branch's uncommitted entries are kept.
    StagingToken,
    "staging token"
);
random_id!(
    /// Names one sealed layer of a branch.
    LayerId,
    "layer id"
);
random_id!(
    /// Names one import of objects.
    ImportId,
    "import id"
);
bytes_id!(
    /// Names one erasure, and its receipt.
    ErasureId,
    16,
    "erasure id"
);
random_id!(
    /// Distinguishes a branch from a later one of the same name.
    Incarnation,
    "incarnation"
);

/// Identifies one mutating request of a client, to distinguish a retry from a new request.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(String);

impl RequestId {
    /// Validates `text` as a request id: 1 to 128 printable ASCII characters without spaces.
    pub fn new(text: impl Into<String>) -> Result<Self, Error> {
        let text = text.into();
        let printable = text.bytes().all(|byte| byte.is_ascii_graphic());
        if text.is_empty() || text.len() > limits::REQUEST_ID_BYTES || !printable {
            let message = format!(
                "request id '{}' must be 1 to {} printable ASCII characters",
                text.escape_debug(),
                limits::REQUEST_ID_BYTES
            );
            return Err(Error::new(Code::InvalidArgument, text, message));
        }
        Ok(Self(text))
    }

    /// Generates a random id, for a client that has none.
    pub fn random(random: &dyn Random) -> Self {
        Self(hex::encode(random.bytes::<16>()))
    }

    /// Returns the id as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hexadecimal_round_trips_and_nothing_else_parses() {
        let id = CommitId::from_bytes([0xa5; 32]);
        assert_eq!(id.to_string().parse::<CommitId>().unwrap(), id);
        assert_eq!(CommitId::spelled_by(&id.to_hex()), Some(id));
        for wrong in ["", "a5", &"A5".repeat(32), &"g5".repeat(32), &"a5".repeat(33)] {
            assert_eq!(wrong.parse::<CommitId>().unwrap_err().code(), Code::InvalidArgument);
            assert_eq!(CommitId::spelled_by(wrong), None);
        }
    }

    #[test]
    fn request_ids_are_short_printable_words() {
        assert!(RequestId::new("r-1").is_ok());
        assert!(RequestId::new("x".repeat(128)).is_ok());
        for wrong in [String::new(), "a b".into(), "\u{e9}".into(), "x".repeat(129)] {
            assert!(RequestId::new(wrong).is_err());
        }
    }
}
