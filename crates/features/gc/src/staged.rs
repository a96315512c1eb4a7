//! Reading the staged entries of a repository, however long that takes.
//!
//! An entry can move between layers and trees, so all roots must be those of one snapshot. But sealed layers never change, and what
//! was read of them in earlier snapshots holds for that one too. When a snapshot expires, the scan therefore reads new roots, and goes on with
//! what it lacks of them. If the open layers alone were too much for a snapshot, it seals them.

use std::collections::HashMap;

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{Context, list_sealed_tokens, load_all_branches, seal_branch, staged};
use braid_gc::Progress;
use braid_kv::{KeyRange, KvError, KvRead, ScanOptions};
use braid_tree::Record;
use braid_types::{Code, Error, Result, StagingToken};

use crate::roots::Roots;

const PAGE_ROWS: usize = 1_000;
/// A scan that needs more snapshots, which last a day together, or more seals cannot keep up with the writers.
const MAX_SNAPSHOTS: u32 = 144;
const MAX_SEALS: u32 = 4;

struct StagedLayer {
    token: StagingToken,
    is_sealed: bool,
    unread: KeyRange,
}

/// A scan of all staged entries of some roots. It may replace them with later ones, so use their trees only afterwards.
pub(super) struct StagedScan<'a> {
    context: &'a Context,
    repository: &'a RepositoryRecord,
    progress: &'a dyn Progress,
    roots: &'a mut Roots,
    /// The layers that are left in this snapshot. The next one is last, and the sealed ones come before the open ones.
    layers: Vec<StagedLayer>,
    /// The rest of each sealed layer that was begun.
    unread: HashMap<StagingToken, Option<KeyRange>>,
    snapshots: u32,
    seals: u32,
    has_read_open_layer: bool,
}

impl<'a> StagedScan<'a> {
    pub(super) fn new(
        context: &'a Context,
        repository: &'a RepositoryRecord,
        progress: &'a dyn Progress,
        roots: &'a mut Roots,
    ) -> Self {
        let unread = HashMap::new();
        let layers = unread_layers(roots, &unread);
        Self {
            context,
            repository,
            progress,
            roots,
            layers,
            unread,
            snapshots: 1,
            seals: 0,
            has_read_open_layer: false,
        }
    }

    /// Calls `visit` with the address of each entry, at least once.
    pub(super) async fn visit(mut self, visit: &mut (dyn FnMut(&str) + Send)) -> Result<()> {
        while self.visit_page(visit).await? {}
        Ok(())
    }

    /// Calls `visit` with the address of each entry in the next page of staged rows. Returns `false` once all layers are read.
    pub(super) async fn visit_page(&mut self, visit: &mut (dyn FnMut(&str) + Send)) -> Result<bool> {
        self.visit_page_with_sizes(&mut |address: &str, _: u64| visit(address)).await
    }

    /// Like [`visit_page`](Self::visit_page), and also passes the size of each entry.
    #[boxed]
    pub(super) async fn visit_page_with_sizes(
        &mut self,
        visit: &mut (dyn FnMut(&str, u64) + Send),
    ) -> Result<bool> {
        let Some(layer) = self.layers.pop() else { return Ok(false) };
        let page_rows = PAGE_ROWS.min(self.context.settings.gc_buffer_rows);
        let page =
            match KvRead::scan(&*self.roots.snapshot, &layer.unread, ScanOptions::first(page_rows)).await {
                Err(KvError::SnapshotExpired { .. }) => return self.renew().await.map(|()| true),
                page => page?,
            };
        let rest = page.get(page_rows - 1).map(|(last, _)| layer.unread.after(last));
        for (key, row) in page {
            if let Some(value) = staged::decode(&row)? {
                let record = Record { key, value };
                let entry = record.entry_view()?;
                visit(entry.address, entry.size);
            }
        }
        self.has_read_open_layer = !layer.is_sealed;
        if layer.is_sealed {
            self.unread.insert(layer.token, rest.clone());
        }
        self.layers.extend(rest.map(|unread| StagedLayer { unread, ..layer }));
        self.progress.step(0).await.map(|()| true)
    }

    #[boxed]
    async fn renew(&mut self) -> Result<()> {
        self.snapshots += 1;
        self.seals += u32::from(self.has_read_open_layer);
        if self.snapshots > MAX_SNAPSHOTS || self.seals > MAX_SEALS {
            let name = self.repository.name.as_str();
            let message = format!(
                "changes are staged in repository '{name}' faster than garbage collection can read them: commit them, or run it at a quieter time"
            );
            return Err(Error::new(Code::Busy, name, message));
        }
        if std::mem::take(&mut self.has_read_open_layer) {
            self.seal_branches().await?;
        }
        self.roots.renew(self.context, self.repository).await?;
        self.layers = unread_layers(self.roots, &self.unread);
        Ok(())
    }

    async fn seal_branches(&self) -> Result<()> {
        let branches = load_all_branches(&self.context.snapshot().await?, &self.repository.id).await?;
        for (name, branch) in branches {
            // A seal must not take the room for layers that writers need.
            if branch.sealed.len() < braid_types::limits::LAYERS / 2 {
                match seal_branch(self.context, self.repository, &name).await {
                    Err(error) if error.code() == Code::BranchNotFound => {}
                    sealed => sealed?,
                }
            }
            self.progress.step(0).await?;
        }
        Ok(())
    }
}

fn unread_layers(roots: &Roots, unread: &HashMap<StagingToken, Option<KeyRange>>) -> Vec<StagedLayer> {
    let branches = || roots.branches.iter().map(|(_, branch)| branch);
    let open = branches().map(|branch| branch.open.token);
    let open = open.map(|token| StagedLayer { token, is_sealed: false, unread: staged::range(&token) });
    let sealed = branches().flat_map(|branch| list_sealed_tokens(&branch.sealed)).filter_map(|token| {
        let unread = unread.get(&token).cloned().unwrap_or_else(|| Some(staged::range(&token)))?;
        Some(StagedLayer { token, is_sealed: true, unread })
    });
    open.chain(sealed).collect()
}
