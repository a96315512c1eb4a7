//! The immutable places that name data. Each is read in *sections*, and a *cursor* says where one begins.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_packs::{DataVersion, Packs, PathSpan, PrefixRow};
use braid_tree::{Cursor, RangeStore, Record, TreeCursor, Wanted, key_after, prefix_end};
use braid_types::{AddressType, IdentityHasher, MetarangeId, Result, inline};
use bytes::Bytes;

use crate::context::Context;
use crate::operation::history::witness_trees::WitnessTrees;
use crate::record::RepositoryRecord;

/// Number of paths in a section of a tree.
const SECTION_PATHS: usize = 1024;
/// Number of events in a section of the feed.
const SECTION_EVENTS: u64 = 4096;

pub(super) enum Source<'a> {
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

pub(super) struct Section {
    pub(super) versions: Vec<DataVersion>,
    pub(super) next: Option<Bytes>,
}

/// Reads the sources of one repository.
pub(super) struct SourceReader<'a> {
    pub(super) context: &'a Context,
    pub(super) repository: &'a RepositoryRecord,
    pub(super) ranges: Arc<dyn RangeStore>,
    /// The number of entries that were read.
    pub(super) progress: &'a AtomicU64,
}

impl Source<'_> {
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

/// The empty cursor is that of the first section.
fn number_in(cursor: &[u8]) -> u64 {
    cursor.first_chunk().map_or(0, |bytes| u64::from_be_bytes(*bytes))
}

impl SourceReader<'_> {
    /// Reads the section at the start of `span`. One of a tree ends with that span.
    #[boxed]
    pub(super) async fn section(&self, source: &Source<'_>, span: &PathSpan) -> Result<Section> {
        let Section { versions, next } = match source {
            Source::Pack(packs, name) => {
                let number = number_in(&span.start);
                let (versions, has_more) = packs.data_in_group(name, number as usize).await?;
                Section { versions, next: has_more.then(|| cursor_at(number + 1)) }
            }
            Source::Directory(packs, row) => {
                let trees = WitnessTrees(Arc::clone(&self.ranges));
                of_paths(packs.data_in_directory(&trees, row, span, SECTION_PATHS).await?)
            }
            Source::Layer(tree, prefix) => of_paths(self.read_layer(*tree, prefix, span).await?),
            Source::Events(_, offsets) => {
                self.read_events(number_in(&span.start).max(offsets.start)..offsets.end).await?
            }
        };
        self.progress.fetch_add(versions.len() as u64, Ordering::Relaxed);
        Ok(Section { versions: versions.into_iter().map(|version| self.resolved(version)).collect(), next })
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
    ) -> Result<Vec<DataVersion>> {
        let end = span.end.clone().into_iter().chain(prefix_end(prefix)).min();
        let span = PathSpan { start: prefix.max(&span.start).clone(), end };
        let mut versions = Vec::new();
        if !span.contains(&span.start) {
            return Ok(versions);
        }
        let mut cursor = TreeCursor::new(Arc::clone(&self.ranges), Some(tree));
        cursor.expect(Wanted { end: span.end.clone(), ..Wanted::default() });
        cursor.seek(&span.start).await?;
        while versions.len() < SECTION_PATHS
            && let Some(Record { key, value }) = cursor.next().await?
            && span.contains(&key)
        {
            if let Some(value) = value.unless_tombstone() {
                let record = Record { key, value };
                versions.push(DataVersion::new(&record.key, record.entry()?));
            }
        }
        Ok(versions)
    }

    /// The section has the same events whether they are sealed or not.
    async fn read_events(&self, offsets: Range<u64>) -> Result<Section> {
        let end = offsets.end.min(offsets.start + SECTION_EVENTS);
        let mut offset = offsets.start;
        let mut versions = Vec::new();
        while offset < end {
            let mut events = self.context.read_events(self.repository, offset).await?;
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

fn of_paths(versions: Vec<DataVersion>) -> Section {
    let next = versions.get(SECTION_PATHS - 1).map(|last| key_after(last.path.as_bytes()));
    Section { versions, next }
}
