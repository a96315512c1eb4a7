//! The three-way merge of rows.
//!
//! 1. The three *versions* are opened, and must agree on how they are written.
//! 2. The *index* reads them all, and gives each key a number. It knows which rows a side has left *untouched*, byte for byte.
//! 3. One side *leads*: its order is that of the result. The *walk* goes through its rows, fetches those of the other versions that
//!    it needs, and combines them cell by cell.
//!
//! Each byte of the result comes from a side, except for delimiters and line ends between what no side has together.

mod cells;
mod columns;
mod combine;
mod conflicts;
mod fetch;
mod index;
mod key_table;
mod keys;
mod links;
mod order;
mod output;
mod versions;

use std::sync::Arc;

use self::columns::Columns;
use self::combine::Combiner;
use self::conflicts::Conflicts;
use self::fetch::Fetchers;
use self::index::Index;
use self::order::Order;
use self::output::Output;
use self::versions::Versions;
use crate::blobs::{Blobs, MAX_READ_BYTES, SMALL_FILE_BYTES};
use crate::decoder::Parent;
use crate::job::MergeJob;
use crate::row_merge::{MergeOutcome, RowMerge};
use crate::rows::Result;
use crate::sentences::Sentences;
use crate::table::cell;

/// The indexes of the versions in each triple.
const BASE: usize = 0;
const DESTINATION: usize = 1;
const SOURCE: usize = 2;
const VERSIONS: [usize; 3] = [BASE, DESTINATION, SOURCE];
const SIDES: [usize; 2] = [DESTINATION, SOURCE];
/// A version's buffer of bytes takes one part in this many of the memory.
const BUFFER_SHARE: u64 = 40;

struct Merge<'a> {
    job: &'a MergeJob,
    versions: &'a Versions<'a>,
    order: Order<'a>,
}

pub(crate) fn merge(job: &MergeJob, parent: &Arc<dyn Parent>) -> Result<RowMerge> {
    merge_versions(job, parent).map_err(|cause| cell(&cause))
}

fn merge_versions(job: &MergeJob, parent: &Arc<dyn Parent>) -> Result<RowMerge> {
    let read_ahead = (job.memory_bytes / BUFFER_SHARE).clamp(SMALL_FILE_BYTES, MAX_READ_BYTES);
    let blobs = Blobs::new(parent, read_ahead);
    let versions = Versions::open(job, &blobs)?;
    let index = Index::build(job, &versions)?;
    versions::check_ends(&index.ends)?;

    let mut conflicts = Conflicts::new(job);
    let repeats_of_source = conflicts.decide_repeated_keys(&versions, &index)?;
    let merge = Merge { job, versions: &versions, order: Order::new(&index, repeats_of_source) };
    let mut columns = Columns::new(&versions, &index);
    // The header comes first, but only the rows tell whether there is a conflict that brings a deleted column back.
    if columns.deletions.iter().any(|deletion| conflicts.favours_keeper(deletion)) {
        merge.walk(&mut columns, &mut Conflicts::new(job), Output::discarding())?;
        for deletion in &mut columns.deletions {
            deletion.is_undone = deletion.first_edit.is_some() && conflicts.favours_keeper(deletion);
        }
    }
    let output = match job.sends_bytes {
        true => Output::new(parent.as_ref(), versions.all[DESTINATION].form, &index.ends)?,
        false => Output::discarding(),
    };
    let merged = merge.walk(&mut columns, &mut conflicts, output)?;
    Ok(conflicts.conclude(merged, merge.list_notes()))
}

impl Merge<'_> {
    /// Returns the outcome that holds if no conflict is left.
    fn walk(&self, columns: &mut Columns, conflicts: &mut Conflicts, output: Output) -> Result<MergeOutcome> {
        let mut fetchers = Fetchers::new(self.job, self.versions, &self.order)?;
        let mut combiner = Combiner::start(self.job, self.versions, columns, conflicts, output)?;
        self.order.for_each_step(|step| combiner.combine(step, fetchers.fetch(step)?))?;
        combiner.finish(self.order.index)
    }

    fn list_notes(&self) -> Vec<String> {
        let mut notes = Sentences::default();
        for warning in self.versions.all.iter().flat_map(|version| &version.warnings) {
            notes.add(&format!(
                "{warning} If that misreads the file, check the merged rows and correct them by hand."
            ));
        }
        if self.order.is_order_of_source_lost() {
            notes.add(
                "Both sides changed the order of the rows. The merged file has that of the destination.",
            );
        }
        notes.to_vec()
    }
}

fn other(side: usize) -> usize {
    DESTINATION + SOURCE - side
}

/// Returns the side from which to take what cannot conflict, such as a spelling: the one that changed it, or else the destination.
fn choose_changed<T: PartialEq>(base: Option<&T>, destination: &T) -> usize {
    if base == Some(destination) { SOURCE } else { DESTINATION }
}

/// Returns the memory for the table of keys or for rows that wait, beside links of this size. The rest is for buffers.
fn spare_memory(job: &MergeJob, links: usize) -> Result<usize> {
    let eighth = job.memory_bytes as usize / 8;
    if links > 5 * eighth { Err(too_large(job)) } else { Ok(7 * eighth - links) }
}

fn too_large(job: &MergeJob) -> String {
    format!(
        "it has too many rows, or too many in another order, for a merge in {} MiB of memory and {} passes",
        job.memory_bytes >> 20,
        job.max_passes
    )
}
