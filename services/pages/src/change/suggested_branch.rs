//! The branch that a question suggests for a new commit, and the head that it shows.

use braid_metadata::Service;
use braid_policy::Action;
use braid_types::{BranchName, Code, CommitId, Result};
use braid_wire::{GetBranch, GetRepository};

use crate::format::short;
use crate::link::Link;
use crate::visit::{Visit, unless, when_allowed};

pub(crate) struct SuggestedBranch {
    pub(crate) name: BranchName,
    /// `None` if the branch is missing, or the user may not read it.
    head: Option<CommitId>,
}

impl SuggestedBranch {
    /// Returns the branch that the address names, or else the default branch.
    pub(crate) async fn of(visit: &Visit) -> Result<Self> {
        let repository = visit.repository().clone();
        let name = match visit.query.optional::<BranchName>("branch")? {
            Some(name) => name,
            None => {
                let asked = GetRepository { repository: repository.clone() };
                visit.call(Service::get_repository, asked).await?.default_branch
            }
        };
        let asked = GetBranch { repository, branch: name.clone() };
        let may_read = visit.may_on_ref(Action::ReadBranch, name.as_str());
        let found = when_allowed(may_read, || visit.call(Service::get_branch, asked)).await;
        let head = unless(Code::BranchNotFound, found)?.flatten().map(|found| found.commit_id);
        Ok(Self { name, head })
    }

    /// Returns a sentence about its head, with a blank before it.
    pub(crate) fn state(&self) -> String {
        self.head
            .map(|head| format!(" The branch {} is at {} now.", self.name, short(&head)))
            .unwrap_or_default()
    }

    /// Adds what was shown to the address that takes the answer.
    pub(crate) fn shown_in(&self, action: &Link) -> Link {
        action
            .with("branch", &self.name)
            .with("onto", self.head.map(|head| head.to_hex()).unwrap_or_default())
    }
}

/// Returns the branch of the answer, and the head that it must have. The question has shown only that of the suggested branch.
pub(crate) fn answered_branch(visit: &Visit) -> Result<(BranchName, Option<CommitId>)> {
    let branch: BranchName = visit.form.parsed("answer")?;
    let head = visit.query.optional("onto")?.filter(|_| branch.as_str() == visit.query.get("branch"));
    Ok((branch, head))
}
