//! The trees from which packs expand their prefix rows.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_packs::{TreeReader, Trees};
use braid_tree::{Cursor, RangeStore, TreeCursor, Wanted};
use braid_types::{Entry, MetarangeId, Result};
use bytes::Bytes;

use crate::context::Context;
use crate::record::RepositoryRecord;

/// Lets packs read the trees in a range store, to expand their prefix rows.
pub struct WitnessTrees(pub Arc<dyn RangeStore>);

struct Reader(TreeCursor);

/// Opens a repository's trees for its packs to read.
pub async fn load_witness_trees(context: &Context, repository: &RepositoryRecord) -> Result<WitnessTrees> {
    context.ranges(repository).await.map(WitnessTrees)
}

impl Trees for WitnessTrees {
    fn open(&self, tree: MetarangeId, end: Option<Bytes>) -> Box<dyn TreeReader> {
        let mut cursor = TreeCursor::new(Arc::clone(&self.0), Some(tree));
        cursor.expect(Wanted { end, ..Wanted::default() });
        Box::new(Reader(cursor))
    }
}

#[boxed]
impl TreeReader for Reader {
    async fn seek(&mut self, path: &[u8]) -> Result<()> {
        Ok(self.0.seek(path).await?)
    }

    async fn next(&mut self) -> Result<Option<(Bytes, Entry)>> {
        let Some(record) = self.0.next().await? else { return Ok(None) };
        let entry = record.entry()?;
        Ok(Some((record.key, entry)))
    }
}
