//! `merge`: merging a ref into a branch.

use std::collections::BTreeMap;
use std::fmt;

use braid_client::{
    Client, CommitInfo, CompareRefs, ConflictChoice, HeadChange, ListConflicts, Merge as MergeRequest,
    MergeStrategy, Preview, Promote, Publish,
};
use braid_types::{Code, CommitId, Error, MOVES_KEY, ObjectPath, RefExpression, RepositoryName, RowKeys};
use clap::Args;
use futures::TryStreamExt;
use serde::Serialize;

use super::conflicts::conflict_help;
use crate::address::{NamedBranch, RefAddress};
use crate::arguments::{Pair, map, pair};
use crate::commands::combining::{Tables, note_combined, note_previewed_rows, with_tables};
use crate::commands::commit::expected::{CommitName, Expectation};
use crate::commands::conflicts::{Strategy, choice, failed, refs_of};
use crate::commands::diff::warn_of_hidden_changes;
use crate::commands::show::{changes, expression};
use crate::commands::unmatched::note_unused_choices;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::row_merges::RowMergeOptions;
use crate::session::Session;
use crate::view::{ChangeView, CommitLine, SummaryView};

/// Arguments of `merge`.
#[derive(Debug, Args)]
#[command(after_help = concat!(
    "Examples:
  braid merge braid://lake/experiment main
  braid merge braid://lake/experiment braid://lake/main
  braid merge braid://lake/experiment main --strategy source-wins -m 'Take all of it'
  braid merge braid://lake/experiment main --take theirs:models/ --take 'ours:**/*.csv'
  braid merge braid://lake/experiment main --key 'labels/*.csv=id'
  braid merge braid://lake/experiment main --strategy source-wins --dry-run
  braid merge braid://lake/experiment main --expect-source 3f2a91c0
  braid merge braid://lake/experiment main --only models/
  braid merge experiment                        in a working copy: into its branch

--dry-run lists what the merge would add, change and remove, and prints the options that make it fail if either ref moves meanwhile.

",
    conflict_help!()
))]
pub struct Merge {
    /// Ref to merge: braid://repository/ref
    source: RefAddress,

    /// Branch of the same repository to merge into
    branch: NamedBranch,

    #[command(flatten)]
    options: MergeOptions,

    /// Create a commit without the source as a parent
    #[arg(long)]
    squash: bool,

    /// Take only this directory or object, exactly as the source has it; the branch's own files there are replaced or deleted
    #[arg(long, value_name = "PATH", value_parser = path, allow_hyphen_values = true, conflicts_with_all = ["strategy", "take", "tables", "keys", "choices", "squash"])]
    only: Option<ObjectPath>,

    /// Merge even if the source has no changes
    #[arg(long)]
    allow_empty: bool,
}

fn path(text: &str) -> Result<ObjectPath, Error> {
    ObjectPath::new(text)
}

impl Merge {
    pub(crate) fn is_promotion(&self) -> bool {
        self.only.is_some()
    }

    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let destination = self.branch.within(&self.source.repository)?;
        let (MergeFields { strategy, choices, message, metadata }, landing) = self.options.split()?;
        if let Some(path) = self.only {
            let RefAddress { repository, reference, .. } = self.source;
            let mut request = Promote::new(repository.clone(), reference.clone(), destination, path);
            (request.message, request.metadata, request.allow_empty) = (message, metadata, self.allow_empty);
            return Box::pin(landing.publish(HeadChange::Promote(request), repository, &reference, session))
                .await;
        }
        let request = MergeRequest {
            repository: self.source.repository,
            source: self.source.reference,
            destination,
            strategy,
            choices,
            message,
            metadata,
            squash: self.squash,
            allow_empty: self.allow_empty,
        };
        Box::pin(landing.run(ListConflicts::Merge(request), session)).await
    }
}

// How a merge, a revert or a cherry-pick lands: on any state, on the expected one, or only as a preview.

/// Options that tie a change to what the user has seen.
#[derive(Debug, Args)]
pub(crate) struct Landing {
    /// Fail unless the branch that changes is at this commit
    #[arg(long, value_name = "COMMIT")]
    expect_head: Option<CommitName>,

