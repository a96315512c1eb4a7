//! `show`: a commit and its changes.

use braid_client::{
    CheckRun, CommitInfo, Diff as DiffRequest, DiffEntry, DiffItem, DiffKind, DiffMode, Entries,
    ListCheckRuns, ListItem, StreamObjects,
};
use braid_types::{Code, CommitId, PathPrefix, RefExpression, RepositoryName};
use clap::Args;
use futures::{StreamExt, TryStreamExt};

use crate::address::RefAddress;
use crate::commands::diff::show_all;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{CommitView, RunView};

/// Arguments of `show`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid show braid://lake/main
  braid show braid://lake/main~3 -o json

Shows the changes since the first parent. With -o json the commit is the first line, followed by one line per change.")]
pub struct Show {
    /// braid://repository/ref
    at: RefAddress,
}

impl Show {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let repository = self.at.repository;
        let commit = session.client.get_commit(&repository, &self.at.reference).await?;
        let changes = changes(&repository, &commit, &session)?;
        let id = expression(&commit.id)?;
        let is_durable = session.client.is_durable(&repository, &id).await?;
        let checks = checks(repository, id, &session).await?;
        session
            .console
            .show(&CommitView::from(commit).with_durability(is_durable).with_checks(checks))
            .await?;
        show_all(changes, session).await
    }
}

/// Returns the runs that checked a commit as it was made, without those of the refs that were created on it.
async fn checks(
    repository: RepositoryName,
    id: RefExpression,
    session: &Session<'_>,
) -> Result<Vec<RunView>, Failure> {
    let mut request = ListCheckRuns::new(repository);
    request.reference = Some(id);
    let is_of_commit = |run: &CheckRun| !run.event.ends_with("-branch") && !run.event.ends_with("-tag");
    let runs = session.client.check_runs(request).try_filter(|run| std::future::ready(is_of_commit(run)));
    match runs.map_ok(RunView::from).try_collect().await {
        Err(error) if error.code() == Code::PermissionDenied => Ok(Vec::new()),
        runs => Ok(runs?),
    }
}

/// Returns the changes of `commit` against its first parent. A root commit adds all its objects.
pub(super) fn changes(
    repository: &RepositoryName,
    commit: &CommitInfo,
    session: &Session<'_>,
) -> Result<Entries<DiffItem>, Failure> {
    let (repository, prefix) = (repository.clone(), PathPrefix::default());
    let right = expression(&commit.id)?;
    let Some(parent) = commit.commit.parents.first() else {
        let request = StreamObjects { repository, reference: right, prefix, delimiter: None, after: None };
        let objects = session.client.stream_objects(request);
        return Ok(objects.try_filter_map(async |item| Ok(added(item))).boxed());
    };
    let left = expression(parent)?;
    let (mode, delimiter, after) = (DiffMode::TwoDot, None, None);
    Ok(session.client.diff(DiffRequest { repository, left, right, mode, prefix, delimiter, after }))
}

/// Returns a commit as a ref.
pub(super) fn expression(id: &CommitId) -> Result<RefExpression, Failure> {
    Ok(RefExpression::parse(&id.to_hex())?)
}

fn added(item: ListItem) -> Option<DiffItem> {
    let ListItem::Object(object) = item else { return None };
    let path = object.path.clone();
    let entry = DiffEntry { path, kind: DiffKind::Added, left: None, right: Some(object), conflict: false };
    Some(DiffItem::Entry(entry))
}
