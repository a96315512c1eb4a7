//! Transactions of objects under the [rule for names](crate::model::file_rules): nothing that they write hides a directory or is hidden.
//!
//! The rule holds for their result, so one transaction can replace a directory with a file. Such a batch is not grouped with others.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use braid_kv::Snapshot;
use braid_tree::{Cursor, Wanted, prefix_end};
use braid_types::{FilePath, Result};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use super::StagedOperation;
use super::decide::BatchDecision;
use super::path_states::PathStates;
use super::staging::StagingTransaction;
use super::write_batch::WriteBatch;
use crate::context::Context;
use crate::model::file_rules::Existing;
use crate::transaction::write::TransactionState;
use crate::view::View;

/// Number of directories that are looked for concurrently.
const AT_ONCE: usize = 32;
/// The smallest number of neighbouring directories that share a scan.
const MIN_RUN: usize = 16;
/// Number of runs into which the directories beyond a shared scan are divided.
const RUNS: usize = 16;

/// What a batch leaves on one branch.
#[derive(Debug, Default)]
pub(crate) struct FileNames {
    /// The files and markers that it writes, each with its name.
    written: BTreeMap<String, FilePath>,
    deleted: BTreeSet<String>,
}

/// For each branch, the directories that keep an entry, among those that the batch asks for.
pub(super) type KeptDirectories = BTreeMap<usize, HashSet<String>>;

impl WriteBatch {
    /// Holds the batch to the rule. A path that no file can have is refused, except as a copy of another such path.
    pub(crate) fn with_file_names(mut self) -> Result<Self> {
        for placed in &self.operations {
            let names = self.file_names.entry(placed.on).or_default();
            match &placed.what {
                StagedOperation::Delete { path, .. } => names.delete(path.as_str()),
                StagedOperation::Put { path, .. }
                | StagedOperation::Link { path, .. }
                | StagedOperation::Edit { path, .. } => names.write(path.as_str(), "")?,
                StagedOperation::Copy { source, path, .. }
                | StagedOperation::CopyData { source, path, .. } => {
                    names.write(path.as_str(), source.path.as_str())?;
                }
                StagedOperation::Move { source, destination, .. } => {
                    names.write(destination.as_str(), source.as_str())?;
                    names.delete(source.as_str());
                }
            }
        }
        self.file_names.retain(|_, names| !names.written.is_empty());
        Ok(self)
    }
}

impl FileNames {
    fn write(&mut self, path: &str, source: &str) -> Result<()> {
        self.deleted.remove(path);
        if FilePath::new(source).is_ok() || FilePath::new(path).is_ok() {
            self.written.insert(path.to_owned(), FilePath::new(path)?);
        }
        Ok(())
    }

    fn delete(&mut self, path: &str) {
        self.written.remove(path);
        self.deleted.insert(path.to_owned());
    }

    fn ancestors(&self) -> BTreeSet<&str> {
        self.written.values().flat_map(FilePath::ancestors).collect()
    }

    /// Returns the paths whose objects decide.
    pub(super) fn keys(&self) -> impl Iterator<Item = &str> {
        self.ancestors().into_iter().chain(self.written.values().map(FilePath::as_str))
    }

    fn deletes_under(&self, prefix: &str) -> bool {
        self.deleted.range(prefix.to_owned()..).next().is_some_and(|path| path.starts_with(prefix))
    }

    /// Returns whether a file takes the place of a directory. Other writers rely on a directory without claiming it.
    pub(super) fn replaces_directory(&self) -> bool {
        self.written.iter().any(|(path, name)| !path.ends_with('/') && self.deletes_under(&name.prefix()))
    }

    /// Returns the written names that can be directories, given the ancestors that are.
    fn undecided(&self, kept: &HashSet<String>, states: &PathStates) -> BTreeSet<&str> {
        let has_parent =
            |name: &&FilePath| name.ancestors().last().is_none_or(|parent| kept.contains(parent));
        self.written
            .values()
            .filter(has_parent)
            .map(FilePath::as_str)
            .filter(|name| states.current(name).is_none())
            .collect()
    }

