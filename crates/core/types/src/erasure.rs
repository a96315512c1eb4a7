//! Erased data. Its entries stay in all trees, so every reader asks [`ErasedData`] before it reads or shows an address.

mod data_id;
mod receipt;
mod set;

pub use self::data_id::{DataId, DataRef};
pub use self::receipt::SignedReceipt;
pub use self::set::ErasedData;
use crate::{Code, ErasureId, Error, Reason, Time};

/// The beginning of the address that clients get in place of an erased one.
pub const SCHEME: &str = "erased://";

/// When and by which erasure some data was erased.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Tombstone {
    /// The time, in whole seconds.
    pub time: Time,
    /// The erasure, whose receipt has the same id.
    pub erasure: ErasureId,
}

impl Tombstone {
    /// Returns the error for a reader of `path`.
    pub fn error(&self, path: &str) -> Error {
        let message = format!("the data of '{path}' was erased on {} (receipt {})", self.time, self.erasure);
        Error::new(Code::DataNotFound, path, message).with_reason(Reason::Erased)
    }

    /// Returns the physical address that clients are shown: `erased://RECEIPT/TIME`. It is never stored.
    pub fn address(&self) -> String {
        format!("{SCHEME}{}/{}", self.erasure, self.time)
    }

    /// Parses an [address](Self::address); `None` for any other.
    pub fn of_address(address: &str) -> Option<Self> {
        let (erasure, time) = address.strip_prefix(SCHEME)?.split_once('/')?;
        Some(Self { time: Time::parse_rfc3339(time)?, erasure: erasure.parse().ok()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shown_address_gives_the_same_error_to_clients() {
        let tombstone =
            Tombstone { time: Time::from_seconds(60), erasure: ErasureId::from_bytes([0xab; 16]) };
        let error = Tombstone::of_address(&tombstone.address()).unwrap().error("a");
        let receipt = "ab".repeat(16);
        assert_eq!(
            error.message(),
            format!("the data of 'a' was erased on 1970-01-01T00:01:00Z (receipt {receipt})")
        );
        assert_eq!(Tombstone::of_address("s3://lake/a"), None);
    }
}
