//! Merges as they are [forwarded](crate::operation::forwarding) to the owner of a busy branch.

use braid_tree::Strategy;
use braid_types::{BranchName, CommitId, RefExpression, RepositoryName, Result, Time};

use super::BranchQueues;
use crate::guards::refs::is_safe_source;
use crate::model::branch_address::BranchAddress;
use crate::model::choices::Choices;
use crate::model::commit_text::CommitText;
use crate::model::request_context::RequestContext;
use crate::model::restriction::{ChangeCheck, find_readable_paths};
use crate::operation::forwarding::message::{self, Work};
use crate::operation::forwarding::{Route, build_declined_error, run_at_owner};
use crate::operation::heads::head_update::HeadUpdate;
use crate::operation::heads::merge::{MergeRequest, get_strategy_name};
use crate::record::branch_owner::Term;
use crate::scope::{OwnedScope, Scope};

impl BranchQueues {
    /// Makes a merge in the queue of the branch's owner, or else in that of this process.
    pub(crate) async fn merge(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        merge: &MergeRequest,
        by: &RequestContext,
    ) -> Result<CommitId> {
        merge.check()?;
        let at = BranchAddress::new(repository, &merge.destination);
        let work = || needs_no_caller(scope, &at, merge).then(|| Work::Merge(Box::new(write(merge))));
        let here = |route| self.submit(scope, &at, Box::new(merge.clone()), by, route);
        run_at_owner(&self.context, &at, by, work, here).await
    }

    /// Makes a merge for another process.
    pub(crate) async fn merge_forwarded(
        &self,
        at: &BranchAddress,
        merge: message::Merge,
        by: &RequestContext,
        term: Term,
    ) -> Result<CommitId> {
        let merge = read(merge, &at.branch)?;
        merge.check()?;
        // The sender has judged the permissions, and only it can run checks for its caller.
        self.submit(&OwnedScope::system(), at, Box::new(merge), by, Route::Forwarded(term)).await
    }
}

/// Returns whether a merge expects nothing, has no choices, and is by a caller whom no guard limits there. Any other takes a turn.
fn needs_no_caller(scope: &dyn Scope, at: &BranchAddress, merge: &MergeRequest) -> bool {
    let is_unlimited = scope.guard().is_none_or(|guard| {
        ChangeCheck::new(Some(guard), &at.repository, &at.branch).is_none()
            && is_safe_source(guard, &at.repository, &merge.source, &at.branch)
            // The owner may merge rows, which the caller must be allowed to read.
            && find_readable_paths(Some(guard), &at.repository, [at.branch.as_str(), merge.source.base()]).is_all()
    });
    is_unlimited && scope.expected().is_empty() && merge.choices == Choices::default()
}

fn write(merge: &MergeRequest) -> message::Merge {
    let MergeRequest { source, destination: _, strategy, choices: _, text, squash, allow_empty } = merge;
    let CommitText { committer, message, metadata, time } = text.clone();
    message::Merge {
        source: source.text().to_owned(),
        strategy: get_strategy_name(*strategy).to_owned(),
        committer,
        message,
        metadata,
        seconds: time.map(|time| time.seconds),
        squash: *squash,
        allow_empty: *allow_empty,
    }
}

fn read(merge: message::Merge, destination: &BranchName) -> Result<MergeRequest> {
    let message::Merge { source, strategy, committer, message, metadata, seconds, squash, allow_empty } =
        merge;
    let known = [Strategy::Refuse, Strategy::SourceWins, Strategy::DestWins]
        .into_iter()
        .find(|known| get_strategy_name(*known) == strategy);
    Ok(MergeRequest {
        source: RefExpression::parse(&source)?,
        destination: destination.clone(),
        strategy: known.ok_or_else(build_declined_error)?,
        choices: Choices::default(),
        text: CommitText { committer, message, metadata, time: seconds.map(Time::from_seconds) },
        squash,
        allow_empty,
    })
}

#[cfg(test)]
mod tests {
    use braid_policy::Action;
    use braid_tree::Side;
    use braid_types::PathPattern;

    use super::*;
    use crate::model::choices::RowChoice;
    use crate::testing::denial::deny;
    use crate::testing::lake::{Lake, repo};

    #[tokio::test]
    async fn the_owner_merges_no_rows_that_the_caller_may_not_read_or_has_decided() {
        let plain = Lake::new().await.merge_request("side", "main", Strategy::Refuse);
        let at = BranchAddress::new(&repo(), &plain.destination);
        assert!(needs_no_caller(&deny(Action::ListObjects, "a.csv"), &at, &plain));
        assert!(!needs_no_caller(&deny(Action::ReadObject, "a.csv"), &at, &plain));
        let pattern = PathPattern::new("a.csv").unwrap();
        let choice = RowChoice { pattern, key: Vec::new(), column: None, side: Side::Source };
        let decided = MergeRequest { choices: Choices::default().with_rows(vec![choice]), ..plain };
        assert!(!needs_no_caller(&OwnedScope::system(), &at, &decided));
    }
}
