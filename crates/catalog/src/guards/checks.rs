//! What operations do for checks: reading a repository's settings, and storing runs.

mod ref_gate;
pub(crate) mod settings;

use std::sync::Arc;

use braid_types::Result;

pub(crate) use self::ref_gate::RefGate;
use crate::context::Context;
use crate::ports::checker::{CheckSettings, Checked, Rows, run_rows, write_rows};
use crate::record::RepositoryRecord;
use crate::record::setting::{self, Setting};
use crate::transaction::attempt::{finish, repeatable, retry};
use crate::transaction::load::{load_row, reload_repository};
use crate::view::Reads;

/// Returns the checks of a repository that was read from `reads`. That takes no read if it has none, or they are cached.
pub(crate) async fn load_checks(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
) -> Result<Option<Arc<CheckSettings>>> {
    let version = (repository.id, repository.checks.revision);
    if repository.checks.revision == 0 {
        return Ok(None);
    }
    if let Some(settings) = context.check_settings.get(&version) {
        return Ok(Some(settings));
    }
    let required = load_row(reads, &setting::key(&repository.id, Setting::Checks)).await?.unwrap_or_default();
    let settings = Arc::new(CheckSettings { hooks: repository.checks.hooks, required });
    context.check_settings.insert(version, Arc::clone(&settings));
    Ok(Some(settings))
}

/// Stores the runs of a change that is not made with them.
pub(crate) async fn store_runs(context: &Context, checked: &[Checked]) -> Result<()> {
    for Checked { change, verdict } in checked {
        let Some(run) = &verdict.run else { continue };
        store_rows(context, &change.repository, &run_rows(&change.repository.id, run.clone())).await?;
    }
    Ok(())
}

pub(crate) async fn store_rows(context: &Context, repository: &RepositoryRecord, rows: &Rows) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin().await?;
        reload_repository(&txn, repository).await?;
        write_rows(&mut *txn, rows);
        repeatable(finish(txn, repository.name.as_str()).await)
    })
    .await
}
