//! The items of a listing, converted from their stored form one at a time.

use std::collections::BTreeMap;
use std::ops::Range;

use braid_catalog::{ListingView, StoredListings};
use braid_policy::PathFilter;
use braid_types::Error;
use braid_types::inline;
use braid_wire::{EncodedListItem, ListItemEncoder, ListItemView, ListItems, ObjectView};

#[derive(Debug)]
pub(crate) struct StoredItems {
    pub(crate) stored: StoredListings,
    /// The paths whose inline content may be shown.
    pub(crate) readable: PathFilter,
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
        let (mut resolved, mut readable) = (String::new(), self.readable.scan());
        for position in positions {
            let (path, entry, namespace) = match self.stored.view(position)? {
                ListingView::Object { path, entry, namespace } => (path, entry, namespace),
                ListingView::CommonPrefix(prefix) => {
                    visit(&ListItemView::CommonPrefix(&prefix));
                    continue;
                }
            };
            resolved.clear();
            if entry.address.starts_with(inline::PREFIX) && !readable.test(path.as_bytes()).is_member {
                resolved.push_str(inline::WITHHELD);
            } else {
                resolved.extend(entry.address_type.resolve(namespace, entry.address));
            }
            let mut object = ObjectView {
                path,
                physical_address: &resolved,
                size: entry.size,
                checksum: entry.checksum,
                content_type: entry.content_type,
                metadata: BTreeMap::new(),
                mtime: entry.mtime,
                generation: if self.omits_generations { 0 } else { entry.to_entry().generation() },
            };
            if !entry.metadata.is_empty() {
                object.metadata.extend(entry.metadata.iter());
            }
            visit(&ListItemView::Object(object));
        }
        Ok(())
    }
}