    /// Fail unless the incoming ref is at this commit
    #[arg(long, value_name = "COMMIT")]
    expect_source: Option<CommitName>,

    /// Show what would change and the options that land exactly that; no branch changes and no check runs
    #[arg(long)]
    pub(crate) dry_run: bool,
}

impl Landing {
    /// Returns what the options expect.
    pub(crate) fn expectation(&self) -> Expectation {
        Expectation { head: self.expect_head.clone(), source: self.expect_source.clone(), changes: None }
    }

    /// Makes the change that `request` describes, or previews it.
    pub(crate) async fn run(
        &self,
        request: ListConflicts,
        mut session: Session<'_>,
    ) -> Result<Exit, Failure> {
        note_unused_choices(request.clone(), &mut session).await;
        if self.dry_run {
            return Box::pin(self.preview(change_of(request.clone()), request, session)).await;
        }
        let made = Box::pin(self.land(request.clone(), &session.client)).await;
        match made {
            Ok(commit) => {
                note_combined(&commit, &mut session);
                session.console.report(&CommitLine::from(commit)).await?;
                Ok(Exit::Done)
            }
            Err(error) => Err(Box::pin(failed(error, request, session)).await),
        }
    }

    /// Makes or previews a change that has no list of conflicts.
    pub(crate) async fn publish(
        &self,
        change: HeadChange,
        repository: RepositoryName,
        source: &RefExpression,
        session: Session<'_>,
    ) -> Result<Exit, Failure> {
        if self.dry_run {
            let (result, source) = self.prepare(change, &repository, source, &session.client).await?;
            return Box::pin(show_result(repository, &result, source, session)).await;
        }
        let expected = self.expectation().resolve(&session.client, &repository).await?;
        let commit = session.client.publish(Publish::new(change, expected)).await?;
        session.console.report(&CommitLine::from(commit)).await?;
        Ok(Exit::Done)
    }

    async fn land(&self, request: ListConflicts, client: &Client) -> Result<CommitInfo, Error> {
        let expectation = self.expectation();
        if !expectation.is_empty() {
            let expected = expectation.resolve(client, refs_of(&request).0).await?;
            return client.publish(Publish::new(change_of(request), expected)).await;
        }
        match request {
            ListConflicts::Merge(merge) => client.merge(merge).await,
            ListConflicts::CherryPick(pick) => client.cherry_pick(pick).await,
            ListConflicts::Revert(revert) => client.revert(revert).await,
        }
    }

    /// Shows what `change` would do. `request` names its refs, and lists its conflicts.
    pub(crate) async fn preview(
        &self,
        change: HeadChange,
        request: ListConflicts,
        session: Session<'_>,
    ) -> Result<Exit, Failure> {
        let (repository, source, _) = refs_of(&request);
        match Box::pin(self.prepare(change, repository, source, &session.client)).await {
            Ok((result, source)) => Box::pin(show_result(repository.clone(), &result, source, session)).await,
            Err(error) => Err(Box::pin(failed(error, request, session)).await),
        }
    }

    /// Returns the commit that `change` would make, and the commit of its `source`.
    pub(crate) async fn prepare(
        &self,
        change: HeadChange,
        repository: &RepositoryName,
        source: &RefExpression,
        client: &Client,
    ) -> Result<(CommitInfo, CommitId), Error> {
        let mut expected = self.expectation().resolve(client, repository).await?;
        // Only a merge without --squash has its source among the parents of the result.
        let source = match expected.source_commit_id {
            Some(id) => id,
            None => client.resolve_ref(repository, source).await?.commit_id,
        };
        expected.source_commit_id = Some(source);
        let mut preview = Preview::new(change);
        preview.expected = Some(expected);
        Ok((client.preview(preview).await?, source))
    }
}

fn change_of(request: ListConflicts) -> HeadChange {
    match request {
        ListConflicts::Merge(merge) => HeadChange::Merge(merge),
        ListConflicts::CherryPick(pick) => HeadChange::CherryPick(pick),
        ListConflicts::Revert(revert) => HeadChange::Revert(revert),
    }
}

