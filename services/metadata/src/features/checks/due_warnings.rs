//! Warnings of a merge about the hooks that follow it, such as an export. They run in the background, where nobody sees them fail.

use braid_checks::{Action, Hook};
use braid_types::{Code, Result};

use super::identity::ScriptFile;
use super::run::Run;
use crate::permissions::Sight;
use crate::service::caller::Warnings;

impl Run<'_> {
    /// Warns of each hook that lacks a secret, or that can read only a part of the branch. A lookup that fails gives no warning.
    pub(super) async fn warn_of_due_action(&self, file: ScriptFile, action: &Action, warnings: &Warnings) {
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
                    && !Sight::new(&self.principal.rights, repository, &[branch], "").is_all() =>
                {
                    warnings.add(&format!(
                        "{hook} runs after this merge with your permissions, which do not cover all of '{branch}', so an export can \
                         fail: `braid check list {repository}` shows its result"
                    ));
                }
                _ => {}
            }
        }
    }

    async fn try_variables(&self, files: &[ScriptFile], hook: &Hook) -> Result<()> {
        let names = hook.variables();
        if names.is_empty() {
            return Ok(());
        }
        self.variables(&self.clearance(Some(files)).await?, &names).await.map(drop)
    }
}
