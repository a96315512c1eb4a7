//! What `diff` knows about tables beyond their paths: how their rows change, and whether a merge would combine them.

use std::collections::{BTreeMap, HashSet};

use braid_client::{Client, DiffEntry, DiffItem, ListConflicts, Merge, MergeStrategy, MergeWithChoices};
use braid_tables::delta::{LogFile, table_name};
use braid_tables::{TableChange, TableName};
use braid_types::{BranchName, Code, Error, RefExpression, View};
use futures::TryStreamExt;
use futures::future::try_join;

use super::Diff;
use crate::commands::combining::with_tables;
use crate::remote_tree::RemoteTree;
use crate::session::Session;
use crate::view::ChangeView;

/// The most that is downloaded of each side's Delta log.
const LOG_BYTES: u64 = 32 << 20;

/// The server is asked only when a change needs it.
pub(super) struct TableFacts<'a> {
    diff: &'a Diff,
    /// The paths that the merge would fail with, in order. The inner `None` means that the server cannot tell.
    conflicts: Option<Option<Vec<String>>>,
    sides: Option<[RefExpression; 2]>,
    /// The directories of the Delta tables that were summarised.
    summarised: HashSet<String>,
}

fn count_under(paths: &[String], prefix: &str) -> usize {
    let first = paths.partition_point(|path| path.as_str() < prefix);
    paths[first..].partition_point(|path| path.starts_with(prefix))
}

/// Returns a ref without its uncommitted changes.
fn committed(reference: &RefExpression) -> Result<RefExpression, Error> {
    match reference.view() {
        View::Staged => RefExpression::parse(reference.text().trim_end_matches('$')),
        _ => Ok(reference.clone()),
    }
}

impl<'a> TableFacts<'a> {
    pub(super) fn new(diff: &'a Diff) -> Self {
        Self { diff, conflicts: None, sides: None, summarised: HashSet::new() }
    }

    /// Makes the conflicts of a change those of the merge, which decides about a table as a whole.
    pub(super) async fn settle_conflicts(
        &mut self,
        change: &mut DiffItem,
        client: &Client,
    ) -> Result<(), Error> {
        match change {
            DiffItem::CommonPrefix(changes) => {
                if changes.conflicts > 0
                    && let Some(conflicts) = self.conflicts(client).await?
                {
                    changes.conflicts =
                        changes.conflicts.min(count_under(conflicts, changes.prefix.as_str()) as u64);
                }
            }
            DiffItem::Entry(entry) => {
                let (path, in_log) = (entry.path.as_str(), LogFile::at(entry.path.as_str()));
                if (in_log.is_some() || entry.conflict && TableName::of_path(path).is_some())
                    && let Some(conflicts) = self.conflicts(client).await?
                {
                    let is_refused = in_log.is_some_and(|file| count_under(conflicts, file.table) > 0);
                    let is_listed = conflicts.binary_search_by(|listed| listed.as_str().cmp(path)).is_ok();
                    entry.conflict = is_listed || entry.conflict && is_refused;
                }
            }
        }
        Ok(())
    }

    async fn conflicts(&mut self, client: &Client) -> Result<Option<&[String]>, Error> {
        let Some(source) = self.diff.merged_ref() else { return Ok(None) };
        if self.conflicts.is_none() {
            self.conflicts = Some(match Box::pin(self.try_merge(source, client)).await {
                // The server is too old, or the user may list only the prefix.
                Err(error) if self.diff.tables.is_none() && !error.is_retryable() => None,
                conflicts => Some(conflicts?),
            });
        }
        Ok(self.conflicts.as_ref().and_then(Option::as_deref))
    }

