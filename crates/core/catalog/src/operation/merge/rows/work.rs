//! Having the store merge rows: once for equal requests, and outside of a branch's queue if that takes long.
//!
//! A process remembers each outcome. So a merge that is planned again, retried, or made after its preview gets the very same object.
//! A plan that finds much work *puts it off*: it fails, its caller's task does the work, and the request enters the queue again.
//! Correctness rests on neither, because equal requests get equal rows.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_tree::{Record, Side};
use braid_types::{Code, Entry, Error, IdentityHasher, Result};
use futures::future::try_join_all;
use parking_lot::Mutex;

use super::EXPLAINED_FILES;
use crate::context::Context;
use crate::operation::merge::disputes::erased_data::ErasedRecords;
use crate::ports::row_merge::{BaseVersion, FileVersions, MergedRows, RowMerge, RowOutcome};
use crate::ports::table_store::TableStore;
use crate::scope::Scope;

/// Number of files whose rows are merged concurrently.
pub(super) const MERGED_AT_ONCE: usize = 4;

/// The most data that is merged within a queue. Each file counts for [`FILE_COST_BYTES`] more, for its round trips.
const MAX_QUEUED_BYTES: u64 = 16 << 20;
const FILE_COST_BYTES: u64 = 1 << 20;

/// Number of times that a request may leave its queue. Then it works there, so that others' changes of its files cannot starve it.
const MAX_ROUNDS: usize = 4;

/// Longest time for which written data is used again. Nothing but its age keeps it from GC.
const MAX_REUSE: Duration = Duration::from_secs(3600);

const LOST_DATA: &str = "the data of one of its versions is missing or damaged";

/// The subject of an error that never leaves the catalog. No path is like it.
const PUT_OFF: &str = "\0rows";

/// One stay of a request in a queue. By default, work is never put off.
#[derive(Debug, Clone, Default)]
pub(crate) struct RowRound {
    /// Takes the work that is put off.
    backlog: Option<Arc<Mutex<Vec<RowMerge>>>>,
    /// Takes what the caller is told about the merged files, by path. It may quote them, so no commit has it.
    notes: Arc<Mutex<BTreeMap<String, String>>>,
    /// Whether the request has been in the queue before.
    pub(crate) is_repeated: bool,
    /// Whether it runs for another process, whose caller hears no notes.
    pub(crate) is_forwarded: bool,
}

impl RowRound {
    /// Fails if the work can be done outside of the queue.
    pub(super) fn put_off(&self, merges: &[&RowMerge]) -> Result<()> {
        let Some(backlog) = &self.backlog else { return Ok(()) };
        *backlog.lock() = merges.iter().copied().cloned().collect();
        Err(build_put_off_error())
    }

    /// Fails if they would be lost. The process that received the request then makes the merge.
    pub(super) fn keep_notes(&self, notes: BTreeMap<String, String>, visible: &PathFilter) -> Result<()> {
        if self.is_forwarded && !notes.is_empty() {
            return Err(build_put_off_error());
        }
        self.notes
            .lock()
            .extend(notes.into_iter().filter(|(path, _)| visible.contains(path)).take(EXPLAINED_FILES));
        Ok(())
    }
}

fn build_put_off_error() -> Error {
    Error::new(Code::Busy, PUT_OFF, "rows are merged outside of the queue")
}

/// Returns whether a plan has failed only to have rows merged first.
pub(crate) fn is_put_off(error: &Error) -> bool {
    error.subject() == PUT_OFF
}

/// Makes attempts at a request until one puts nothing off, and does the work of each in between.
pub(crate) async fn run_in_rounds<T, F: Future<Output = Result<T>>>(
    context: &Context,
    scope: &dyn Scope,
    attempt: impl Fn(RowRound) -> F,
) -> Result<T> {
    let (mut rounds, mut is_in_doubt) = (0, false);
    let error = loop {
        let backlog = Arc::<Mutex<Vec<RowMerge>>>::default();
        let round = RowRound {
            backlog: (rounds < MAX_ROUNDS).then(|| Arc::clone(&backlog)),
            notes: Arc::default(),
            is_repeated: rounds > 0,
            is_forwarded: false,
        };
        let notes = Arc::clone(&round.notes);
        match attempt(round).await {
            Ok(done) => {
                for (path, note) in notes.lock().iter() {
                    scope.warn(&format!("about the merged rows of '{path}': {note}"));
                }
                return Ok(done);
            }
            Err(error) if is_put_off(&error) => is_in_doubt |= error.may_have_happened(),
            Err(error) => break error,
        }
        let merges = std::mem::take(&mut *backlog.lock());
        if let Err(error) = work_off(context, merges).await {
            break error;
        }
        rounds += 1;
    };
    Err(if is_in_doubt { error.that_may_have_happened() } else { error })
}

