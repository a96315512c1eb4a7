//! Work that a caller of a list or a diff can do without, as its headers say.

use std::collections::BTreeMap;

use braid_catalog::{Changed, ListingView, PageRequest};
use braid_types::Error;
use braid_wire::{self as wire, EncodedListItem, ListItemEncoder, ObjectView, proto};
use tonic::Request;

use crate::convert;

/// The options of one call.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ListOptions {
    omits_generations: bool,
    pages_by_name: bool,
}

impl ListOptions {
    pub(crate) fn of<W>(request: &Request<W>) -> Self {
        let has = |header| request.metadata().contains_key(header);
        Self { omits_generations: has(proto::OMIT_GENERATIONS), pages_by_name: has(proto::PAGE_BY_NAME) }
    }

    pub(crate) fn page_request(self, size: Option<u32>, token: Option<String>) -> PageRequest {
        PageRequest { unpinned: self.pages_by_name, ..convert::page_request(size, token) }
    }

    /// Returns a function that encodes the items of a listing.
    pub(crate) fn list_encoder(self) -> impl FnMut(ListingView<'_>) -> Result<EncodedListItem, Error> + Send {
        let (mut encoder, mut resolved) = (ListItemEncoder::default(), String::new());
        move |listing| {
            let (path, entry, namespace) = match listing {
                ListingView::Object { path, entry, namespace } => (path, entry, namespace),
                ListingView::CommonPrefix(prefix) => return Ok(EncodedListItem::common_prefix(prefix)),
            };
            resolved.clear();
            if !entry.address_type.is_whole(entry.address) {
                resolved.extend([namespace.trim_end_matches('/'), "/"]);
            }
            resolved.push_str(entry.address);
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
            object.metadata.extend(entry.metadata.iter());
            Ok(encoder.object(&object))
        }
    }

    pub(crate) fn diff_item(self, changed: Changed) -> wire::DiffItem {
        match changed {
            Changed::Path(side) => {
                wire::DiffItem::Entry(convert::diff_entry(side, |object| self.object(object)))
            }
            Changed::CommonPrefix(changes) => wire::DiffItem::CommonPrefix(changes),
        }
    }

    fn object(self, object: braid_catalog::Object) -> wire::Object {
        match self.omits_generations {
            true => wire::Object::without_generation(object.path, object.entry, &object.namespace),
            false => convert::object(object),
        }
    }
}
