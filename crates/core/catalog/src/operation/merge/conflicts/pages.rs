//! Conflicts for a reader that may pause. They are found a page at a time, so that it holds no working memory in between.

use std::collections::VecDeque;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_resources::shares::Tenant;
use braid_tree::{Conflict, Conflicts, Pool, RangeStore};
use braid_types::Result;
use bytes::Bytes;
use tokio::task::JoinSet;
use tracing::Instrument;

use crate::context::merge_memory::MergeMemory;
use crate::ports::table_merge::Trees;

/// Size at which a page ends.
const PAGE_BYTES: usize = 3 << 20;

pub(super) struct ConflictPages {
    ranges: Arc<dyn RangeStore>,
    pool: Pool,
    trees: Trees,
    /// The size of the records that all pages read.
    read_bytes: u64,
    page: VecDeque<Conflict>,
    /// The last path of the last page.
    after: Option<Bytes>,
    has_more: bool,
    tenant: Tenant,
}

impl ConflictPages {
    pub(super) fn new(ranges: Arc<dyn RangeStore>, pool: &Pool, trees: Trees, read_bytes: u64) -> Self {
        Self {
            ranges,
            pool: pool.clone(),
            trees,
            read_bytes,
            page: VecDeque::new(),
            after: None,
            has_more: true,
            tenant: Tenant::current(),
        }
    }

    pub(super) async fn next(&mut self, memory: &Arc<MergeMemory>) -> Result<Option<Conflict>> {
        if self.page.is_empty() && self.has_more {
            self.tenant.scope(self.turn_page(memory)).await?;
        }
        Ok(self.page.pop_front())
    }

    #[boxed]
    async fn turn_page(&mut self, memory: &Arc<MergeMemory>) -> Result<()> {
        let Trees { base, destination, source } = self.trees;
        let mut conflicts = Conflicts::new(Arc::clone(&self.ranges), &self.pool, base, destination, source);
        if let Some(after) = &self.after {
            conflicts = conflicts.after(after);
        }
        // A task of its own finishes the page even if the reader stops polling.
        let mut task = JoinSet::new();
        task.spawn(
            self.tenant.scope(read_page(conflicts, Arc::clone(memory), self.read_bytes)).in_current_span(),
        );
        self.page = task.join_all().await.remove(0)?;
        let bytes = self.page.iter().map(Conflict::memory_bytes).sum();
        // Later pages take the place of the first.
        if self.after.is_none() {
            memory.keep(1, bytes)?;
        }
        self.after = self.page.back().map(|last| last.key.clone());
        self.has_more = bytes >= PAGE_BYTES;
        Ok(())
    }
}

async fn read_page(
    mut conflicts: Conflicts,
    memory: Arc<MergeMemory>,
    read_bytes: u64,
) -> Result<VecDeque<Conflict>> {
    memory.admit(0, read_bytes).await?;
    let mut page = VecDeque::new();
    let mut bytes = 0;
    while bytes < PAGE_BYTES
        && let Some(conflict) = conflicts.next().await.inspect_err(|_| memory.release())?
    {
        bytes += conflict.memory_bytes();
        page.push_back(conflict);
    }
    memory.release();
    Ok(page)
}
