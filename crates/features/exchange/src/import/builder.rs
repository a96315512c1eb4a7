//! Building the fragments of an import, in a node or in a worker.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_catalog::extend::{
    Context, Row, finish, note_pages, note_uncommitted_trees, record_importer, reload_repository,
    repeat_if_unknown, retry,
};
use braid_catalog::{ImportStore, RepositoryRecord};
use braid_tree::{RangeStore, Record, TreeError};
use braid_types::Result;
use bytes::Bytes;
use futures::stream::{BoxStream, Peekable};
use futures::{FutureExt, StreamExt};
use prost::Message;

use super::fragment::{Fragment, merge_fragment_records};
use super::gather::{Records, gather};
use super::path_interval::PathInterval;
use super::record::ImportRecord;

/// Number of fragments that are spliced at once. The descriptors of their ranges are in memory.
const SPLICED_AT_ONCE: usize = 64;

/// What intervals are built from.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Input {
    /// The fragments to merge. Without any, the sources are listed.
    #[prost(message, repeated, tag = "1")]
    pub(super) fragments: Vec<Fragment>,
}

impl Input {
    pub(super) fn is_listing(&self) -> bool {
        self.fragments.is_empty()
    }
}

/// All objects that an input has in an interval.
#[derive(Clone, PartialEq, Message)]
pub(super) struct BuiltInterval {
    #[prost(message, required, tag = "1")]
    pub(super) interval: PathInterval,
    #[prost(message, optional, tag = "2")]
    pub(super) fragment: Option<Fragment>,
}

impl Row for BuiltInterval {
    const WHAT: &str = "interval of an import";
}

impl BuiltInterval {
    pub(super) fn objects(&self) -> u64 {
        self.fragment.as_ref().map_or(0, |fragment| fragment.objects)
    }
}

/// Builds fragments of one import.
pub(super) struct Builder<'a> {
    pub(super) context: &'a Context,
    pub(super) repository: &'a RepositoryRecord,
    pub(super) record: &'a ImportRecord,
    pub(super) store: Arc<dyn ImportStore>,
    pub(super) ranges: Arc<dyn RangeStore>,
    /// Counts the objects that were listed, or read from an inventory.
    pub(super) found: &'a AtomicU64,
}

#[boxed]
impl Builder<'_> {
    /// Opens the records of an interval. About `pages` are listed ahead of their reader.
    pub(super) async fn open(
        &self,
        input: &Input,
        interval: &PathInterval,
        pages: usize,
    ) -> Result<Peekable<Records>> {
        let records = match input.is_listing() {
            true => gather(&self.store, self.record, interval, pages).await?,
            false => {
                merge_fragment_records(Arc::clone(&self.ranges), input.fragments.clone(), interval.clone())
            }
        };
        Ok(records.peekable())
    }

    /// Builds an interval from its `records`, or its beginning if there are more than `limit`.
    pub(super) async fn build_interval(
        &self,
        input: &Input,
        records: &mut Peekable<Records>,
        mut interval: PathInterval,
        limit: u64,
    ) -> Result<BuiltInterval> {
        let taken = records.by_ref().take(limit.max(1) as usize).boxed();
        let fragment = match input.is_listing() {
            true => self.build_found(taken).await?,
            false => self.build(taken).await?,
        };
        if let Some(fragment) = &fragment
            && Pin::new(records).peek().await.is_some()
        {
            interval.until = Some(fragment.last.clone());
        }
        Ok(BuiltInterval { interval, fragment })
    }

    /// Builds a fragment of objects that were just found.
    pub(super) async fn build_found(
        &self,
        records: BoxStream<'_, Result<Record>>,
    ) -> Result<Option<Fragment>> {
        let counted = records.inspect(|_| {
            self.found.fetch_add(1, Ordering::Relaxed);
        });
        let recorded = record_importer(self.context, self.repository, &self.record.by, counted).boxed();
        self.build(recorded).await
    }

    pub(super) async fn build(&self, records: BoxStream<'_, Result<Record>>) -> Result<Option<Fragment>> {
        let mut first = Bytes::new();
        let mut last = Vec::new();
        let records = records.map(|record| -> Result<Record, TreeError> {
            let record = record?;
            if first.is_empty() {
                first = record.key.clone();
            }
            record.key[..].clone_into(&mut last);
            Ok(record)
        });
        let format = self.context.tree_format(self.repository)?;
        let built = braid_tree::build(&self.ranges, self.context.pool(), &format, records).boxed().await?;
        Ok(built.tree.map(|tree| Fragment {
            id: tree.as_bytes().to_vec(),
            first: String::from_utf8_lossy(&first).into_owned(),
            last: String::from_utf8_lossy(&last).into_owned(),
            objects: built.summary.added,
        }))
    }

    /// Splices disjoint fragments into the tree that one build of their records gives. Only the ranges at their ends are read.
    pub(super) async fn splice(&self, mut fragments: Vec<Fragment>) -> Result<Option<Fragment>> {
        fragments.sort_by(|left, right| left.first.cmp(&right.first));
        let Some((first, others)) = fragments.split_first() else { return Ok(None) };
        let format = self.context.tree_format(self.repository)?;
        let mut all = first.clone();
        for batch in others.chunks(SPLICED_AT_ONCE) {
            let mut parts = Vec::new();
            for fragment in batch {
                parts.push((fragment.bounds(), Some(fragment.tree()?)));
                all.last.clone_from(&fragment.last);
                all.objects += fragment.objects;
            }
            let spliced =
                braid_tree::splice(&self.ranges, self.context.pool(), &format, Some(all.tree()?), &parts)
                    .await?;
            all.id = spliced.tree.expect("no fragment is empty").as_bytes().to_vec();
            self.leave_to_gc(Some(&all)).await?;
        }
        Ok(Some(all))
    }

    /// Lets GC find the files of a fragment, which no branch will refer to. They stay while the import runs.
    pub(super) async fn leave_to_gc(&self, fragment: Option<&Fragment>) -> Result<()> {
        let Some(fragment) = fragment else { return Ok(()) };
        let trees = [fragment.tree()?];
        note_pages(self.context, self.repository, &trees).await?;
        retry(self.context, || async {
            let mut txn = self.context.begin().await?;
            reload_repository(&txn, self.repository).await?;
            note_uncommitted_trees(&mut *txn, &self.repository.id, &trees);
            repeat_if_unknown(finish(txn, Fragment::WHAT).await)
        })
        .await
    }
}
