//! Reads of the entries under a small prefix.

use braid_tree::{ListQuery, Listed, Record, list_page};
use braid_types::Result;
use bytes::Bytes;

use super::change::BranchSnapshot;
use crate::view::View;

/// The visible entries under a prefix.
#[derive(Debug)]
pub(crate) enum Contents {
    /// All entries.
    Few(Vec<Record>),
    /// Only the first entries.
    Many(Vec<Record>),
}

impl Contents {
    /// Returns the entries that were read.
    pub(crate) fn entries(&self) -> &[Record] {
        match self {
            Self::Few(entries) | Self::Many(entries) => entries,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.entries().is_empty()
    }
}

impl BranchSnapshot<'_> {
    /// Reads the branch's entries under `prefix`.
    pub(crate) async fn contents(&self, prefix: &[u8]) -> Result<Contents> {
        self.contents_of(&self.view, prefix).await
    }

    /// Reads a view's entries under `prefix`.
    pub(crate) async fn contents_of(&self, view: &View, prefix: &[u8]) -> Result<Contents> {
        let mut cursor = view.cursor_under(&self.snapshot, prefix);
        let prefix = Bytes::copy_from_slice(prefix);
        let query =
            ListQuery { prefix, limit: self.context.settings.small_directory.max(1), ..ListQuery::default() };
        let page = list_page(&mut *cursor, &query).await?;
        let is_all = page.next_after.is_none();
        let record = |listed| match listed {
            Listed::Record(record) => record,
            Listed::CommonPrefix(_) => unreachable!("no delimiter was given"),
        };
        let entries = page.items.into_vec().into_iter().map(record).collect();
        Ok(if is_all { Contents::Few(entries) } else { Contents::Many(entries) })
    }
}
