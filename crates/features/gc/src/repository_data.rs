//! Measurement and deletion of the data in a repository's storage namespace.
//!
//! A deletion is a job. It first marks the repository, which then rejects calls, so that no reader sees partly deleted
//! data. Another node goes on if its own is lost, but it stops if its caller goes away. The repository itself is deleted
//! afterwards, by [`delete_repository`](braid_catalog::delete_repository).
//!
//! Other repositories may use the data, since imports and links keep an object's original address. They are
//! [searched](references) for such addresses before the repository is marked, and again afterwards for new
//! ones. The mark keeps later links and imports out.

pub(crate) mod deletion;
pub(crate) mod handlers;
mod mark;
mod references;

use std::sync::Arc;

use braid_catalog::extend::{Context, guard_data, load_any_repository};
use braid_catalog::{DataStore, FileUsage, RepositoryRecord, StoredObject};
use braid_gc::Address;
use braid_types::{CLOCK_SKEW, RepositoryName, Result};
use futures::Stream;

/// Progress of a count or a deletion.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DataProgress {
    /// Files of other repositories' trees that were searched for addresses of the data.
    pub searched: u64,
    /// Objects that were counted or deleted.
    pub objects: u64,
    /// Their total size in bytes.
    pub bytes: u64,
}

impl DataProgress {
    fn add(&mut self, objects: &[StoredObject]) {
        self.objects += objects.len() as u64;
        self.bytes += objects.iter().map(|object| object.size).sum::<u64>();
    }
}

/// Counts the objects that a repository keeps in its storage namespace: data, whether committed or not, and trees.
pub(crate) fn measure_data(
    context: &Context,
    name: RepositoryName,
    store: Arc<dyn DataStore>,
) -> impl Stream<Item = Result<DataProgress>> + Send + use<> {
    let context = context.clone();
    async_stream::try_stream! {
        let RepositoryRecord { storage_namespace: namespace, .. } =
            load_any_repository(&context.snapshot().await?, &name).await?;
        let mut progress = DataProgress::default();
        let mut after: Option<String> = None;
        loop {
            let page = store.own_objects(&namespace, after.as_deref()).await?;
            progress.add(&page);
            yield progress;
            let Some(last) = page.into_iter().next_back() else { return };
            after = Some(last.key);
        }
    }
}

/// Fails if the repository has a legal hold, or a backup needs anything in its namespace, including what an earlier repository left there.
async fn refuse_backed_up(
    context: &Context,
    repository: &RepositoryRecord,
    store: &dyn DataStore,
) -> Result<()> {
    let (namespace, created) = (&repository.storage_namespace, repository.created.seconds);
    let guard = guard_data(context, repository);
    guard.permit(FileUsage::Referenced { from: created, until: i64::MAX }).await?;
    if guard.oldest_hold().await?.is_none() {
        return Ok(());
    }
    let mut after: Option<String> = None;
    loop {
        let page = store.own_objects(namespace, after.as_deref()).await?;
        let Some(oldest) = page.iter().map(first_written).min() else { return Ok(()) };
        if oldest < created {
            guard.permit(FileUsage::Referenced { from: oldest - CLOCK_SKEW, until: i64::MAX }).await?;
        }
        after = page.last().map(|last| last.key.clone());
    }
}

/// In a copy of a bucket, only an object's address still tells when it was uploaded.
fn first_written(object: &StoredObject) -> i64 {
    Address::parse(&object.key).map_or(object.written, |(_, address)| address.time().min(object.written))
}