/// Shows how a prepared commit differs from the head that it would replace.
pub(crate) async fn show_result(
    repository: RepositoryName,
    result: &CommitInfo,
    source: CommitId,
    mut session: Session<'_>,
) -> Result<Exit, Failure> {
    let Some(head) = result.commit.parents.first() else {
        return Err(Error::new(Code::Internal, "server", "the preview has no parent commit").into());
    };
    note_previewed_rows(result, &mut session);
    let mut compared = CompareRefs::new(repository.clone(), expression(&result.id)?, expression(head)?);
    compared.two_dot = true;
    let has_hidden_changes = session.client.compare_refs(compared).await?.has_hidden_changes;
    let (mut items, mut summary) = (changes(&repository, result, &session)?, SummaryView::default());
    while let Some(item) = items.try_next().await? {
        summary.count(&item);
        session.console.show(&ChangeView::from(item)).await?;
    }
    let view = PreviewView {
        summary,
        result: format!("braid://{repository}/{}", result.id),
        head_commit_id: head.to_hex(),
        source_commit_id: source.to_hex(),
        has_hidden_changes,
    };
    session.console.show(&view).await?;
    if has_hidden_changes {
        warn_of_hidden_changes(session.console);
    }
    Ok(Exit::Done)
}

/// The end of a dry run.
#[derive(Serialize)]
struct PreviewView {
    #[serde(flatten)]
    summary: SummaryView,
    /// The address of the prepared commit.
    result: String,
    head_commit_id: String,
    source_commit_id: String,
    has_hidden_changes: bool,
}

impl fmt::Display for PreviewView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.summary)?;
        writeln!(f, "the result can be read for two hours at {}", self.result)?;
        writeln!(f, "to land exactly this, replace --dry-run with:")?;
        write!(f, "  --expect-head {} --expect-source {}", self.head_commit_id, self.source_commit_id)
    }
}

// The options that `merge`, `pr merge`, `revert` and `cherry-pick` share.

/// How conflicts are resolved, how the result lands, and the text of its commit.
#[derive(Debug, Args)]
pub(crate) struct MergeOptions {
    /// Resolve conflicts by taking one side; a table loses the other side's new rows
    #[arg(long, value_enum)]
    strategy: Option<Strategy>,

    /// Resolve conflicts of paths that match a pattern: ours:PATTERN keeps the branch's version, theirs:PATTERN takes the incoming one
    /// (repeatable)
    #[arg(long, value_name = "SIDE:PATTERN", value_parser = choice)]
    take: Vec<ConflictChoice>,

    /// What to do if both sides changed an Iceberg or Delta table, or a file whose key the repository names [default: the repository's
    /// option]
    #[arg(long, value_enum)]
    tables: Option<Tables>,

    #[command(flatten)]
    rows: RowMergeOptions,

    /// If one side changed a file and the other only moved it, put the changed file at the new path
    #[arg(long)]
    follow_moves: bool,

    #[command(flatten)]
    landing: Landing,

    /// Commit message [default: written by the server]
    #[arg(long, short, allow_hyphen_values = true)]
    message: Option<String>,

    /// Metadata as key=value (repeatable)
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, allow_hyphen_values = true)]
    metadata: Vec<Pair>,
}

/// Those options, as the fields of a request.
pub(crate) struct MergeFields {
    pub(crate) strategy: MergeStrategy,
    pub(crate) choices: Vec<ConflictChoice>,
    pub(crate) message: Option<String>,
    /// It also carries `--tables`, `--key` and `--follow-moves`.
    pub(crate) metadata: BTreeMap<String, String>,
}

impl MergeOptions {
    pub(crate) fn split(self) -> Result<(MergeFields, Landing), Error> {
        let mut metadata = with_tables(map(self.metadata), self.tables);
        metadata.extend(self.follow_moves.then(|| (MOVES_KEY.to_owned(), "follow".to_owned())));
        RowKeys::from_iter(self.rows.keys).append_to(&mut metadata)?;
        let fields = MergeFields {
            strategy: self.strategy.map(Into::into).unwrap_or_default(),
            choices: [self.take, self.rows.choices].concat(),
            message: self.message,
            metadata,
        };
        Ok((fields, self.landing))
    }
}
