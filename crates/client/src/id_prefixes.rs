//! The beginnings that the server has suggested for the ids of changes to branches. Such a change costs a cluster fewer writes.

use std::collections::HashMap;

use braid_types::{BranchName, RepositoryName, RequestId};
use braid_wire::ID_PREFIX_HEADER;
use parking_lot::Mutex;
use tonic::metadata::MetadataMap;

/// The number of branches at which all prefixes are forgotten.
const BRANCHES: usize = 1024;

pub(crate) type BranchKey = (RepositoryName, BranchName);

#[derive(Debug, Default)]
pub(crate) struct IdPrefixes(Mutex<HashMap<BranchKey, String>>);

impl IdPrefixes {
    /// Keeps what the response to a change of a branch suggests.
    pub(crate) fn note(&self, branch: &BranchKey, response: &MetadataMap) {
        let Some(prefix) = response.get(ID_PREFIX_HEADER).and_then(|value| value.to_str().ok()) else {
            return;
        };
        let mut known = self.0.lock();
        if known.get(branch).is_none_or(|known| known != prefix) {
            if known.len() == BRANCHES {
                known.clear();
            }
            known.insert(branch.clone(), prefix.to_owned());
        }
    }

    /// Puts the branch's prefix before a unique id. Returns `None` if it has none.
    pub(crate) fn prepend(&self, branch: &BranchKey, unique: &RequestId) -> Option<RequestId> {
        RequestId::new(format!("{}{unique}", self.0.lock().get(branch)?)).ok()
    }
}
