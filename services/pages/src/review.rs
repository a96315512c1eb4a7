//! Reviewing and merging changes.

pub(crate) mod changes;
pub(crate) mod checks;
pub(crate) mod commit;
pub(crate) mod compare;
pub(crate) mod conflicts;
pub(crate) mod file_change;
mod graph;
mod line_change;
pub(crate) mod log;
pub(crate) mod merge;
pub(crate) mod merge_result;
mod pinned;
mod previews;
pub(crate) mod pull;
pub(crate) mod pulls;
mod ref_labels;
mod row_change;
mod row_choices;
mod row_conflicts;
pub(crate) mod warnings;
