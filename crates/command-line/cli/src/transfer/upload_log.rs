//! Progress of an upload, tracked in case of an interrupt.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use braid_client::{Client, Link, Object};
use braid_types::{BranchName, RepositoryName};
use futures::future::join_all;

use crate::transfer::Transferred;

/// Progress of an upload. Clones share the same state.
#[derive(Debug, Clone, Default)]
pub(crate) struct UploadLog {
    /// Files that are fully uploaded but not linked yet, by their upload intent.
    unlinked: Arc<Mutex<HashMap<String, Link>>>,
    /// Files that are linked.
    pub(crate) linked: Transferred,
}

impl UploadLog {
    /// Records a fully uploaded file.
    pub(crate) fn sent(&self, link: &Link) {
        self.unlinked().insert(link.intent.clone(), link.clone());
    }

    /// Records that links succeeded or were rejected.
    pub(crate) fn settled<'a>(
        &self,
        links: impl IntoIterator<Item = &'a Link>,
        linked: impl IntoIterator<Item = &'a Object>,
    ) {
        let mut unlinked = self.unlinked();
        links.into_iter().for_each(|link| drop(unlinked.remove(&link.intent)));
        linked.into_iter().for_each(|object| self.linked.add(object.entry.size));
    }

    /// Links the fully uploaded files, so that they need not be sent again. Repeating a link of an
    /// interrupted call is harmless.
    pub(crate) async fn link_rest(&self, client: &Client, repository: &RepositoryName, branch: &BranchName) {
        let links = std::mem::take(&mut *self.unlinked());
        // The client batches concurrent links into few calls.
        join_all(links.into_values().map(|link| async move {
            if let Ok(object) = client.link_upload(repository, branch, link).await {
                self.linked.add(object.entry.size);
            }
        }))
        .await;
    }

    fn unlinked(&self) -> MutexGuard<'_, HashMap<String, Link>> {
        self.unlinked.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