    /// Returns the names that are directories after the batch's deletions.
    ///
    /// In a remote store, neighbours share a scan. Millions of rows can be staged between two of them, so that scan is short, and
    /// those that it does not reach are divided. Each scan settles at least one name.
    async fn kept(
        &self,
        view: &View,
        snapshot: &Arc<dyn Snapshot>,
        names: BTreeSet<&str>,
    ) -> Result<HashSet<String>> {
        let mut prefixes: Vec<_> = names.into_iter().map(|name| format!("{name}/")).collect();
        prefixes.sort_unstable();
        let (mut kept, mut apart, mut runs) = (HashSet::new(), Vec::new(), vec![&prefixes[..]]);
        while !runs.is_empty() {
            let mut looks = Vec::new();
            for run in std::mem::take(&mut runs) {
                match snapshot.is_remote() && run.len() >= MIN_RUN {
                    true => looks.push(self.find_kept_together(view, snapshot, run)),
                    false => apart.extend_from_slice(run),
                }
            }
            let looked: Vec<_> = stream::iter(looks).buffered(RUNS).try_collect().await?;
            for (found, rest) in looked {
                kept.extend(found);
                runs.extend(rest.chunks(rest.len().div_ceil(RUNS).max(MIN_RUN)));
            }
        }
        kept.extend(self.find_kept(view, snapshot, &apart).await?);
        Ok(kept)
    }

    /// Returns the kept directories among those that one scan reaches, and the prefixes beyond it.
    async fn find_kept_together<'a>(
        &self,
        view: &View,
        snapshot: &Arc<dyn Snapshot>,
        prefixes: &'a [String],
    ) -> Result<(Vec<String>, &'a [String])> {
        let (prefetched, count) = view.prefetch_under(snapshot, prefixes).await?;
        let (reached, rest) = prefixes.split_at(count.max(1));
        let found = self.find_kept(view, &prefetched, reached).await?;
        Ok((found, rest))
    }

    /// Returns the names of the kept directories among those with these prefixes.
    async fn find_kept(
        &self,
        view: &View,
        snapshot: &Arc<dyn Snapshot>,
        prefixes: &[String],
    ) -> Result<Vec<String>> {
        let mut looks = Vec::with_capacity(prefixes.len());
        for prefix in prefixes {
            looks.push(async move {
                let mut cursor = view.cursor_under(snapshot, prefix.as_bytes());
                let is_kept = self.keeps_any(&mut *cursor, prefix).await;
                is_kept.map(|is_kept| is_kept.then(|| prefix[..prefix.len() - 1].to_owned()))
            });
        }
        let found: Vec<_> = stream::iter(looks).buffered(AT_ONCE).try_collect().await?;
        Ok(found.into_iter().flatten().collect())
    }

    async fn keeps_any(&self, cursor: &mut dyn Cursor, prefix: &str) -> Result<bool> {
        let most = (!self.deletes_under(prefix)).then_some(1);
        cursor.expect(Wanted { most, ..Wanted::one_before(prefix_end(prefix.as_bytes())) });
        cursor.seek(prefix.as_bytes()).await?;
        while let Some(record) = cursor.next().await?
            && record.key.starts_with(prefix.as_bytes())
        {
            if !self.deleted.contains(&*String::from_utf8_lossy(&record.key)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Refuses a decision whose result on the branch `on` breaks the rule, or else adds the claims of its new directories.
    pub(super) fn check(
        &self,
        on: usize,
        decision: &mut BatchDecision,
        states: &PathStates,
        directories: &HashSet<String>,
    ) -> Result<()> {
        let steps = decision.steps.iter().filter(|step| step.on == on);
        let after: HashMap<_, _> = steps.map(|step| (&step.path[..], &step.new)).collect();
        let mut claims = BTreeSet::new();
        for (path, name) in &self.written {
            let object = |key: &str| match after.get(key.as_bytes()) {
                Some(state) if key != path => states.value(key.as_bytes(), state).cloned(),
                _ => states.current(key).cloned(),
            };
            let existing = Existing { object: &object, directories };
            claims.extend(match path.ends_with('/') {
                true => existing.room_for_directory(name)?,
                false => existing.room_for_file(name, true, true)?,
            });
        }
        decision.relied.extend(claims.into_iter().map(|name| (on, Bytes::from(name))));
        Ok(())
    }
}

/// Looks for the directories around the paths that a batch writes, and for those of their own names.
pub(super) async fn read_kept_directories(
    context: &Context,
    mut staging: StagingTransaction,
    states: &[PathStates],
    batch: &WriteBatch,
) -> Result<(StagingTransaction, KeptDirectories)> {
    let state = Arc::new(TransactionState(staging.txn));
    let mut all = KeptDirectories::new();
    for (&on, names) in &batch.file_names {
        let snapshot: Arc<dyn Snapshot> = state.clone();
        let branch = &staging.branches[on];
        let view = View::staged(&branch.record, context.ranges(&branch.repository).await?);
        let mut kept = names.kept(&view, &snapshot, names.ancestors()).await?;
        let undecided = names.undecided(&kept, &states[on]);
        kept.extend(names.kept(&view, &snapshot, undecided).await?);
        all.insert(on, kept);
    }
    staging.txn = Arc::into_inner(state).expect("the cursors are dropped").0;
    Ok((staging, all))
}
