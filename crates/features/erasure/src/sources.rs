//! The immutable places that name data. Each is read in *sections*, and a *cursor* says where one begins.

use std::mem::take;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{Context, WitnessTrees};
use braid_feature_feed::read_events;
use braid_packs::{DataVersion, Packs, PathSpan, PrefixRow};
use braid_tree::{Cursor, RangeStore, Record, TreeCursor, Wanted, key_after, prefix_end};
use braid_types::{AddressType, IdentityHasher, MetarangeId, Result, inline};
use bytes::Bytes;
use futures::future::try_join_all;

/// Number of paths in a section of a tree.
const SECTION_PATHS: usize = 1024;
/// Number of events in a section of the feed.
const SECTION_EVENTS: u64 = 4096;

pub(super) enum VersionSource<'a> {
    /// A path pack or a relocation pack. Its cursor is the number of a row group.
    Pack(&'a Packs, &'a str),
    /// A large directory that a commit has added. Its cursor is a path. A later witness has no more paths, and relocation packs
    /// have its new addresses.
    Directory(&'a Packs, &'a PrefixRow),
    /// What the tree of an uncommitted layer has under a prefix. Its cursor is a path.
    Layer(MetarangeId, Bytes),
    /// Events by their offsets in the feed with this number. They know uploads that no commit has. Its cursor is an offset.
    Events(u32, Range<u64>),
}

#[derive(Default)]
pub(super) struct Section {
    pub(super) versions: Vec<DataVersion>,
    pub(super) next: Option<Bytes>,
}

/// How much of a source is read at once.
#[derive(Clone, Copy)]
struct Extent {
    /// Reading a tree ends with the section that reaches this size. It uses one cursor, which reads further ahead the longer it runs.
    tree_bytes: usize,
    /// Number of a pack's row groups, which are read concurrently.
    row_groups: u64,
}

impl Extent {
    const SECTION: Self = Self { tree_bytes: 0, row_groups: 1 };
    const SCAN: Self = Self { tree_bytes: 8 << 20, row_groups: 4 };
}

/// Cuts the paths of a tree into sections.
struct TreeSections {
    complete: Vec<Section>,
    open: Section,
    bytes_left: usize,
}

impl TreeSections {
    /// Returns whether it wants more.
    fn push(&mut self, version: DataVersion) -> bool {
        let bytes =
            size_of::<DataVersion>() + version.path.len() + version.address.len() + version.checksum.len();
        self.bytes_left = self.bytes_left.saturating_sub(bytes);
        let is_last = self.open.versions.len() + 1 == SECTION_PATHS;
        self.open.next = is_last.then(|| key_after(version.path.as_bytes()));
        self.open.versions.push(version);
        if is_last {
            self.complete.push(take(&mut self.open));
        }
        !is_last || self.bytes_left > 0
    }

    /// Returns at least one section.
    fn finish(mut self) -> Vec<Section> {
        if self.complete.is_empty() || !self.open.versions.is_empty() {
            self.complete.push(self.open);
        }
        self.complete
    }
}

/// Reads the sources of one repository.
pub(super) struct SourceReader<'a> {
    pub(super) context: &'a Context,
    pub(super) repository: &'a RepositoryRecord,
    pub(super) ranges: Arc<dyn RangeStore>,
    /// The number of entries that were read.
    pub(super) progress: &'a AtomicU64,
}

impl VersionSource<'_> {
    /// Returns a name that determines its content.
    pub(super) fn name(&self, repository: &RepositoryRecord) -> String {
        let hasher = IdentityHasher::new();
        let hasher = match self {
            Self::Pack(_, name) => hasher.string(name),
            Self::Directory(packs, row) => {
                hasher.bytes(packs.graph().id(row.position).as_bytes()).bytes(&row.change.prefix)
            }
            Self::Layer(tree, prefix) => hasher.bytes(tree.as_bytes()).bytes(prefix),
            Self::Events(feed, offsets) => hasher.string(&format!("{} {feed} {offsets:?}", repository.id)),
        };
        hex::encode(&hasher.finish()[..16])
    }

    pub(super) fn is_sorted_by_path(&self) -> bool {
        !matches!(self, Self::Events(..))
    }
}

pub(super) fn cursor_at(number: u64) -> Bytes {
    Bytes::copy_from_slice(&number.to_be_bytes())
}

pub(super) fn span_from(cursor: Bytes) -> PathSpan {
    PathSpan { start: cursor, end: None }
}

/// The empty cursor is that of the first section.
fn number_in(cursor: &[u8]) -> u64 {
    cursor.first_chunk().map_or(0, |bytes| u64::from_be_bytes(*bytes))
}

