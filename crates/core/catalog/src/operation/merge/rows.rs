//! The files of a merge whose rows are merged.
//!
//! A file is *keyed* if both sides changed it, no choice takes it whole, it is in no table or unit, and a key applies to it: one of
//! the request, or one of the repository if tables are combined. The [`TableStore`] merges its rows, and the result is put on top of
//! the merged tree like a combined table. If the rows are not merged, the file stays a conflict that only a choice for its path
//! resolves, because a strategy would drop changes that the request has asked to keep. If the request has keys of its own, that
//! also holds for a file of rows that no key matches, because a pattern may be mistyped.
//!
//! | module | what it does |
//! |---|---|
//! | [`versions`] | finds the three versions of a file, and merges their content types and attributes |
//! | [`work`] | asks the store, remembers its answers, and keeps long work out of a branch's queue |
//! | [`report`] | says why rows were not merged |

mod report;
mod versions;
pub(crate) mod work;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_tree::{Conflict, Record, Side, Strategy};
use braid_types::{Entry, Error, ObjectPath, RepositoryName, Result, RowConflicts, RowKeys};

pub(super) use self::report::EXPLAINED_FILES;
use self::versions::MergedProperties;
use self::work::{MERGED_AT_ONCE, RowRound, is_long, merge_files};
use super::sides::{Landing, MergeRules};
use super::{Decisions, Merger};
use crate::model::restriction::{ChangeCheck, ChangeGuard, find_readable_paths};
use crate::model::table::{DeltaTable, asks_to_combine, read_own_row_keys};
use crate::model::unit::directories_around;
use crate::operation::history::merge_base::MergeBase;
use crate::ports::row_merge::{MergedRows, RowMerge, RowOutcome};
use crate::ports::table_merge::Trees;
use crate::ports::table_store::TableStore;
use crate::record::RepositoryRecord;

const OTHER_FORMAT: &str = "only CSV, TSV and JSON Lines are merged by rows";
const UNREADABLE: &str = "the user may not read it on both sides";
const DISPUTED_PROPERTIES: &str = "both sides changed its content type, or one of its attributes";

/// What a request says about rows, and which of them its caller may read.
#[derive(Debug, Clone)]
pub(crate) struct RowRequest {
    keys: RowKeys,
    pub(super) readable: PathFilter,
    round: RowRound,
}

/// Tells the files of rows among the conflicts of one merge.
struct RowFiles {
    store: Arc<dyn TableStore>,
    request: RowRequest,
    repository_keys: RowKeys,
    uses_repository_keys: bool,
    /// The directories of tables and units.
    tables: BTreeSet<String>,
}

/// What has become of the files of rows in a merge. The merged ones are among the outcomes of tables.
#[derive(Default)]
pub(super) struct RowDecisions {
    /// `None` if no file can conflict.
    files: Option<RowFiles>,
    pub(super) has_keyed_files: bool,
    /// Whether another conflict fails the merge, so that no merged file was written.
    pub(super) fails_anyway: bool,
    /// The keyed files that stay conflicts.
    unmerged: BTreeMap<String, RowConflicts>,
    /// Those of them that have rows, and the files of rows that the request's keys miss. They fail a merge even with a strategy.
    pub(super) blocking: Vec<Conflict>,
    /// As [`FinishedMerge::decided_files`](super::FinishedMerge::decided_files).
    pub(super) decided_files: Vec<String>,
    /// What the caller should know about the merged files, by path.
    notes: BTreeMap<String, String>,
    /// The positions of the request's choices of rows that have matched a conflict.
    used_choices: BTreeSet<usize>,
}

/// A keyed file whose versions are known.
struct PlannedFile {
    conflict: Conflict,
    merge: RowMerge,
    properties: MergedProperties,
    /// The positions in the request of the choices of `merge`, and of those that decide the rest.
    named_choices: Vec<usize>,
    rest_choices: Vec<usize>,
}

impl RowRequest {
    /// `metadata` is that of the merge, and `refs` are its two sides without their modifiers.
    pub(crate) fn new(
        metadata: &BTreeMap<String, String>,
        guard: Option<&dyn ChangeGuard>,
        repository: &RepositoryName,
        refs: [&str; 2],
    ) -> Result<Self> {
        Ok(Self {
            keys: read_own_row_keys(metadata)?,
            readable: find_readable_paths(guard, repository, refs),
            round: RowRound::default(),
        })
    }

