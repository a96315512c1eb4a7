//! Merging the rows of the files that both the folder and the branch have changed. The results wait in a temporary file, so a preview
//! is the merge, and a conflict changes nothing.

use std::collections::BTreeSet;
use std::fs::File;
use std::ops::Range;
use std::sync::Arc;

use braid_client::{ConflictChoice, RowChoice, RowConflicts};
use braid_preview::api::{convert_choice, convert_conflict, convert_side, find_row_format};
use braid_preview::{Format, MergeOutcome, MergeSide, RowMerge};
use futures::future::join_all;

use crate::console::Console;
use crate::failure::Failure;
use crate::local_merge::{LocalMerge, LocalMergeResult};
use crate::local_rows::table_of_log;
use crate::spinner::Spinner;
use crate::text::Plain;
use crate::transfer::{Meter, TransferError};
use crate::working_copy::bring::{Goal, Preview};
use crate::working_copy::changes::Change;
use crate::working_copy::decide::Prefer;
use crate::working_copy::decisions::Decisions;
use crate::working_copy::plan::Plan;
use crate::working_copy::stamp::Stamp;
use crate::working_copy::version::Version;
use crate::working_copy::{WorkingCopy, remote};

/// Number of files whose versions are downloaded together.
const FETCHED_AT_A_TIME: usize = 8;

const NO_KEY: &str =
    "no key matches this file: merge its rows with `--key PATTERN=COLUMNS`, or take it whole with `--take`";
const NOT_ASKED_FOR: &str = "only the repository's key matches this file, and the pull does not use it: merge its rows with \
                             `--tables combine`, or take it whole with `--take`";
const NO_ROWS: &str = "this file cannot be merged by rows: only CSV, TSV and JSON Lines files can";

/// The merged rows of a file.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct MergedFile {
    /// The branch's version, of which the result is a local change.
    pub(super) version: Version,
    /// The place of the result in the preview's temporary file.
    pub(super) bytes: Range<u64>,
}

/// A conflict of a file of rows.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct UnmergedFile {
    /// Its path in the repository.
    pub(crate) object: String,
    /// It has key columns only if a merge was tried.
    pub(crate) rows: RowConflicts,
    /// Whether the user has given keys, and none of them matches it.
    pub(crate) is_missed: bool,
}

/// A file whose rows are to be merged.
struct KeyedFile {
    path: String,
    /// Its path in the repository.
    object: String,
    key: Vec<String>,
    format: Format,
    stamp: Stamp,
    /// The branch's version.
    version: Version,
}

impl MergedFile {
    pub(crate) fn size(&self) -> u64 {
        self.bytes.end - self.bytes.start
    }

    /// Returns the change that it will be. Only its size is known.
    pub(crate) fn to_change(&self) -> Change {
        Change::Modified(Stamp { size: self.size(), modified: 0, touched: 0, inode: 0 })
    }
}

impl WorkingCopy {
    /// Decides anew about each overlap that has a key. If its rows cannot be merged, it is a conflict whichever side is preferred: the
    /// user expects to lose only conflicting cells, and not a whole side. So is a file of rows that the user's keys miss, because a
    /// pattern may be mistyped.
    ///
    /// # Errors
    /// [`Failure::Unfit`] if a choice of rows matches no conflict. Errors of the server and of the disk.
    pub(super) async fn merge_rows(
        &self,
        preview: &mut Preview,
        goal: &Goal,
        console: &mut Console,
    ) -> Result<(), Failure> {
        let Some(decisions) = &goal.decisions else { return Ok(()) };
        let files = self.find_keyed_files(preview, goal, decisions).await?;
        let mut used = BTreeSet::new();
        if !files.is_empty() {
            let results = Arc::new(tempfile::tempfile().map_err(Failure::local("create a temporary file"))?);
            self.settle_files(&files).await;
            for batch in files.chunks(FETCHED_AT_A_TIME) {
                let fetched = self.fetch_batch(batch, goal, console).await;
                for (file, versions) in batch.iter().zip(fetched) {
                    let merged =
                        self.merge_file(file, versions, (decisions, goal.prefer), &results, console).await;
                    let found = merged.as_ref().ok().map(|merged| &merged.found);
                    used.extend(list_used(list_choices(decisions, file), found));
                    preview.plan.record_merge(file, merged)?;
                }
            }
            preview.merged_data = Some(results);
        }
        match decisions.row_choices.iter().enumerate().find(|(index, _)| !used.contains(index)) {
            Some((_, choice)) => Err(refuse_unused(choice)),
            None => Ok(()),
        }
    }