/// Reads those of the row groups that the pack has.
async fn read_groups(packs: &Packs, name: &str, numbers: Range<u64>) -> Result<Vec<Section>> {
    let groups =
        try_join_all(numbers.clone().map(|number| packs.data_in_group(name, number as usize))).await?;
    let mut sections = Vec::new();
    for (number, (versions, has_more)) in numbers.zip(groups) {
        sections.push(Section { versions, next: has_more.then(|| cursor_at(number + 1)) });
        if !has_more {
            break;
        }
    }
    Ok(sections)
}

impl SourceReader<'_> {
    /// Reads the section at the start of `span`. One of a tree ends with that span.
    pub(super) async fn section(&self, source: &VersionSource<'_>, span: &PathSpan) -> Result<Section> {
        Ok(self.read(source, span, Extent::SECTION).await?.remove(0))
    }

    /// Reads the [section](Self::section) at the start of `span` and some that follow it, in fewer round trips than one by one.
    pub(super) async fn scan(&self, source: &VersionSource<'_>, span: &PathSpan) -> Result<Vec<Section>> {
        self.read(source, span, Extent::SCAN).await
    }

    /// Returns at least one section.
    #[boxed]
    async fn read(
        &self,
        source: &VersionSource<'_>,
        span: &PathSpan,
        extent: Extent,
    ) -> Result<Vec<Section>> {
        let mut of_tree =
            TreeSections { complete: Vec::new(), open: Section::default(), bytes_left: extent.tree_bytes };
        let mut sections = match source {
            VersionSource::Pack(packs, name) => {
                let first = number_in(&span.start);
                read_groups(packs, name, first..first + extent.row_groups).await?
            }
            VersionSource::Directory(packs, row) => {
                let trees = WitnessTrees(Arc::clone(&self.ranges));
                packs.visit_directory(&trees, row, span, &mut |version| of_tree.push(version)).await?;
                of_tree.finish()
            }
            VersionSource::Layer(tree, prefix) => {
                self.read_layer(*tree, prefix, span, &mut of_tree).await?;
                of_tree.finish()
            }
            VersionSource::Events(_, offsets) => {
                vec![self.read_events(number_in(&span.start).max(offsets.start)..offsets.end).await?]
            }
        };
        for Section { versions, .. } in &mut sections {
            self.progress.fetch_add(versions.len() as u64, Ordering::Relaxed);
            *versions = take(versions).into_iter().map(|version| self.resolved(version)).collect();
        }
        Ok(sections)
    }

    /// Returns the data of a record, with its full address.
    pub(super) fn version(&self, record: &Record) -> Result<DataVersion> {
        self.progress.fetch_add(1, Ordering::Relaxed);
        Ok(self.resolved(DataVersion::new(&record.key, record.entry()?)))
    }

    /// Packs do not keep the type of an address, so its form decides.
    pub(super) fn resolved(&self, version: DataVersion) -> DataVersion {
        if version.address.is_empty() || version.address.starts_with(inline::PREFIX) {
            return version;
        }
        let address =
            AddressType::ByPrefix.resolve(&self.repository.storage_namespace, &version.address).concat();
        DataVersion { address, ..version }
    }

    async fn read_layer(
        &self,
        tree: MetarangeId,
        prefix: &Bytes,
        span: &PathSpan,
        sections: &mut TreeSections,
    ) -> Result<()> {
        let end = span.end.clone().into_iter().chain(prefix_end(prefix)).min();
        let span = PathSpan { start: prefix.max(&span.start).clone(), end };
        if !span.contains(&span.start) {
            return Ok(());
        }
        let mut cursor = TreeCursor::new(Arc::clone(&self.ranges), Some(tree));
        cursor.expect(Wanted { end: span.end.clone(), ..Wanted::default() });
        cursor.seek(&span.start).await?;
        while let Some(Record { key, value }) = cursor.next().await?
            && span.contains(&key)
        {
            if let Some(value) = value.unless_tombstone() {
                let record = Record { key, value };
                if !sections.push(DataVersion::new(&record.key, record.entry()?)) {
                    break;
                }
            }
        }
        Ok(())
    }

    /// The section has the same events whether they are sealed or not.
    async fn read_events(&self, offsets: Range<u64>) -> Result<Section> {
        let end = offsets.end.min(offsets.start + SECTION_EVENTS);
        let mut offset = offsets.start;
        let mut versions = Vec::new();
        while offset < end {
            let mut events = read_events(self.context, self.repository, offset).await?;
            events.truncate((end - offset) as usize);
            offset += events.len() as u64;
            for event in events {
                let entries = [event.old, event.new].into_iter().flatten();
                versions.extend(entries.map(|entry| DataVersion::new(event.path.as_bytes(), entry)));
            }
        }
        Ok(Section { versions, next: (end < offsets.end).then(|| cursor_at(end)) })
    }
}
