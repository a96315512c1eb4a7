//! The search of one repository for every version of some paths or some data.
//!
//! Data moves from multipart uploads to staged rows, to the trees of layers, and to commits. The search reads them in that order, so it misses
//! none that was there when it began.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{
    BranchRecord, Layer, View, build_lost_race_error, complete_packs, give_up_packs, load_all_branches,
    load_feed_head, load_packs, scan_rows, staged, upload,
};
use braid_catalog::{Folder, UploadPlace, UploadRecord};
use braid_feature_feed::{catch_up_feed, find_earliest_offset};
use braid_files::is_damage;
use braid_kv::Snapshot;
use braid_packs::{DataVersion, Manifest, PathSpan};
use braid_tree::{Diff, Record};
use braid_types::{Code, MetarangeId, Result};
use bytes::Bytes;
use futures::TryStreamExt;
use futures::future::try_join_all;

use crate::filters::Filters;
use crate::sources::{Section, SourceReader, VersionSource, cursor_at, span_from};
use crate::wanted::WantedData;

/// Number of events in one source.
const SOURCE_EVENTS: u64 = 32_768;
/// Number of sources whose filters are read concurrently.
const SOURCES_AT_ONCE: usize = 8;
/// Number of sections that are read concurrently.
const SECTIONS_AT_ONCE: usize = 8;
/// Upkeep may replace a file that a long search has yet to read. The next attempt has the filters of all others.
const ATTEMPTS: u32 = 4;

/// The tree of a layer, and the prefix under which it counts.
type LayerTree = (MetarangeId, Bytes);

pub(super) struct VersionSearch<'a> {
    pub(super) reader: &'a SourceReader<'a>,
    pub(super) wanted: &'a WantedData,
    /// Gets each wanted version that is not empty, at least once.
    pub(super) visit: &'a mut (dyn FnMut(DataVersion) -> Result<()> + Send + Sync),
}

