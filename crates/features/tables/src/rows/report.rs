//! The result of a diff, from its plan, and within the size of a message.

use braid_wire::{RowDiff, RowSource};

use super::plan::{RowDiffPlan, describe_obstacles};

/// Returns what a plan tells without reading rows.
pub(super) fn outline(plan: RowDiffPlan) -> RowDiff {
    let mut diff = RowDiff::default();
    [diff.before, diff.after] = plan
        .sides
        .each_ref()
        .map(|side| Some(RowSource::new(side.format_name()?, side.files.len() as u64, 0_u64)));
    diff.differs = diff.before.is_none() || diff.after.is_none();
    diff.skipped_files = plan.skipped_files;
    diff.not_compared = [plan.not_compared, describe_obstacles(&plan.sides)].concat();
    diff.other_differences = plan.other_differences;
    diff
}

/// Leaves out the examples that make a result larger than `bytes`. Each kind of change gets an equal share.
pub(super) fn fit(diff: &mut RowDiff, bytes: usize) {
    let columns = diff.columns.iter().flat_map(|column| column.before.iter().chain(&column.after));
    let fixed: usize = columns
        .map(|column| 32 + column.name.len() + column.kind.len() + column.min.len() + column.max.len())
        .sum();
    let (share, count, mut used) = (bytes.saturating_sub(fixed) / 3, diff.examples.len(), [0; 4]);
    diff.examples.retain(|example| {
        let cells = example.before.iter().chain(&example.after).flat_map(|row| &row.cells);
        let used =
            &mut used[2 * usize::from(example.before.is_some()) + usize::from(example.after.is_some())];
        *used += cells.map(|cell| 8 + cell.as_ref().map_or(0, String::len)).sum::<usize>();
        *used <= share
    });
    if diff.examples.len() < count {
        diff.notes.push(format!("Only {} of {count} examples fit into the result.", diff.examples.len()));
    }
}
