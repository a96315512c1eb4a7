//! Checks of the creation or deletion of a branch or a tag. They run between two attempts, when nothing is held.

use braid_types::{CommitId, Result};
use parking_lot::Mutex;

use crate::context::Context;
use crate::guards::checks::{load_checks, store_runs};
use crate::model::request_context::RequestContext;
use crate::ports::checker::{Change, ChangeKind, Checked, write_rows};
use crate::record::RepositoryRecord;
use crate::scope::Scope;
use crate::transaction::attempt::{Attempt, lost_race, retry};
use crate::transaction::write::Write;

/// The checks of one request.
pub(crate) struct RefGate<'a> {
    context: &'a Context,
    pub scope: &'a dyn Scope,
    kind: ChangeKind,
    name: &'a str,
    source: &'a str,
    by: &'a RequestContext,
    unchecked: Mutex<Option<Box<Change>>>,
    passed: Mutex<Option<Box<Checked>>>,
}

impl<'a> RefGate<'a> {
    pub(crate) fn new(
        context: &'a Context,
        scope: &'a dyn Scope,
        kind: ChangeKind,
        [name, source]: [&'a str; 2],
        by: &'a RequestContext,
    ) -> Self {
        Self { context, scope, kind, name, source, by, unchecked: Mutex::default(), passed: Mutex::default() }
    }

    /// Makes attempts, and runs the checks that they [ask for](Self::admit).
    pub(crate) async fn retry<T, F>(&self, attempt: impl Fn() -> F) -> Result<T>
    where
        F: Future<Output = Result<Attempt<T>>>,
    {
        let made = retry(self.context, || async {
            let unchecked = self.unchecked.lock().take();
            if let Some(change) = unchecked {
                Box::pin(self.check(*change)).await?;
            }
            attempt().await
        })
        .await?;
        self.passed
            .lock()
            .iter()
            .for_each(|passed| passed.wake(self.context.choose_checker(self.scope).as_deref()));
        Ok(made)
    }

    async fn check(&self, change: Change) -> Result<()> {
        let checked = change.check(self.context.choose_checker(self.scope).as_deref()).await?;
        if let Some(refusal) = checked.refusal() {
            store_runs(self.context, &[checked]).await?;
            return Err(refusal);
        }
        *self.passed.lock() = Some(Box::new(checked));
        Ok(())
    }

    /// Returns the commit that has passed for a new ref. The ref gets that one, even if its source has moved since.
    pub(crate) fn passed_commit(&self) -> Option<CommitId> {
        self.passed.lock().as_ref()?.change.after
    }

    /// Adds the verdict on a ref's commits before and after to a transaction. If there is none yet, the attempt must end as lost.
    pub(crate) async fn admit(
        &self,
        txn: &mut Write,
        repository: &RepositoryRecord,
        commits: [Option<CommitId>; 2],
    ) -> Result<Attempt<()>> {
        let settings = load_checks(self.context, txn, repository).await?;
        let Some(settings) = settings.filter(|settings| settings.covers(self.kind, self.name)) else {
            return Ok(Attempt::Done(()));
        };
        if let Some(passed) = &*self.passed.lock()
            && let Change { repository: checked, before, after, .. } = &passed.change
            && (checked.id, checked.checks, [*before, *after]) == (repository.id, repository.checks, commits)
        {
            write_rows(&mut **txn, &passed.rows());
            return Ok(Attempt::Done(()));
        }
        let change = Change::new(self.kind, (repository, settings), self.by, self.name, commits);
        // A restored branch has no source but its commit.
        let source = match change.after {
            Some(commit) if self.source.is_empty() => commit.to_hex(),
            _ => self.source.to_owned(),
        };
        *self.unchecked.lock() = Some(Box::new(Change { source, ..change }));
        Ok(Attempt::LostRace(lost_race(self.name)))
    }
}
