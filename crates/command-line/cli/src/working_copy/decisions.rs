//! What a user says about the files that both the folder and the branch have changed.

use std::collections::BTreeSet;

use braid_client::{Client, ConflictChoice, MergeSide};
use braid_types::{Code, PathPrefix, RepositoryName, RowKeys, TABLES_KEY};

use crate::console::Console;
use crate::failure::Failure;
use crate::working_copy::plan::Plan;
use crate::working_copy::remote::Targets;

/// The options of a pull. All patterns are of whole paths in the repository. The folder is the destination, and the branch is the source.
#[derive(Debug, Clone, Default)]
pub(crate) struct Decisions {
    pub(crate) keys: RowKeys,
    /// Whether the repository's keys apply; `None` leaves that to the repository.
    pub(crate) combines: Option<bool>,
    /// Choices of whole files.
    pub(crate) file_choices: Vec<ConflictChoice>,
    /// Choices within the files whose rows are merged.
    pub(crate) row_choices: Vec<ConflictChoice>,
}

/// The keys that a repository names.
#[derive(Debug, Default)]
pub(super) struct NamedKeys {
    pub(super) keys: RowKeys,
    /// Whether the user or the repository asks for them to be used.
    pub(super) are_asked_for: bool,
}

impl Decisions {
    /// Gives each overlap that a choice names to that side, and notes the choices that name none. Returns the paths with their sides.
    pub(super) fn take_whole_files(
        &self,
        plan: &mut Plan,
        targets: &Targets,
        prefix: &PathPrefix,
        console: &mut Console,
    ) -> Vec<(String, MergeSide)> {
        let (mut used, mut taken) = (BTreeSet::new(), Vec::new());
        for path in std::mem::take(&mut plan.overlaps) {
            let (whole, mut side) = (format!("{prefix}{path}"), None);
            for choice in self.file_choices.iter().filter(|choice| choice.pattern.matches(&whole)) {
                used.insert(choice.pattern.as_str());
                side = Some(choice.side);
            }
            let Some(side) = side else {
                plan.overlaps.insert(path);
                continue;
            };
            plan.withdraw(&path);
            taken.push((path.clone(), side));
            match (side, targets.get(&path)) {
                (MergeSide::Destination, _) => drop(plan.kept.insert(path)),
                (MergeSide::Source, Some(Some(version))) => drop(plan.fetch.insert(path, version.clone())),
                (MergeSide::Source, _) => drop(plan.delete.insert(path)),
            }
        }
        for choice in self.file_choices.iter().filter(|choice| !used.contains(choice.pattern.as_str())) {
            console.note(format_args!("no conflict matches '{}' of --take", choice.pattern));
        }
        taken
    }

    /// A user who may not read the repository's options has no default.
    pub(super) async fn load_repository_keys(
        &self,
        client: &Client,
        repository: &RepositoryName,
    ) -> Result<NamedKeys, Failure> {
        let metadata = match client.get_repository_metadata(repository).await {
            Err(error) if error.code() == Code::PermissionDenied && self.combines.is_none() => {
                return Ok(NamedKeys::default());
            }
            metadata => metadata?,
        };
        let is_default = metadata.get(TABLES_KEY).is_some_and(|value| value == "combine");
        let keys = RowKeys::from_metadata(&metadata)?;
        Ok(NamedKeys { keys, are_asked_for: self.combines.unwrap_or(is_default) })
    }
}

impl Plan {
    /// Makes a conflict of each `taken` file that the preference has since given to the other side, because a file and a folder clash.
    pub(super) fn refuse_overruled(&mut self, taken: Vec<(String, MergeSide)>) {
        for (path, side) in taken {
            let is_overruled = match side {
                MergeSide::Destination => self.delete.remove(&path),
                MergeSide::Source => self.kept.remove(&path),
            };
            if is_overruled {
                self.conflicts.insert(path.clone());
                self.overruled.insert(path);
            }
        }
    }

    /// Takes back whatever was decided about a path.
    pub(super) fn withdraw(&mut self, path: &str) {
        self.fetch.remove(path);
        self.doubts.remove(path);
        for paths in [&mut self.delete, &mut self.kept, &mut self.conflicts] {
            paths.remove(path);
        }
    }
}
