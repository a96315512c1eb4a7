//! What `diff` knows about tables beyond their paths: how their rows change, and whether a merge would combine them.

use std::collections::{BTreeMap, HashSet};

use braid_client::{Client, DiffEntry, DiffItem, ListConflicts, Merge, MergeStrategy};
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
    /// The paths that the merge would fail with, in order.
    conflicts: Option<Vec<String>>,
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

    /// The server marks the conflicts of a merge with the repository's option for tables. This applies `--tables` instead.
    pub(super) async fn settle_conflicts(
        &mut self,
        change: &mut DiffItem,
        client: &Client,
    ) -> Result<(), Error> {
        let Some(source) = self.diff.merged_ref().filter(|_| self.diff.tables.is_some()) else {
            return Ok(());
        };
        if self.conflicts.is_none() {
            self.conflicts = Some(Box::pin(self.try_merge(source, client)).await?);
        }
        let conflicts = self.conflicts.as_deref().unwrap_or_default();
        match change {
            DiffItem::CommonPrefix(changes) => {
                changes.conflicts = count_under(conflicts, changes.prefix.as_str()) as u64;
            }
            DiffItem::Entry(entry) => {
                entry.conflict =
                    conflicts.binary_search_by(|listed| listed.as_str().cmp(entry.path.as_str())).is_ok();
            }
        }
        Ok(())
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
            choices: Vec::new(),
        };
        let conflicts = client.list_conflicts(ListConflicts::Merge(merge));
        conflicts.map_ok(|conflict| String::from(conflict.path)).try_collect().await
    }

    /// Returns the view of a change. A Delta table is summarised at the first of its versions that differs.
    pub(super) async fn describe(
        &mut self,
        change: DiffItem,
        session: &mut Session<'_>,
    ) -> Result<ChangeView, Error> {
        let mut table = None;
        if let DiffItem::Entry(entry) = &change {
            // A table that the merge would combine has no conflict, although the left side may have changed it too.
            let may_be_combined =
                self.diff.merged_ref().is_some() && entry.left.is_some() && entry.right.is_some();
            if (entry.conflict || may_be_combined) && TableName::of_path(entry.path.as_str()).is_some() {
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
        let mut view = ChangeView::from(change);
        if let Some(table) = table {
            view.set_table(table);
        }
        Ok(view)
    }

    /// Returns what the right side did to an Iceberg table since the sides parted.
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
