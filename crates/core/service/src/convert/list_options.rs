//! Work that a caller of a list or a diff can do without.

use std::sync::Arc;

use braid_catalog::{Changed, DiffRequest, PageRequest, StoredListings};
use braid_policy::PathFilter;
use braid_types::RepositoryName;
use braid_types::erasure::ErasedData;
use braid_wire as wire;

use crate::convert;
use crate::convert::stored_items::StoredItems;
use crate::permissions::Sight;
use crate::service::caller::{Caller, MessageSize};

/// The options of one call.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ListOptions {
    omits_generations: bool,
    pages_by_name: bool,
    pub(crate) message_size: MessageSize,
}

impl ListOptions {
    pub(crate) fn of(caller: &Caller) -> Self {
        let Caller { omits_generations, pages_by_name, .. } = *caller;
        Self { omits_generations, pages_by_name, message_size: caller.message_size() }
    }

    pub(crate) fn page_request(self, size: Option<u32>, token: Option<String>) -> PageRequest {
        PageRequest { unpinned: self.pages_by_name, ..convert::page_request(size, token) }
    }

    pub(crate) fn diff_request(self, asked: wire::ListDiff) -> (RepositoryName, DiffRequest, PageRequest) {
        let query = convert::diff_query(asked.prefix, asked.delimiter, asked.after);
        let diff = DiffRequest { left: asked.left, right: asked.right, mode: asked.mode, query };
        (asked.repository, diff, self.page_request(asked.page_size, asked.page_token))
    }

    pub(crate) fn list_items(
        self,
        stored: StoredListings,
        readable: PathFilter,
        erased: Arc<ErasedData>,
    ) -> StoredItems {
        StoredItems { stored, readable, erased, omits_generations: self.omits_generations }
    }

    pub(crate) fn diff_item(self, changed: Changed, sight: &Sight, erased: &ErasedData) -> wire::DiffItem {
        match changed {
            Changed::Path(side) => wire::DiffItem::Entry(convert::diff_entry(side, |object| {
                sight.shown(self.object(object, erased))
            })),
            Changed::CommonPrefix(changes) => wire::DiffItem::CommonPrefix(changes),
        }
    }

    fn object(self, object: braid_catalog::Object, erased: &ErasedData) -> wire::Object {
        match self.omits_generations {
            true => convert::object_without_generation(object, erased),
            false => convert::object(object, erased),
        }
    }
}