    /// Lets the merge put off long work.
    pub(crate) fn in_round(self, round: &RowRound) -> Self {
        Self { round: round.clone(), ..self }
    }
}

impl RowFiles {
    fn has_keys(&self) -> bool {
        !self.request.keys.is_empty() || self.uses_repository_keys && !self.repository_keys.is_empty()
    }

    /// Returns the path of a conflict between two files that are in no table or unit.
    fn find_plain_path<'c>(&self, conflict: &'c Conflict) -> Option<&'c str> {
        // A merged file is settled by its path as a pattern, and that of a directory's marker would settle all that is in it.
        let path = str::from_utf8(&conflict.key).ok().filter(|path| !path.ends_with('/'))?;
        let is_in_table = DeltaTable::of_log_file(path).is_some()
            || directories_around(path).any(|directory| self.tables.contains(directory));
        (conflict.dest.is_some() && conflict.source.is_some() && !is_in_table).then_some(path)
    }

    fn find_path_with_rows<'c>(&self, conflict: &'c Conflict) -> Option<&'c str> {
        self.find_plain_path(conflict).filter(|path| self.has_rows(path, conflict))
    }

    fn find_key(&self, path: &str) -> Option<&[String]> {
        let of_repository = || self.repository_keys.columns_of(path).filter(|_| self.uses_repository_keys);
        self.request.keys.columns_of(path).or_else(of_repository)
    }

    fn has_rows(&self, path: &str, conflict: &Conflict) -> bool {
        let has_rows = |record: &Record| {
            record.entry_view().is_ok_and(|entry| self.store.has_mergeable_rows(path, entry.content_type))
        };
        conflict.dest.iter().chain(&conflict.source).any(has_rows)
    }
}

#[boxed]
impl Merger<'_> {
    /// Merges the rows of the keyed files, and adds them to `decisions`. Without a `landing`, only the outcome is asked for.
    pub(super) async fn merge_rows(
        &self,
        decisions: &mut Decisions,
        trees: Trees,
        base: &MergeBase,
        rules: MergeRules<'_>,
        landing: Option<Landing<'_>>,
    ) -> Result<RowDecisions> {
        let (files, mut rows) =
            (self.open_row_files(decisions, trees, rules).await?, RowDecisions::default());
        if let Some(files) = files.as_ref().filter(|files| files.has_keys()) {
            let keyed = self.find_keyed_files(files, decisions, trees, rules, &mut rows).await?;
            rows.has_keyed_files = !keyed.is_empty();
            let allowed = rows.drop_forbidden(files, keyed, landing)?;
            rows.fails_anyway |= rules.strategy == Strategy::Refuse && !rows.unmerged.is_empty();
            let planner = FilePlanner {
                merger: self,
                files,
                repository: Arc::new(self.bases.repository.clone()),
                disputed: decisions.disputed().map(|path| &path[..]).collect(),
                base,
                rules,
                is_trial: self.is_trial || rows.fails_anyway,
            };
            let planned = planner.plan_all(allowed, &mut rows).await?;
            self.finish_files(files, planned, decisions, &mut rows).await?;
            if let Some(landing) = landing {
                files.request.round.keep_notes(std::mem::take(&mut rows.notes), &landing.visible())?;
            }
        }
        rows.files = files;
        rows.blocking.sort_by(|left, right| left.key.cmp(&right.key));
        rows.refuse_unused_choices(rules.choices.rows())?;
        Ok(rows)
    }

    /// Returns `None` if no file can conflict, or rows are never merged.
    async fn open_row_files(
        &self,
        decisions: &Decisions,
        trees: Trees,
        rules: MergeRules<'_>,
    ) -> Result<Option<RowFiles>> {
        let Trees { base, destination, source } = trees;
        let (Some(request), Some(store)) = (&self.rows, &self.bases.context.parts.tables) else {
            return Ok(None);
        };
        if base == destination || base == source || destination == source {
            return Ok(None);
        }
        let metadata = self.load_repository_metadata().await?;
        let combines = rules.combines.or(asks_to_combine(metadata).unwrap_or_default()) == Some(true);
        // An earlier release or a restore may have stored any value. It stops only a merge that would use it.
        let repository_keys = match RowKeys::from_metadata(metadata) {
            Ok(keys) => keys,
            Err(_) if !combines => RowKeys::default(),
            Err(error) => {
                let message = format!("in the repository's metadata, {}", error.message());
                return Err(Error::new(error.code(), error.subject(), message));
            }
        };
        Ok(Some(RowFiles {
            store: Arc::clone(store),
            request: request.clone(),
            repository_keys,
            uses_repository_keys: combines,
            tables: decisions.tables.list_directories(&decisions.found.tables),
        }))
    }

    /// Also notes in `rows` whether another conflict fails the merge.
    async fn find_keyed_files(
        &self,
        files: &RowFiles,
        decisions: &Decisions,
        trees: Trees,
        rules: MergeRules<'_>,
        rows: &mut RowDecisions,
    ) -> Result<Vec<Conflict>> {
        let (mut conflicts, choices) =
            (self.conflicts_of(trees), decisions.tables.outcomes.choices(rules.choices)?);
        let mut keyed = Vec::new();
        while let Some(conflict) = conflicts.next().await? {
            if choices.side(&String::from_utf8_lossy(&conflict.key)).is_some() {
                continue;
            }
            if files.find_plain_path(&conflict).and_then(|path| files.find_key(path)).is_some() {
                self.bases.memory.keep(1, 2 * conflict.memory_bytes())?;
                keyed.push(conflict);
            } else if rules.strategy == Strategy::Refuse {
                rows.fails_anyway = true;
            } else if !files.request.keys.is_empty() && files.find_path_with_rows(&conflict).is_some() {
                self.bases.memory.keep(1, conflict.memory_bytes())?;
                rows.fails_anyway = true;
                rows.blocking.push(conflict);
            }
        }
        Ok(keyed)
    }

    /// Gets the outcomes of the files, and notes them.
    async fn finish_files(
        &self,
        files: &RowFiles,
        planned: Vec<PlannedFile>,
        decisions: &mut Decisions,
        rows: &mut RowDecisions,
    ) -> Result<()> {
        let (context, memory) = (self.bases.context, &self.bases.memory);
        let merges: Vec<_> = planned.iter().map(|file| &file.merge).collect();
        let takes_long = is_long(context, &merges);
        if takes_long {
            files.request.round.put_off(&merges)?;
            // Other merges must not wait for this memory while rows are read.
            memory.release();
        }
        for (group, merges) in planned.chunks(MERGED_AT_ONCE).zip(merges.chunks(MERGED_AT_ONCE)) {
            for (file, outcome) in group.iter().zip(merge_files(context, &*files.store, merges).await?) {
                memory.keep(1, outcome.count_bytes())?;
                rows.note_outcome(files, file, &outcome, decisions);
            }
        }
        if takes_long {
            memory.admit(0, decisions.found.read_bytes).await?;
        }
        Ok(())
    }
}

