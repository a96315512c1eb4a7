//! What operations do for checks: reading a repository's settings, and storing runs.

mod ref_gate;
pub(crate) mod settings;

use std::sync::Arc;
use std::time::Duration;

use braid_types::{Error, Result, Time};

use crate::context::{Context, Settings};
use crate::jobs::lease::{JobRow, taken_over};
use crate::ports::checker::{CheckSettings, Checked, Rows, run_rows, write_rows};
use crate::record::RepositoryRecord;
use crate::record::check::CheckedRepository;
use crate::record::lease::Holder;
use crate::record::setting::{self, Setting};
use crate::transaction::attempt::{finish, repeatable, retry};
use crate::transaction::load::{load_row, reload_repository};
use crate::view::Reads;

pub(crate) use self::ref_gate::RefGate;

/// Returns the checks of a repository that was read from `reads`. That takes no read if it has none, or they are cached.
pub async fn load_checks(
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

pub async fn store_rows(context: &Context, repository: &RepositoryRecord, rows: &Rows) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin().await?;
        reload_repository(&txn, repository).await?;
        write_rows(&mut *txn, rows);
        repeatable(finish(txn, repository.name.as_str()).await)
    })
    .await
}

/// Time for which a run holds the lease after it last renewed it.
pub const LEASE: Duration = Duration::from_secs(9);

impl JobRow for CheckedRepository {
    fn lifetime(_: &[u8], _: &Settings) -> Duration {
        LEASE
    }

    fn fence(&self) -> u64 {
        self.holder
    }

    fn begin_run(&mut self, _: Holder, unique: u64) {
        self.holder = unique;
    }

    fn leased_until(&self) -> Time {
        Time::from_seconds(self.leased_until)
    }

    fn set_leased_until(&mut self, until: Time, _: Time) {
        self.leased_until = until.seconds;
    }

    fn lost(_: &[u8]) -> Error {
        taken_over("run of hooks")
    }
}