#[boxed]
impl VersionSearch<'_> {
    pub(super) async fn run(&mut self) -> Result<()> {
        for _ in 1..ATTEMPTS {
            match self.attempt().await {
                Err(error)
                    if matches!(error.code(), Code::Corrupt | Code::SnapshotExpired | Code::Conflict) => {}
                ended => return ended,
            }
        }
        self.attempt().await
    }

    async fn attempt(&mut self) -> Result<()> {
        let SourceReader { context, repository, .. } = *self.reader;
        self.search_uploads().await?;
        let layers = self.search_branches().await?;
        catch_up_feed(context, repository).await?;
        complete_packs(context, repository).await?;
        let manifest = load_packs(&context.snapshot().await?, repository).await?.manifest;
        if manifest.relocations_from != Some(0) {
            return Err(build_lost_race_error("packs"));
        }
        let searched = self.search_sources(&manifest, layers).await;
        if let Err(error) = &searched
            && is_damage(error)
            && manifest.footers().iter().any(|file| error.subject() == file.name)
        {
            give_up_packs(context, repository, &manifest, error).await?;
        }
        searched
    }

    /// An upload that is not completed has neither a size nor a checksum.
    async fn search_uploads(&mut self) -> Result<()> {
        let snapshot = self.reader.context.snapshot().await?;
        let mut rows = scan_rows(&snapshot, upload::range_in(&self.reader.repository.id));
        while let Some((key, row)) = rows.try_next().await? {
            let path = UploadPlace::parse_key(&key)?.path.into();
            let UploadRecord { address, completed, .. } = UploadRecord::decode(&row)?;
            let (size, checksum) = completed.map(|object| (object.size, object.etag)).unwrap_or_default();
            self.offer(self.reader.resolved(DataVersion { path, address, size, checksum }))?;
        }
        Ok(())
    }

    /// Searches what branches have beyond their heads, except for the trees of their layers, which it returns.
    async fn search_branches(&mut self) -> Result<BTreeSet<LayerTree>> {
        let snapshot = self.reader.context.snapshot().await?;
        let mut layers = BTreeSet::new();
        for (_, branch) in load_all_branches(&snapshot, &self.reader.repository.id).await? {
            self.search_staged(&snapshot, &branch).await?;
            self.search_base(&snapshot, &branch).await?;
            if branch.moves() > 0 {
                self.search_moved(&snapshot, &branch).await?;
            }
            layers.extend(branch.sealed.iter().filter_map(|sealed| match &sealed.layer {
                Layer::Grafted { prefix, tree } => Some((*tree, Bytes::copy_from_slice(prefix.as_bytes()))),
                other => Some((other.tree()?, Bytes::new())),
            }));
        }
        Ok(layers)
    }

    async fn search_staged(&mut self, snapshot: &Arc<dyn Snapshot>, branch: &BranchRecord) -> Result<()> {
        for token in branch.tokens() {
            let mut rows = scan_rows(snapshot, staged::range(&token));
            while let Some((key, row)) = rows.try_next().await? {
                if let Some(value) = staged::decode(&row)? {
                    self.offer(
                        self.reader.version(&Record { key: staged::parse_key(&token, &key)?, value })?,
                    )?;
                }
            }
        }
        Ok(())
    }

    /// The base of a branch has the relocations that were nothing to commit.
    async fn search_base(&mut self, snapshot: &Arc<dyn Snapshot>, branch: &BranchRecord) -> Result<()> {
        let SourceReader { context, repository, ranges, .. } = self.reader;
        let head = context.load_commit(snapshot, repository, &branch.head).await?.metarange;
        let mut diff = Diff::with_relocations(Arc::clone(ranges), context.pool(), head, branch.base);
        while let Some(difference) = diff.next().await? {
            if let Some(record) = difference.right {
                self.offer(self.reader.version(&record)?)?;
            }
        }
        Ok(())
    }

    /// After an uncommitted move of a directory, entries are not stored under the paths that readers see.
    async fn search_moved(&mut self, snapshot: &Arc<dyn Snapshot>, branch: &BranchRecord) -> Result<()> {
        let view = View::staged(branch, Arc::clone(&self.reader.ranges));
        for span in self.wanted.spans() {
            let mut cursor = view.cursor_under(snapshot, &span.start);
            cursor.seek(&span.start).await?;
            while let Some(record) = cursor.next().await?
                && span.contains(&record.key)
            {
                self.offer(self.reader.version(&record)?)?;
            }
        }
        Ok(())
    }

    async fn search_sources(&mut self, manifest: &Manifest, layers: BTreeSet<LayerTree>) -> Result<()> {
        let SourceReader { context, repository, .. } = *self.reader;
        let spans = self.wanted.spans();
        let packs = context
            .packs
            .open_for(context.files(repository, Folder::Packs)?, manifest.clone(), &spans)
            .await?;
        let groups = Vec::from_iter(packs.groups_with_paths(&spans).await?);
        for of_file in groups.chunk_by(|one, next| one.0 == next.0) {
            let cursors = of_file.iter().map(|(_, number)| cursor_at(*number as u64)).collect();
            self.search_sections(&VersionSource::Pack(&packs, &of_file[0].0), cursors).await?;
        }
        let added = packs.prefixes().iter().filter(|row| row.change.is_added);
        let mut sources: Vec<_> = added.map(|row| VersionSource::Directory(&packs, row)).collect();
        sources.extend(layers.into_iter().map(|(tree, prefix)| VersionSource::Layer(tree, prefix)));
        for source in &sources {
            for span in &spans {
                self.search_span(source, span).await?;
            }
        }
        sources.extend(packs.files_with_data().into_iter().map(|name| VersionSource::Pack(&packs, name)));
        for source in self.event_sources().await? {
            sources.push(source);
        }
        self.search_by_filters(&sources).await
    }

    async fn event_sources(&self) -> Result<Vec<VersionSource<'static>>> {
        let id = &self.reader.repository.id;
        let snapshot = self.reader.context.snapshot().await?;
        let head = load_feed_head(&snapshot, id).await?;
        let feed = head.epochs.last().map_or(0, |epoch| epoch.feed);
        let mut start = find_earliest_offset(&snapshot, id).await?;
        let mut sources = Vec::new();
        while start < head.end {
            let end = head.end.min((start + 1).next_multiple_of(SOURCE_EVENTS));
            sources.push(VersionSource::Events(feed, start..end));
            start = end;
        }
        Ok(sources)
    }

    async fn search_by_filters(&mut self, sources: &[VersionSource<'_>]) -> Result<()> {
        let repository = self.reader.repository;
        let filters = Filters::new(self.reader);
        let of_data = self.wanted.hashes(&repository.storage_namespace, false);
        let with_paths = self.wanted.hashes(&repository.storage_namespace, true);
        for group in sources.chunks(SOURCES_AT_ONCE) {
            let mut reads = Vec::new();
            for source in group {
                reads.push(
                    filters
                        .candidates(source, if source.is_sorted_by_path() { &of_data } else { &with_paths }),
                );
            }
            for (source, cursors) in group.iter().zip(try_join_all(reads).await?) {
                self.search_sections(source, cursors).await?;
            }
        }
        if let Err(error) = filters.keep_only(sources).await {
            tracing::debug!(repository = %repository.name, %error, "unused filters stay");
        }
        Ok(())
    }

    async fn search_sections(&mut self, source: &VersionSource<'_>, cursors: Vec<Bytes>) -> Result<()> {
        let spans: Vec<_> = cursors.into_iter().map(span_from).collect();
        for group in spans.chunks(SECTIONS_AT_ONCE) {
            let reads: Vec<_> = group.iter().map(|span| self.reader.section(source, span)).collect();
            for section in try_join_all(reads).await? {
                self.offer_section(section).await?;
            }
        }
        Ok(())
    }

    /// Searches some paths of a directory or a layer.
    async fn search_span(&mut self, source: &VersionSource<'_>, span: &PathSpan) -> Result<()> {
        let mut next = Some(span.start.clone());
        while let Some(start) = next.take() {
            for section in self.reader.scan(source, &PathSpan { start, end: span.end.clone() }).await? {
                next = self.offer_section(section).await?;
            }
        }
        Ok(())
    }

    /// Returns the cursor of the next section.
    async fn offer_section(&mut self, section: Section) -> Result<Option<Bytes>> {
        section.versions.into_iter().try_for_each(|version| self.offer(version))?;
        // The caller reports progress and renews leases in this task.
        tokio::task::yield_now().await;
        Ok(section.next)
    }
}

impl VersionSearch<'_> {
    fn offer(&mut self, version: DataVersion) -> Result<()> {
        let is_empty = version.size == 0 && !version.checksum.is_empty();
        if !is_empty && self.wanted.matches(&version) { (self.visit)(version) } else { Ok(()) }
    }
}
