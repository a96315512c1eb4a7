//! The uploads that an erasure has deleted. Their entries stay in the trees, but deleting them again frees nothing.

use std::sync::Arc;

use braid_types::erasure::{DataRef, ErasedData};

use crate::address::Address;

/// The erased uploads of one repository.
#[derive(Debug, Clone)]
pub struct ErasedUploads {
    /// Empty if no erasure concerns the repository.
    places: Arc<[String]>,
    erased: Arc<ErasedData>,
}

impl ErasedUploads {
    /// Selects those in `places`, which belong to the repository with this storage namespace.
    pub fn new(erased: Arc<ErasedData>, namespace: &str, places: &Arc<[String]>) -> Self {
        let places = if erased.concerns(namespace) { Arc::clone(places) } else { Arc::default() };
        Self { places, erased }
    }

    pub(crate) fn contains(&self, address: Address) -> bool {
        let is_erased = |uri: String| self.erased.find(DataRef::at(&uri, 0, "")).is_some();
        self.places.iter().map(|place| format!("{place}{address}")).any(is_erased)
    }
}

#[cfg(test)]
mod tests {
    use braid_types::erasure::{DataId, Tombstone};
    use braid_types::{ErasureId, Time};

    use super::*;

    #[test]
    fn an_upload_is_erased_in_whichever_place_it_was() {
        let (gone, kept) = (Address([1, 2, 3]), Address([1, 2, 4]));
        let places: Arc<[String]> = ["s3://b/lake/", "s3://fast/lake/"].map(str::to_owned).into();
        let tombstone = Tombstone { time: Time::default(), erasure: ErasureId::from_bytes([1; 16]) };
        let id = DataRef::at(&format!("s3://fast/lake/{gone}"), 7, "checksum").id();
        let erased = ErasedData::new(vec![(tombstone, vec![id, DataId::of_namespace("s3://b/lake")])]);
        let uploads = ErasedUploads::new(Arc::new(erased), "s3://b/lake", &places);
        assert_eq!([gone, kept].map(|address| uploads.contains(address)), [true, false]);
    }
}
