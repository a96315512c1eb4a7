//! Work that a caller of a list or a diff can do without, as its headers say.

use braid_catalog::{Changed, Listing, PageRequest};
use braid_types::{Error, PathPrefix};
use braid_wire::{self as wire, proto};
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

    pub(crate) fn list_item(self, listing: Listing) -> Result<wire::ListItem, Error> {
        match listing {
            Listing::Object(found) => Ok(wire::ListItem::Object(self.object(found))),
            Listing::CommonPrefix(prefix) => PathPrefix::new(prefix).map(wire::ListItem::CommonPrefix),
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
