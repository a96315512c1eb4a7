//! Warnings of a merge about the hooks that follow it, such as an export. They run in the background, where nobody sees them fail.

use braid_catalog::PageRequest;
use braid_catalog::extend::CheckRun;
use braid_checks::{Action, Hook};
use braid_service::Warnings;
use braid_service::extend::PathVisibility;
use braid_types::{Code, Result};

use super::identity::ScriptFile;
use super::run::RunningChecks;
use crate::checks::stored_runs::{RunFilter, scan_check_runs};

/// Number of runs among which a hook's last one is looked for.
const EARLIER_RUNS: usize = 10;

impl RunningChecks<'_> {
    /// Warns of each hook that lacks a secret, can read only a part of the branch, or has failed last time. A lookup that fails gives
    /// no warning.
    pub(super) async fn warn_of_due_action(
        &self,
        file: ScriptFile,
        action: &Action,
        earlier: &[CheckRun],
        warnings: &Warnings,
    ) {
        let repository = &self.change.repository.name;
        let branch = &self.change.name;
        let files = [file];
        for step in action.hooks.iter().filter(|step| step.runs(false)) {
            let hook = format!("hook '{}' of action '{}'", step.id, action.name);
            match self.try_variables(&files, &step.hook).await {
                Err(refusal) if refusal.code() == Code::PermissionDenied => {
                    warnings
                        .add(&format!("{hook} will fail after this merge, so it exports nothing: {refusal}"));
                }
                _ if step.hook.is_script()
                    && !PathVisibility::new(&self.principal.rights, repository, &[branch], "").is_all() =>
                {
                    warnings.add(&format!(
                        "{hook} runs after this merge with your permissions, which do not cover all of '{branch}', so an export can \
                         fail: `braid check list {repository}` shows its result"
                    ));
                }
                _ => {
                    if let Some(run) = last_failure(earlier, &action.name, &step.id) {
                        warnings.add(&format!(
                            "{hook} failed after the previous merge, and may export nothing again: see `braid check show braid://{repository}/{run}`"
                        ));
                    }
                }
            }
        }
    }

    /// Returns the branch's latest runs, the newest first.
    pub(super) async fn earlier_runs(&self) -> Result<Vec<CheckRun>> {
        let filter = RunFilter::Branch(self.change.name.parse()?);
        let page = PageRequest { size: EARLIER_RUNS, ..PageRequest::default() };
        Ok(scan_check_runs(&self.service.catalog, &self.change.repository.name, &filter, &page).await?.items)
    }

    async fn try_variables(&self, files: &[ScriptFile], hook: &Hook) -> Result<()> {
        let names = hook.variables();
        if names.is_empty() {
            return Ok(());
        }
        self.variables(&self.clearance_of_hook(files).await?, &names).await.map(drop)
    }
}

/// Returns the id of the run in which a hook last followed a merge, if it failed there.
fn last_failure<'a>(runs: &'a [CheckRun], action: &str, hook: &str) -> Option<&'a str> {
    let result_in = |run: &'a CheckRun| {
        let result = run.results.iter().find(|result| result.action == action && result.name == hook)?;
        Some((run.id.as_str(), result.failure.is_some()))
    };
    let (run, has_failed) = runs.iter().filter(|run| run.event == "post-merge").find_map(result_in)?;
    has_failed.then_some(run)
}