#[boxed]
async fn work_off(context: &Context, merges: Vec<RowMerge>) -> Result<()> {
    let Some(store) = context.parts.tables.as_deref() else { return Ok(()) };
    for group in merges.chunks(MERGED_AT_ONCE) {
        let group: Vec<_> = group.iter().collect();
        merge_files(context, store, &group).await?;
    }
    Ok(())
}

/// Returns whether the outcomes that are not known would take long to get.
pub(super) fn is_long(context: &Context, merges: &[&RowMerge]) -> bool {
    let unknown = merges.iter().filter(|merge| recall(context, merge).is_none());
    let costs = unknown.map(|merge| merge.versions.count_bytes().saturating_add(FILE_COST_BYTES));
    costs.fold(0, u64::saturating_add) > MAX_QUEUED_BYTES
}

/// Returns the outcomes of some files, which are merged concurrently.
pub(super) async fn merge_files(
    context: &Context,
    store: &dyn TableStore,
    merges: &[&RowMerge],
) -> Result<Vec<Arc<RowOutcome>>> {
    let each: Vec<_> = merges.iter().map(|merge| merge_file(context, store, merge)).collect();
    try_join_all(each).await
}

async fn merge_file(context: &Context, store: &dyn TableStore, merge: &RowMerge) -> Result<Arc<RowOutcome>> {
    if let Some(outcome) = recall(context, merge) {
        return Ok(outcome);
    }
    let began = context.now();
    let outcome = match store.merge_rows(merge).await {
        // This is not remembered, because the data may be put back.
        Err(error) if matches!(error.code(), Code::DataNotFound | Code::Corrupt) => {
            return Ok(Arc::new(RowOutcome::without_choices(MergedRows::Refused(LOST_DATA.to_owned()))));
        }
        outcome => Arc::new(outcome?),
    };
    context.row_outcomes.insert(identify(merge), (began, Arc::clone(&outcome)));
    Ok(outcome)
}

/// Returns an outcome for which no data needs to be read.
fn recall(context: &Context, merge: &RowMerge) -> Option<Arc<RowOutcome>> {
    if let Some(side) = merge.versions.find_leading_side() {
        return Some(Arc::new(RowOutcome::without_choices(MergedRows::Unchanged(side))));
    }
    let (began, outcome) = context.row_outcomes.get(&identify(merge))?;
    let is_usable = match &outcome.rows {
        MergedRows::Unwritten => merge.is_trial,
        MergedRows::Written(entry) => {
            let record = Record::new(merge.path.to_string(), entry);
            context.now().since(began) < MAX_REUSE.min(context.settings.upload_grace / 2)
                && ErasedRecords::of(context, &merge.repository).find(Some(&record)).is_none()
        }
        MergedRows::Refused(_) | MergedRows::Conflicts { .. } | MergedRows::Unchanged(_) => true,
    };
    is_usable.then_some(outcome)
}

/// Hashes all that decides the outcome of a merge.
fn identify(merge: &RowMerge) -> [u8; 32] {
    let RowMerge { repository, path, versions, key_columns, choices, rest, content_type, is_trial: _ } =
        merge;
    let rest = match rest {
        None => "",
        Some(Side::Dest) => "destination",
        Some(Side::Source) => "source",
    };
    let hasher = IdentityHasher::new().bytes(repository.id.as_bytes());
    let hasher = hasher.strings(&[path.as_str(), content_type.as_str(), rest]).strings(key_columns);
    choices
        .iter()
        .fold(identify_versions(hasher, versions), |hasher, choice| choice.identify(hasher))
        .finish()
}

/// Equal content at another address is another version, because an erasure reaches a merged file through the addresses of its sides.
fn identify_versions(hasher: IdentityHasher, versions: &FileVersions) -> IdentityHasher {
    let add = |hasher: IdentityHasher, entry: &Entry| hasher.bytes(&entry.identity()).string(&entry.address);
    let hasher = match &versions.base {
        BaseVersion::Absent => hasher.int64(0),
        BaseVersion::Stored(entry) => add(hasher.int64(1), entry),
        BaseVersion::Merged(versions) => identify_versions(hasher.int64(2), versions),
    };
    add(add(hasher, &versions.destination), &versions.source)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_forwarded_merge_with_notes_goes_back_to_its_origin() {
        let round = RowRound { is_forwarded: true, ..RowRound::default() };
        round.keep_notes(BTreeMap::new(), &PathFilter::ALL).unwrap();
        let notes = BTreeMap::from([("a.csv".to_owned(), "The order of rows was dropped.".to_owned())]);
        assert!(is_put_off(&round.keep_notes(notes, &PathFilter::ALL).unwrap_err()));
    }
}
