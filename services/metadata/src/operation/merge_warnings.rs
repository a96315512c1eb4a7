//! The warnings of a merge, a revert or a cherry-pick: files that hide directories, and files that stay in a moved directory.

use braid_catalog::{Context, HIDES_DIRECTORIES_KEY, LEFT_BEHIND_KEY, LeftBehind};
use braid_policy::Action;
use braid_types::{BranchName, CommitId, Error, RepositoryName};
use braid_wire::CommitInfo;

use crate::service::Service;
use crate::service::caller::Caller;

/// Number of directories that get a warning of their own.
const NAMED: usize = 5;

impl Service {
    /// Like [`made`](Self::made), for a commit that merged trees on `branch`.
    pub(super) async fn merged(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        branch: &BranchName,
        id: CommitId,
    ) -> Result<CommitInfo, Error> {
        let commit = self.made(repository, id).await?;
        self.warn_of_merge(caller, repository, branch, &commit).await;
        Ok(commit)
    }

    pub(crate) async fn warn_of_merge(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        branch: &BranchName,
        commit: &CommitInfo,
    ) {
        let [hides, leaves] =
            [HIDES_DIRECTORIES_KEY, LEFT_BEHIND_KEY].map(|key| commit.commit.metadata.contains_key(key));
        if !hides && !leaves {
            return;
        }
        let visible =
            caller.principal.rights.paths(Action::ListObjects, repository.as_str(), branch.as_str(), "");
        let catalog: &Context = &self.catalog.showing(visible);
        // The commit is made, so a failure only costs the names.
        if hides {
            let names =
                catalog.hidden_directories(repository, commit.id, NAMED + 1).await.unwrap_or_default();
            warn_of_hidden_directories(caller, branch, &names);
        }
        if leaves {
            let files = catalog.left_behind(repository, commit.id).await.unwrap_or_default();
            warn_of_files_left_behind(caller, branch, &files);
        }
    }
}

fn warn_of_hidden_directories(caller: &Caller, branch: &BranchName, names: &[String]) {
    let warn = |what: &str| {
        caller.warnings.add(&format!(
            "with this change, {what} on '{branch}' from Hadoop, fsspec and mounts: rename or delete one of the two"
        ));
    };
    for name in names.iter().take(NAMED) {
        warn(&format!("the file '{name}' hides the directory of its name"));
    }
    if names.is_empty() {
        warn("a file hides the directory of its name");
    } else if names.len() > NAMED {
        warn("further files hide the directories of their names");
    }
}

fn warn_of_files_left_behind(caller: &Caller, branch: &BranchName, files: &[LeftBehind]) {
    let warn = |what: &str| {
        caller.warnings.add(&format!("{what}: move them on '{branch}' if they belong with the others"));
    };
    for LeftBehind { path, directory, moved_to } in files.iter().take(NAMED) {
        let moved_to = if moved_to.is_empty() { "/" } else { moved_to };
        warn(&format!(
            "one side moved '{directory}' to '{moved_to}', and the other side's new files, such as '{path}', stay in '{directory}'"
        ));
    }
    if files.is_empty() {
        warn("one side moved a directory, and the other side's new files stay in the old one");
    } else if files.len() > NAMED {
        warn("new files stay in further directories that were moved");
    }
}
