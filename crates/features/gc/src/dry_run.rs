//! A mark that expires nothing and whose ledger is never stored, so that no collection learns of it.

use std::sync::Arc;

use braid_catalog::extend::Context;
use braid_catalog::{FileUsage, Folder, RepositoryRecord, RetentionRules, guard_namespace};
use braid_files::is_damage;
use braid_gc::{Ledger, Manifest, Progress};
use braid_types::Result;
use tokio::runtime::Handle;

use crate::GcStore;
use crate::mark::Marker;
use crate::roots::{PlannedRules, Roots};
use crate::sweep::BATCH;

/// The state of a plan or a measurement. The files that it writes are deleted also if it is dropped midway.
pub(super) struct DryRun<'a> {
    pub(super) context: &'a Context,
    pub(super) repository: &'a RepositoryRecord,
    pub(super) marker: Marker<'a>,
    pub(super) ledger: Ledger,
    files: ScratchFiles,
}

impl<'a> DryRun<'a> {
    pub(super) async fn open(
        context: &'a Context,
        repository: &'a RepositoryRecord,
        store: &'a dyn GcStore,
        progress: &'a dyn Progress,
    ) -> Result<Self> {
        let (marker, ledger) = Marker::open(context, repository, store, progress).await?;
        let ledger = ledger.for_plan(marker.now);
        let files = ScratchFiles {
            context: context.clone(),
            namespace: Arc::clone(&repository.storage_namespace),
            stem: Some(ledger.stem().to_owned()),
        };
        Ok(Self { context, repository, marker, ledger, files })
    }

    /// Marks as a collection with these rules would.
    pub(super) async fn mark(&mut self, retention: Option<RetentionRules>, full: bool) -> Result<Roots> {
        let mut roots = Roots::read(self.context, self.repository).await?;
        let rules = PlannedRules { retention, now: self.marker.now };
        roots.apply_rules(self.context, self.repository, rules).await?;
        Box::pin(self.marker.mark(&mut self.ledger, &mut roots, full)).await?;
        Ok(roots)
    }

    /// Empties the ledger if the work has failed for a file of it, which a collection may have replaced. Returns whether it did.
    pub(super) fn reset_if_damaged<T>(&mut self, outcome: &Result<T>) -> bool {
        let is_damaged = outcome.as_ref().is_err_and(is_damage);
        if is_damaged {
            self.ledger.manifest = Manifest::default();
        }
        is_damaged
    }

    /// Deletes the files that it has written.
    pub(super) async fn close(mut self) -> Result<()> {
        if let Some(stem) = &self.files.stem {
            delete_scratch_files(self.context, &self.files.namespace, stem).await?;
        }
        self.files.stem = None;
        Ok(())
    }
}

struct ScratchFiles {
    context: Context,
    namespace: Arc<str>,
    /// The beginning of their names; `None` once they are deleted.
    stem: Option<String>,
}

impl Drop for ScratchFiles {
    fn drop(&mut self) {
        let (Some(stem), Ok(runtime)) = (self.stem.take(), Handle::try_current()) else { return };
        let (context, namespace) = (self.context.clone(), Arc::clone(&self.namespace));
        runtime.spawn(async move {
            if let Err(error) = delete_scratch_files(&context, &namespace, &stem).await {
                tracing::warn!(%namespace, %error, "the files of an interrupted plan are left to a collection");
            }
        });
    }
}

async fn delete_scratch_files(context: &Context, namespace: &str, stem: &str) -> Result<()> {
    let mut written = context.parts.storage.files(namespace, Folder::Gc)?.list().await?;
    written.retain(|name| name.starts_with(stem));
    let guard = guard_namespace(context, namespace);
    for names in written.chunks(BATCH) {
        guard.permit(FileUsage::Scratch).await?.delete_files(Folder::Gc, names).await?;
    }
    Ok(())
}