/// Works out what the store is asked about each keyed file.
struct FilePlanner<'a> {
    merger: &'a Merger<'a>,
    files: &'a RowFiles,
    repository: Arc<RepositoryRecord>,
    /// The paths that this merge disputes.
    disputed: BTreeSet<&'a [u8]>,
    base: &'a MergeBase,
    rules: MergeRules<'a>,
    is_trial: bool,
}

#[boxed]
impl FilePlanner<'_> {
    async fn plan_all(self, conflicts: Vec<Conflict>, rows: &mut RowDecisions) -> Result<Vec<PlannedFile>> {
        let mut planned = Vec::new();
        for conflict in conflicts {
            let path = ObjectPath::from_key(&conflict.key);
            match self.plan(&path, &conflict).await? {
                Ok(file) => planned.push(file),
                Err(reason) => rows.refuse(self.files, &conflict, reason),
            }
        }
        Ok(planned)
    }

    /// The inner error is the reason for which the rows are not merged.
    async fn plan(
        &self,
        path: &ObjectPath,
        conflict: &Conflict,
    ) -> Result<Result<PlannedFile, &'static str>> {
        let is_in_doubt = self.disputed.contains(&conflict.key[..]);
        let versions = match self.merger.find_versions(conflict, self.base, is_in_doubt).await? {
            Ok(versions) => versions,
            Err(reason) => return Ok(Err(reason)),
        };
        let all = self.rules.choices.rows();
        let matching = (0..all.len()).filter(|at| all[*at].pattern.matches(path.as_str()));
        let (rest_choices, named_choices): (Vec<usize>, Vec<usize>) =
            matching.partition(|at| all[*at].is_for_rest());
        let rest = rest_choices.last().map(|at| all[*at].side).or(self.rules.side_of(&conflict.key));
        let properties = versions.merge_properties(rest.unwrap_or(Side::Dest));
        if properties.has_conflict && rest.is_none() {
            return Ok(Err(DISPUTED_PROPERTIES));
        }
        self.merger.bases.memory.keep(1, 2 * size_of_val(named_choices.as_slice()))?;
        let merge = RowMerge {
            repository: Arc::clone(&self.repository),
            path: path.clone(),
            versions,
            key_columns: self.files.find_key(path.as_str()).unwrap_or_default().to_vec(),
            choices: named_choices.iter().map(|at| Arc::clone(&all[*at])).collect(),
            rest,
            content_type: properties.content_type.clone(),
            is_trial: self.is_trial,
        };
        Ok(Ok(PlannedFile { conflict: conflict.clone(), merge, properties, named_choices, rest_choices }))
    }
}

