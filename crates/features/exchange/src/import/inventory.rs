//! Imports that read an inventory of their bucket instead of listing it.
//!
//! Rows come in any order, so this is an external sort. Each file becomes a fragment, fragments that overlap are merged, and the rest are
//! spliced. The result of each file and of each merge is stored.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use braid_boxed::boxed;
use braid_catalog::extend::{Lease, count_worker_slots};
use braid_catalog::{ImportSource, ImportStore, InventoryFile, InventoryManifest, InventoryStore};
use braid_tree::{Record, RecordEncoder};
use braid_types::{Code, Error, IdentityHasher, Result};
use futures::stream::{self, FuturesUnordered};
use futures::{StreamExt, TryStreamExt};
use prost::Message;

use super::builder::{Builder, BuiltInterval, Input};
use super::coverage::find_omitted;
use super::fragment::{Fragment, choose_newer_entry, merge_fragment_records, take_overlapping};
use super::gather::{map_source, records_of};
use super::pass::Pass;
use super::path_interval::{Mapping, PathInterval};
use super::progress::Progress;
use super::record::ImportRecord;
use super::task::Work;

/// Maximum size of the records that are sorted in memory.
const BUFFER_BYTES: usize = 32 << 20;
/// Number of files that a node without workers sorts concurrently.
const LOCAL_FILES: usize = 2;

/// Returns the reader of inventories, and the one source that such an import has.
pub(super) fn open<'a>(
    store: &'a dyn ImportStore,
    sources: &[ImportSource],
) -> Result<(&'a dyn InventoryStore, Mapping)> {
    let refused = |message| Error::new(Code::InvalidArgument, "inventory", message);
    let mapping = sources.first().and_then(map_source).filter(|_| sources.len() == 1);
    Ok((
        store.inventories().ok_or_else(|| refused("this object store has no inventories"))?,
        mapping
            .ok_or_else(|| refused("an import from an inventory must have one source, which is a prefix"))?,
    ))
}

#[boxed]
impl Builder<'_> {
    /// Builds the tree of the objects that an inventory has in the import's source. `bucket` may list in any order.
    pub(super) async fn read_inventory(
        &self,
        manifest: &str,
        bucket: &dyn ImportStore,
        lease: &Lease<ImportRecord>,
    ) -> Result<Option<Fragment>> {
        let (inventories, mapping) = open(bucket, &self.record.sources)?;
        let uri = mapping.uri.as_str();
        let InventoryManifest { files, created } = inventories.manifest(manifest, uri).await?;
        let results = Progress::new(self, lease, IdentityHasher::new().string("inventory"));
        let mut fragments = self.sort_files(&files, &results).await?;
        if fragments.is_empty() && !self.record.allow_empty {
            let message =
                format!("inventory '{manifest}' has no object with the prefix '{uri}': nothing was changed");
            return Err(Error::new(Code::NothingToImport, uri, message));
        }
        if let Some(omitted) = find_omitted(bucket, &mapping, &fragments, created).await? {
            let message = format!(
                "inventory '{manifest}' is incomplete, so nothing was changed: it lacks the older object '{omitted}'. If it has a \
                 filter, import only that prefix; otherwise use a later inventory, or import without one"
            );
            return Err(Error::new(Code::InvalidArgument, manifest, message));
        }
        while let Some(overlapping) = take_overlapping(&mut fragments) {
            fragments.extend(self.merge_once(Input { fragments: overlapping }, lease, &results).await?);
        }
        self.splice(fragments).await
    }

    async fn sort_files(&self, files: &[InventoryFile], results: &Progress<'_>) -> Result<Vec<Fragment>> {
        self.found.store(0, Ordering::Relaxed);
        let mut waiting = files.iter();
        let mut running = FuturesUnordered::new();
        let mut fragments = Vec::new();
        loop {
            while running.len() < count_worker_slots(self.context).max(LOCAL_FILES)
                && let Some(file) = waiting.next()
            {
                running.push(self.sort_once(file, results));
            }
            let Some(sorted) = running.try_next().await? else { return Ok(fragments) };
            fragments.extend(sorted);
        }
    }

    /// Has a file sorted, unless an earlier run did.
    async fn sort_once(&self, file: &InventoryFile, results: &Progress<'_>) -> Result<Option<Fragment>> {
        let subject = file.encode_to_vec();
        if let Some(stored) = results.load(&subject).await? {
            self.found.fetch_add(stored.objects(), Ordering::Relaxed);
            return Ok(stored.fragment);
        }
        let sorted = self.delegate(Work::Sort(file.clone())).await?;
        results.save(&subject, &sorted).await?;
        Ok(sorted.fragment)
    }

    /// Has fragments merged, unless an earlier run did.
    async fn merge_once(
        &self,
        input: Input,
        lease: &Lease<ImportRecord>,
        results: &Progress<'_>,
    ) -> Result<Option<Fragment>> {
        let subject = input.encode_to_vec();
        if let Some(stored) = results.load(&subject).await? {
            return Ok(stored.fragment);
        }
        let progress = Progress::new(self, lease, IdentityHasher::new().string("merge").bytes(&subject));
        let fragment = Pass { builder: self, input, progress }.run().await?;
        let merged = BuiltInterval { interval: PathInterval::default(), fragment };
        results.save(&subject, &merged).await?;
        Ok(merged.fragment)
    }

    /// Builds the fragment of one file in this process.
    pub(super) async fn sort_file(&self, file: &InventoryFile) -> Result<Option<Fragment>> {
        let mut fragments = self.sort_buffers(file).await?;
        while let Some(overlapping) = take_overlapping(&mut fragments) {
            let fragment = self
                .build(merge_fragment_records(Arc::clone(&self.ranges), overlapping, PathInterval::default()))
                .await?;
            self.leave_to_gc(fragment.as_ref()).await?;
            fragments.extend(fragment);
        }
        self.splice(fragments).await
    }

    async fn sort_buffers(&self, file: &InventoryFile) -> Result<Vec<Fragment>> {
        let (inventories, mapping) = open(&*self.store, &self.record.sources)?;
        let mut pages = inventories.objects(file, &mapping.uri)?;
        let mut encoder = RecordEncoder::default();
        let mut fragments = Vec::new();
        let mut buffer = Vec::new();
        let mut bytes = 0;
        while let Some(page) = pages.try_next().await? {
            for record in records_of(page, &mapping, &mut encoder) {
                let record = record?;
                bytes += size_of::<Record>() + record.key.len() + record.value.as_bytes().len();
                buffer.push(record);
            }
            if bytes >= BUFFER_BYTES || buffer.len() as u64 >= self.context.settings.part_entries {
                fragments.extend(self.sort_buffer(std::mem::take(&mut buffer)).await?);
                bytes = 0;
            }
        }
        fragments.extend(self.sort_buffer(buffer).await?);
        Ok(fragments)
    }

    async fn sort_buffer(&self, records: Vec<Record>) -> Result<Option<Fragment>> {
        let records = self.context.pool().run(move || sorted(records)).await;
        let fragment = self.build_found(stream::iter(records).map(Ok).boxed()).await?;
        self.leave_to_gc(fragment.as_ref()).await?;
        Ok(fragment)
    }
}

/// Sorts records, and leaves one for each path.
fn sorted(mut records: Vec<Record>) -> Vec<Record> {
    records.sort_unstable_by(|left, right| left.key.cmp(&right.key));
    records.dedup_by(|later, kept| {
        let is_same_path = later.key == kept.key;
        if is_same_path {
            kept.value = choose_newer_entry(kept.value.clone(), later.value.clone());
        }
        is_same_path
    });
    records
}
