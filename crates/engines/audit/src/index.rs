//! The rows that name the log's files, and the files that none of them names.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_kv::{KeyRange, Transaction, scan_all};
use braid_types::Result;
use bytes::Bytes;

use crate::intent::Intent;
use crate::keys;
use crate::segment::{Segment, SegmentStore};

/// The rows of segments at one moment.
pub(crate) struct Index {
    pub(crate) segments: BTreeMap<Bytes, Bytes>,
    /// The names of the files that are being written or deleted. Searches do not read them.
    pub(crate) transient: HashSet<String>,
}

impl Index {
    pub(crate) async fn load(txn: &dyn Transaction) -> Result<Self> {
        let retired = scan_all(txn, KeyRange::prefix(keys::RETIRED)).await?;
        let retired = retired.values().filter_map(|row| Segment::from_row(row).ok());
        let transient = retired.chain(Intent::load(txn).await?.segment).map(|segment| segment.name).collect();
        Ok(Self { segments: scan_all(txn, KeyRange::prefix(keys::SEGMENTS)).await?, transient })
    }

    pub(crate) fn readable(&self) -> impl Iterator<Item = Segment> {
        self.segments.values().filter_map(|row| Segment::from_row(row).ok())
    }

    /// Keeps the files that no row names. They must have been listed before the index was loaded.
    pub(crate) fn keep_strays(&self, files: &mut Listing) {
        files.retain(|name, _| !self.transient.contains(name));
        for key in self.segments.keys() {
            files.remove(&keys::segment_name(key));
        }
    }
}

/// Files by name. A name stands for one file, because two locations can be the same folder after a restore into a replica.
pub(crate) type Listing = BTreeMap<String, Segment>;

pub(crate) async fn list(store: &dyn SegmentStore, locations: &BTreeSet<String>) -> Result<Listing> {
    let mut files = Listing::new();
    for location in locations {
        for name in store.list(location).await? {
            files.insert(name.clone(), Segment::named(location, name));
        }
    }
    Ok(files)
}