impl RowDecisions {
    /// Returns the files that have rows which the caller may read. A merge that is to land fails if it may not read or write one.
    fn drop_forbidden(
        &mut self,
        files: &RowFiles,
        keyed: Vec<Conflict>,
        landing: Option<Landing<'_>>,
    ) -> Result<Vec<Conflict>> {
        let mut changes =
            landing.and_then(|landing| ChangeCheck::new(landing.guard, landing.repository, landing.branch));
        let mut allowed = Vec::new();
        for conflict in keyed {
            let path = String::from_utf8_lossy(&conflict.key).into_owned();
            if !files.has_rows(&path, &conflict) {
                self.unmerged.insert(
                    path,
                    RowConflicts { reason: OTHER_FORMAT.to_owned(), ..RowConflicts::default() },
                );
            } else if files.request.readable.contains(&path) {
                // The result may be the destination's file, and then no change of the tree shows that the source's is dropped.
                if let Some(changes) = &mut changes {
                    changes.check(&conflict.key, false)?;
                }
                allowed.push(conflict);
            } else if let Some(landing) = landing {
                return Err(report::build_unreadable_error(&path, landing));
            } else {
                self.unmerged
                    .insert(path, RowConflicts { reason: UNREADABLE.to_owned(), ..RowConflicts::default() });
                self.blocking.push(conflict);
            }
        }
        Ok(allowed)
    }

    fn refuse(&mut self, files: &RowFiles, conflict: &Conflict, reason: &str) {
        self.keep_conflict(
            files,
            conflict,
            RowConflicts { reason: reason.to_owned(), ..RowConflicts::default() },
        );
    }

    fn keep_conflict(&mut self, files: &RowFiles, conflict: &Conflict, rows: RowConflicts) {
        let path = String::from_utf8_lossy(&conflict.key).into_owned();
        let key_columns = files.find_key(&path).unwrap_or_default().to_vec();
        self.unmerged.insert(path, RowConflicts { key_columns, ..rows });
        self.blocking.push(conflict.clone());
    }

    fn note_outcome(
        &mut self,
        files: &RowFiles,
        file: &PlannedFile,
        outcome: &RowOutcome,
        decisions: &mut Decisions,
    ) {
        let PlannedFile { conflict, merge, properties, named_choices, rest_choices } = file;
        let path = merge.path.as_str();
        let has_decided = outcome.has_decided || properties.has_conflict;
        let data = match &outcome.rows {
            MergedRows::Refused(reason) => return self.refuse(files, conflict, reason),
            MergedRows::Conflicts { .. } | MergedRows::Unwritten => None,
            MergedRows::Unchanged(side) => Some(merge.versions.get_side(*side)),
            MergedRows::Written(entry) => Some(entry),
        };
        self.used_choices.extend(outcome.used_choices.iter().filter_map(|at| named_choices.get(*at)));
        self.used_choices.extend(rest_choices.iter().filter(|_| has_decided));
        if let MergedRows::Conflicts { total, first } = &outcome.rows {
            let rows = RowConflicts { total: *total, conflicts: first.clone(), ..RowConflicts::default() };
            return self.keep_conflict(files, conflict, rows);
        }
        let has_repository_key = files.repository_keys.columns_of(path) == Some(merge.key_columns.as_slice());
        if !has_repository_key || has_decided {
            self.decided_files.push(path.to_owned());
        }
        if !outcome.notes.is_empty() {
            self.notes.insert(path.to_owned(), outcome.notes.join(" "));
        }
        let entry = data.map(|data| Entry {
            content_type: properties.content_type.clone(),
            metadata: properties.attributes.clone(),
            ..data.clone()
        });
        decisions.tables.outcomes.add_file(path, entry);
    }
}