    async fn try_merge(&self, source: &RefExpression, client: &Client) -> Result<Vec<String>, Error> {
        let left = &self.diff.left;
        // A listing of conflicts takes a commit id for the name of the destination.
        let destination = match BranchName::new(left.reference.text()) {
            Ok(name) => name,
            Err(_) => BranchName::new(self.commit_of(&left.reference, client).await?.text())?,
        };
        let merge = Merge {
            repository: left.repository.clone(),
            source: source.clone(),
            destination,
            strategy: MergeStrategy::Refuse,
            message: None,
            metadata: with_tables(BTreeMap::new(), self.diff.tables),
            squash: false,
            allow_empty: true,
        };
        let conflicts =
            client.list_conflicts(ListConflicts::Merge(MergeWithChoices { merge, choices: Vec::new() }));
        conflicts.map_ok(|conflict| String::from(conflict.path)).try_collect().await
    }

    /// Returns the view of a change. A Delta table is summarised at the first of its versions that differs.
    pub(super) async fn describe(
        &mut self,
        mut change: DiffItem,
        session: &mut Session<'_>,
    ) -> Result<ChangeView, Error> {
        let mut table = None;
        if let DiffItem::Entry(entry) = &change {
            if entry.conflict && TableName::of_path(entry.path.as_str()).is_some() {
                table = Some(Box::pin(self.since_merge_base(entry, &session.client)).await.unwrap_or(None));
            } else if let Some(file) = LogFile::at(entry.path.as_str()).filter(|file| file.is_version())
                && self.summarised.insert(file.table.to_owned())
            {
                match Box::pin(self.delta_change(file.table, &session.client)).await {
                    Ok(change) => table = Some(change),
                    Err(error) => {
                        let name = table_name(file.table);
                        session
                            .console
                            .note(format_args!("the rows of table '{name}' are not counted: {error}"));
                    }
                }
            }
        }
        self.settle_conflicts(&mut change, &session.client).await?;
        let mut view = ChangeView::from(change);
        if let Some(table) = table {
            view.set_table(table);
        }
        Ok(view)
    }

    /// Returns what the right side did to an Iceberg table that both sides changed.
    async fn since_merge_base(
        &mut self,
        entry: &DiffEntry,
        client: &Client,
    ) -> Result<Option<TableChange>, Error> {
        let [base, _] = self.sides(client).await?;
        let old = match client.stat_object(&self.diff.left.repository, &base, &entry.path).await {
            Err(error) if error.code() == Code::ObjectNotFound => None,
            old => Some(old?.entry),
        };
        Ok(TableChange::between(
            entry.path.as_str(),
            old.as_ref(),
            entry.right.as_ref().map(|object| &object.entry),
        ))
    }

    async fn delta_change(&mut self, directory: &str, client: &Client) -> Result<Option<TableChange>, Error> {
        let (sides, repository) = (self.sides(client).await?, &self.diff.left.repository);
        let [old, new] = sides
            .each_ref()
            .map(|side| RemoteTree::new(client, repository, side).downloading_at_most(LOG_BYTES));
        Ok(TableChange::of_summaries(&try_join(old.summary(directory), new.summary(directory)).await?.into()))
    }

    /// Returns the refs from and to which the changes lead.
    async fn sides(&mut self, client: &Client) -> Result<[RefExpression; 2], Error> {
        if let Some(sides) = &self.sides {
            return Ok(sides.clone());
        }
        let (repository, left) = (&self.diff.left.repository, &self.diff.left.reference);
        let sides = match &self.diff.right {
            None => [self.commit_of(left, client).await?, left.clone()],
            Some(right) if self.diff.two_dot => {
                [self.commit_of(left, client).await?, self.commit_of(right, client).await?]
            }
            Some(right) => {
                let found = client.find_merge_base(repository, &committed(left)?, &committed(right)?).await?;
                [RefExpression::parse(&found.base_commit_id.to_hex())?, self.commit_of(right, client).await?]
            }
        };
        Ok(self.sides.insert(sides).clone())
    }

    /// A diff takes the name of a branch for its last commit, unless it ends in `$`. Reads would include uncommitted changes.
    async fn commit_of(&self, reference: &RefExpression, client: &Client) -> Result<RefExpression, Error> {
        if reference.view() == View::Staged {
            return Ok(reference.clone());
        }
        RefExpression::parse(
            &client.resolve_ref(&self.diff.left.repository, reference).await?.commit_id.to_hex(),
        )
    }
}