    /// Returns the overlaps whose rows are to be merged, and tells the plan why its other conflicts of such files are not.
    async fn find_keyed_files(
        &self,
        preview: &mut Preview,
        goal: &Goal,
        decisions: &Decisions,
    ) -> Result<Vec<KeyedFile>, Failure> {
        let Preview { plan, scan, targets, .. } = preview;
        let mut edited = Vec::new();
        for path in plan.overlaps.iter().filter(|_| decisions.combines != Some(false)) {
            if let (Some(stamp), Some(Some(version))) = (scan.changes[path].stamp(), targets.get(path)) {
                edited.push((path.clone(), stamp, version.clone()));
            }
        }
        if edited.is_empty() {
            return Ok(Vec::new());
        }
        let of_repository = decisions.load_repository_keys(&self.client, &goal.source.repository).await?;
        let mut candidates = Vec::new();
        for (path, stamp, version) in edited {
            let object = format!("{}{path}", goal.source.prefix);
            // As on the server, a Delta log is no data, whatever the keys match.
            if table_of_log(&object).is_some() {
                continue;
            }
            let named = of_repository.keys.columns_of(&object);
            let key = decisions.keys.columns_of(&object).or(named.filter(|_| of_repository.are_asked_for));
            let key = key.map(<[String]>::to_vec).ok_or(if named.is_some() { NOT_ASKED_FOR } else { NO_KEY });
            match key {
                Err(_) if decisions.keys.is_empty() && find_row_format(&path, "").is_none() => {}
                Err(reason) if decisions.keys.is_empty() => plan.explain(&path, &object, reason, false),
                key => candidates.push((path, object, key, stamp, version)),
            }
        }
        let paths = candidates.iter().map(|(path, ..)| path.as_str()).collect();
        let entries =
            remote::entries(&self.client, &goal.source, &goal.commit, &paths, self.index.rows.len()).await?;
        let mut files = Vec::new();
        for (path, object, key, stamp, version) in candidates {
            let content_type = entries.get(&path).map_or("", |entry| entry.content_type.as_str());
            match (find_row_format(&path, content_type), key) {
                (Some(format), Ok(key)) => {
                    files.push(KeyedFile { path, object, key, format, stamp, version });
                }
                (Some(_), Err(reason)) => {
                    plan.withdraw(&path);
                    plan.conflicts.insert(path.clone());
                    plan.explain(&path, &object, reason, true);
                }
                (None, Ok(_)) => plan.explain(&path, &object, NO_ROWS, false),
                (None, Err(_)) => {}
            }
        }
        Ok(files)
    }

    /// Waits until any edit of the files gives them other stamps, so that one which the merge does not read is noticed.
    async fn settle_files(&self, files: &[KeyedFile]) {
        let now = self.clock.now();
        let wait =
            files.iter().filter(|file| !file.stamp.is_settled(now)).map(|file| file.stamp.step()).max();
        if let Some(wait) = wait {
            tokio::time::sleep(wait).await;
        }
    }

    async fn fetch_batch(
        &self,
        files: &[KeyedFile],
        goal: &Goal,
        console: &mut Console,
    ) -> Vec<Result<(Option<File>, File), TransferError>> {
        let base_size = |file: &KeyedFile| self.index.rows.get(&file.path).map_or(0, |row| row.version.size);
        let bytes = files.iter().map(|file| base_size(file) + file.version.size).sum();
        let (meter, mut fetches) = (Meter::start(console, Some(bytes)), Vec::new());
        for file in files {
            fetches.push(Box::pin(self.fetch_versions(&file.path, &goal.commit, &meter)));
        }
        let fetched = join_all(fetches).await;
        meter.finish();
        fetched
    }

