//! The items of listings and diffs, converted from their stored form one at a time.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use braid_catalog::{Differences, ListingView, StoredChange, StoredListings};
use braid_policy::{PathFilter, PathScan};
use braid_tree::EntryView;
use braid_types::erasure::{DataRef, ErasedData};
use braid_types::{Entry, Error, ObjectPath, inline};
use braid_wire::{
    DiffItemEncoder, EncodedDiffItem, EncodedListItem, ListItemEncoder, ListItemView, ListItems, ObjectView,
};
use futures::Stream;

use crate::convert;
use crate::storage::namespaces::Namespaces;

#[derive(Debug)]
pub(crate) struct StoredItems {
    pub(crate) stored: StoredListings,
    /// The paths whose inline content may be shown.
    pub(crate) readable: PathFilter,
    pub(crate) erased: Arc<ErasedData>,
    pub(crate) omits_generations: bool,
}

impl StoredItems {
    pub(crate) fn encode(&self) -> Result<Vec<EncodedListItem>, Error> {
        let (mut encoder, mut items) = (ListItemEncoder::default(), Vec::with_capacity(self.count()));
        self.visit(0..self.count(), &mut |item| {
            items.push(match item {
                ListItemView::Object(object) => encoder.object(object),
                ListItemView::CommonPrefix(prefix) => EncodedListItem::common_prefix((*prefix).to_owned()),
            });
        })?;
        Ok(items)
    }
}

impl ListItems for StoredItems {
    fn count(&self) -> usize {
        self.stored.count()
    }

    fn visit(&self, positions: Range<usize>, visit: &mut dyn FnMut(&ListItemView<'_>)) -> Result<(), Error> {
        let mut viewer = Viewer::new(&self.readable, self.omits_generations);
        let mut buffer = Vec::new();
        for position in positions {
            let (path, entry, namespace) = match self.stored.view(position, &mut buffer)? {
                ListingView::Object { path, entry, namespace } => (path, entry, namespace),
                ListingView::CommonPrefix(prefix) => {
                    visit(&ListItemView::CommonPrefix(&prefix));
                    continue;
                }
            };
            visit(&ListItemView::Object(viewer.object(&path, &entry, namespace, &self.erased)));
        }
        Ok(())
    }
}

/// Streams the items of a diff. Inline content is shown only for `readable` paths.
pub(crate) fn encode_diff(
    mut differences: Differences,
    readable: &PathFilter,
    namespaces: Arc<Namespaces>,
    omits_generations: bool,
) -> impl Stream<Item = Result<EncodedDiffItem, Error>> + Send + use<> {
    let mut viewers = [(); 2].map(|()| Viewer::new(readable, omits_generations));
    let mut encoder = DiffItemEncoder::default();
    async_stream::try_stream! {
        while let Some(change) = differences.next_stored().await? {
            let erased = namespaces.erased();
            yield encode_change(change, differences.namespace(), &erased, &mut viewers, &mut encoder)?;
        }
    }
}

fn encode_change(
    change: StoredChange,
    namespace: &str,
    erased: &ErasedData,
    viewers: &mut [Viewer; 2],
    encoder: &mut DiffItemEncoder,
) -> Result<EncodedDiffItem, Error> {
    let found = match change {
        StoredChange::Path(found) => found,
        StoredChange::CommonPrefix(changes) => return Ok(EncodedDiffItem::common_prefix(changes)),
    };
    let (path, mut sides) = (ObjectPath::text_of_key(&found.key), [None, None]);
    for ((side, viewer), record) in sides.iter_mut().zip(viewers).zip([&found.left, &found.right]) {
        if let Some(record) = record {
            *side = Some(viewer.object(&path, &record.entry_view()?, namespace, erased));
        }
    }
    Ok(encoder.entry(&path, convert::diff_kind(found.kind), &sides, found.conflict))
}

/// Shows stored entries as objects, in the order of their paths. It reuses its buffers.
struct Viewer {
    readable: PathScan,
    omits_generations: bool,
    resolved: String,
    /// The entry whose generation was computed last.
    owned: Option<Entry>,
}

impl Viewer {
    fn new(readable: &PathFilter, omits_generations: bool) -> Self {
        Self { readable: readable.scan(), omits_generations, resolved: String::new(), owned: None }
    }

    #[inline]
    fn object<'a>(
        &'a mut self,
        path: &'a str,
        entry: &EntryView<'a>,
        namespace: &str,
        erased: &ErasedData,
    ) -> ObjectView<'a> {
        self.resolved.clear();
        let EntryView { address_type, address, size, checksum, .. } = *entry;
        if let Some(tombstone) = erased.find(DataRef { namespace, address_type, address, size, checksum }) {
            self.resolved.push_str(&tombstone.address());
        } else if entry.address.starts_with(inline::PREFIX) && !self.readable.test(path.as_bytes()).is_member
        {
            self.resolved.push_str(inline::WITHHELD);
        } else {
            self.resolved.extend(entry.address_type.resolve(namespace, entry.address));
        }
        let generation = if self.omits_generations { 0 } else { self.generation(entry) };
        let mut object = ObjectView {
            path,
            physical_address: &self.resolved,
            size: entry.size,
            checksum: entry.checksum,
            content_type: entry.content_type,
            metadata: BTreeMap::new(),
            mtime: entry.mtime,
            generation,
        };
        if !entry.metadata.is_empty() {
            object.metadata.extend(entry.metadata.iter());
        }
        object
    }

    fn generation(&mut self, entry: &EntryView<'_>) -> u64 {
        let owned = self.owned.get_or_insert_with(|| entry.to_entry());
        entry.copy_to(owned);
        owned.generation()
    }
}
