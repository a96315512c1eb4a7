//! The tasks of a mark on their way to workers, and what they read there.

use braid_boxed::boxed;
use braid_catalog::Folder;
use braid_catalog::extend::{Context, JobPart, compute_on_worker, count_worker_slots};
use braid_gc::{ListedPage, Listing, Sources, TreeReader, Workers};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use prost::Message;

use crate::GcStore;
use crate::memory::{count_buffer_rows, reserve_gc_memory};

#[derive(Message)]
struct MarkTask {
    #[prost(string, tag = "1")]
    namespace: String,
    #[prost(int64, tag = "2")]
    own_since: i64,
    #[prost(bytes = "bytes", tag = "3")]
    task: Bytes,
}

/// The storage namespace of the repository that is marked.
pub(super) struct MarkedNamespace<'a> {
    pub(super) context: &'a Context,
    pub(super) store: &'a dyn GcStore,
    pub(super) namespace: &'a str,
    /// Objects that were written earlier are not listed.
    pub(super) own_since: i64,
}

#[boxed]
impl Listing for MarkedNamespace<'_> {
    async fn page(&self, prefix: &str, after: Option<&str>) -> Result<ListedPage> {
        let page = self.store.list(prefix, after).await?;
        let next = page.last().map(|last| last.address.clone());
        let own = page.into_iter().filter(|found| found.mtime.seconds >= self.own_since);
        Ok(ListedPage { objects: own.map(|found| (found.address, found.size)).collect(), next })
    }
}

#[boxed]
impl Workers for MarkedNamespace<'_> {
    fn slots(&self) -> usize {
        count_worker_slots(self.context)
    }

    async fn compute(&self, task: Bytes) -> Option<Bytes> {
        let task = MarkTask { namespace: self.namespace.to_owned(), own_since: self.own_since, task };
        compute_on_worker(self.context, JobPart::Gc(task.encode_to_vec().into())).await
    }
}

/// Computes a task of another process's mark.
#[boxed]
pub(crate) async fn compute_gc_task(context: &Context, task: Bytes, store: &dyn GcStore) -> Result<Bytes> {
    let MarkTask { namespace, own_since, task } = MarkTask::decode(task).map_err(|error| {
        Error::new(
            Code::InvalidArgument,
            "task",
            format!("a task of garbage collection is malformed: {error}"),
        )
    })?;
    let _memory = reserve_gc_memory(context).await?;
    let storage = &context.parts.storage;
    let reader = TreeReader { ranges: storage.ranges(&namespace).await?, pool: context.pool().clone() };
    let listing = MarkedNamespace { context, store, namespace: &namespace, own_since };
    let sources = Sources { reader: &reader, listing: &listing };
    sources
        .compute(task, storage.files(&namespace, Folder::Gc)?, context.random(), count_buffer_rows(context))
        .await
}