    async fn merge_file(
        &self,
        file: &KeyedFile,
        versions: Result<(Option<File>, File), TransferError>,
        (decisions, prefer): (&Decisions, Prefer),
        results: &Arc<File>,
        console: &mut Console,
    ) -> Result<LocalMergeResult, TransferError> {
        let (base, source) = versions?;
        let mut fallback = match prefer {
            Prefer::Neither => None,
            Prefer::Folder => Some(MergeSide::Destination),
            Prefer::Target | Prefer::TargetEverywhere => Some(MergeSide::Source),
        };
        let mut named = Vec::new();
        for (_, choice) in list_choices(decisions, file) {
            match convert_choice(choice) {
                Some(decision) => named.push(decision),
                None => fallback = Some(convert_side(choice.side)),
            }
        }
        let merge = LocalMerge {
            path: file.path.clone(),
            format: file.format.clone(),
            key: file.key.clone(),
            base,
            destination: File::open(self.folder.join(&file.path))?,
            source,
            decisions: named,
            fallback,
            seed: u64::from_be_bytes(self.random.bytes()),
        };
        Spinner::start(console).set_message(&format_args!("merging the rows of {}", Plain(&file.path)));
        let merged = merge.run(results).await;
        console.bar.finish_and_clear();
        for note in merged.iter().flat_map(|merged| &merged.found.notes) {
            console.warn(&format!("{}: {note}", file.path));
        }
        merged
    }
}

impl Plan {
    /// Says why the rows of a file were not merged, if it is a conflict.
    fn explain(&mut self, path: &str, object: &str, reason: &str, is_missed: bool) {
        if self.conflicts.contains(path) {
            let rows = RowConflicts { reason: reason.to_owned(), ..RowConflicts::default() };
            self.row_conflicts
                .insert(path.to_owned(), UnmergedFile { object: object.to_owned(), rows, is_missed });
        }
    }

    fn record_merge(
        &mut self,
        file: &KeyedFile,
        merged: Result<LocalMergeResult, TransferError>,
    ) -> Result<(), Failure> {
        let (path, version) = (file.path.clone(), file.version.clone());
        self.withdraw(&path);
        let mut rows = RowConflicts { key_columns: file.key.clone(), ..RowConflicts::default() };
        match merged.map(|merged| (merged.found.outcome, merged.bytes, merged.equals_source)) {
            Ok((MergeOutcome::Merged { .. }, _, true)) => {
                self.fetch.insert(path, version);
                return Ok(());
            }
            Ok((MergeOutcome::Merged { .. }, bytes, false)) => {
                self.merge.insert(path, MergedFile { version, bytes });
                return Ok(());
            }
            Ok((MergeOutcome::Conflicts { total, first }, ..)) => {
                rows.total = total;
                rows.conflicts = first.into_iter().map(convert_conflict).collect();
            }
            Err(TransferError::File(cause)) => {
                rows.reason = format!("this file cannot be merged by rows: {cause}");
            }
            Err(TransferError::All(failure)) => return Err(failure),
        }
        self.conflicts.insert(path.clone());
        self.row_conflicts.insert(path, UnmergedFile { object: file.object.clone(), rows, is_missed: false });
        Ok(())
    }
}

/// Returns the choices that are about a file, with their indexes.
fn list_choices<'a>(decisions: &'a Decisions, file: &KeyedFile) -> Vec<(usize, &'a ConflictChoice)> {
    decisions
        .row_choices
        .iter()
        .enumerate()
        .filter(|(_, choice)| choice.pattern.matches(&file.object))
        .collect()
}

/// Returns the indexes of the choices that decided something in a file. If it has no result, the reason matters more than its choices.
fn list_used(choices: Vec<(usize, &ConflictChoice)>, found: Option<&RowMerge>) -> Vec<usize> {
    let (named, for_the_rest): (Vec<_>, Vec<_>) =
        choices.into_iter().partition(|(_, choice)| convert_choice(choice).is_some());
    let is_used = |place: &usize| found.is_none_or(|found| !found.unused_decisions.contains(place));
    let named = named.into_iter().enumerate().filter(|(place, _)| is_used(place)).map(|(_, choice)| choice);
    let for_the_rest = for_the_rest.into_iter().filter(|_| found.is_none_or(|found| found.decided > 0));
    named.chain(for_the_rest).map(|(index, _)| index).collect()
}

fn refuse_unused(choice: &ConflictChoice) -> Failure {
    let RowChoice { key, column } = choice.row.clone().unwrap_or_default();
    let row = if key.is_empty() { String::new() } else { format!(", row '{}'", key.join(",")) };
    let column = column.map(|name| format!(", column '{name}'")).unwrap_or_default();
    Failure::Unfit(format!(
        "nothing was done, because --take-row matches no conflict of rows in '{}'{row}{column}: without it, the command lists \
         the conflicts with their options",
        choice.pattern
    ))
}
