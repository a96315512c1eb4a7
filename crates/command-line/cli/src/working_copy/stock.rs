//! The local files that an update may take data from, by the key of that data.

use std::collections::{BTreeMap, HashMap};
use std::path::PathBuf;

use braid_types::CommitId;
use tokio::sync::{Mutex, MutexGuard};

use crate::working_copy::sealed::Seal;
use crate::working_copy::version::ContentKey;

/// The object whose data a local file has.
#[derive(Debug, Clone)]
pub(crate) enum LocalOrigin {
    /// The one at this full path of a commit.
    Committed(CommitId, String),
    /// The one at this physical address.
    Address(String),
    Unknown,
}

/// A local file that may have the data of an object.
#[derive(Debug, Clone)]
pub(crate) struct LocalSource {
    pub(crate) path: PathBuf,
    pub(crate) seal: Seal,
    pub(crate) origin: LocalOrigin,
    /// Whether it is used up by its first use. Any other file is in the folder, and is copied.
    pub(crate) is_spare: bool,
}

/// The sources with one key.
#[derive(Debug, Default)]
struct Supply {
    /// By the full path of their objects.
    spares: BTreeMap<String, LocalSource>,
    original: Option<LocalSource>,
}

/// The sources of one update.
#[derive(Debug)]
pub(super) struct Stock(HashMap<ContentKey, Mutex<Supply>>);

/// The sources for one file. While the folder has no file with its key, the other claims of that key wait for this one.
#[derive(Default)]
pub(super) struct SourceClaim<'a> {
    pub(super) sources: Vec<LocalSource>,
    turn: Option<MutexGuard<'a, Supply>>,
}

impl Stock {
    /// Creates a stock without sources. `wanted` has the number of files to write with each key.
    pub(super) fn new(wanted: &HashMap<ContentKey, usize>) -> Self {
        Self(
            wanted.iter().filter(|(_, count)| **count > 1).map(|(key, _)| (*key, Mutex::default())).collect(),
        )
    }

    pub(super) fn add(&mut self, key: ContentKey, source: LocalSource) {
        let supply = self.0.entry(key).or_default().get_mut();
        match &source.origin {
            LocalOrigin::Committed(_, object) if source.is_spare => {
                supply.spares.insert(object.clone(), source);
            }
            _ => supply.original = Some(source),
        }
    }

    pub(super) fn has_source(&mut self, key: ContentKey) -> bool {
        let supply = self.0.get_mut(&key).map(Mutex::get_mut);
        supply.is_some_and(|supply| supply.original.is_some() || !supply.spares.is_empty())
    }

    /// Takes the sources for the object at the full path `object`, the best first.
    pub(super) async fn claim(&self, key: ContentKey, object: &str) -> SourceClaim<'_> {
        let Some(supply) = self.0.get(&key) else { return SourceClaim::default() };
        let mut supply = supply.lock().await;
        let spare = supply.spares.remove(object).or_else(|| Some(supply.spares.pop_first()?.1));
        let sources = spare.into_iter().chain(supply.original.clone()).collect();
        let is_first = supply.original.is_none();
        SourceClaim { sources, turn: is_first.then_some(supply) }
    }
}

impl SourceClaim<'_> {
    /// Offers the file that was written to the claims that wait.
    pub(super) fn offer(self, written: impl FnOnce() -> LocalSource) {
        if let Some(mut supply) = self.turn {
            supply.original = Some(written());
        }
    }
}
