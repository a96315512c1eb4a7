//! Differences in how the rows are stored.

use std::collections::BTreeSet;

use crate::job::Format;
use crate::rows::Rows;
use crate::sentences::Sentences;

/// Returns those that matter whether or not the rows changed.
pub(super) fn differences(sides: &[Rows; 2]) -> Vec<String> {
    if sides.iter().any(|side| side.set.files.is_empty()) {
        return Vec::new();
    }
    let ([before, after], mut found) = (sides.each_ref().map(|side| &side.survey), Sentences::default());
    for (name, new) in &after.dialects {
        let old = before.dialects.get(name).or_else(|| before.dialects.values().next());
        old.into_iter().flat_map(|old| old.changes(new)).for_each(|change| found.add(&change));
    }
    for (aspect, new) in &after.storage {
        if let Some(old) = before.storage.get(aspect).filter(|old| *old != new) {
            let [old, new] =
                [old, new].map(|all| all.iter().map(String::as_str).collect::<Vec<_>>().join(" and "));
            found.add(&format!("The {aspect} changed from {old} to {new}."));
        }
    }
    let keys: BTreeSet<_> = before.metadata.keys().chain(after.metadata.keys()).collect();
    let changed = keys.into_iter().filter(|key| before.metadata.get(*key) != after.metadata.get(*key));
    let changed: Vec<_> = changed.map(|key| format!("'{key}'")).collect();
    if !changed.is_empty() {
        found.add(&format!("The metadata in the footer differs in {}.", changed.join(", ")));
    }
    found.to_vec()
}

/// Adds why there are different files for the same rows. There is always a reason if there are files.
pub(super) fn explain_same_rows([before, after]: &[Rows; 2], reasons: &mut Vec<String>) {
    let files = ("files", before.set.files.len() as u64, after.set.files.len() as u64);
    let totals = after
        .survey
        .totals
        .iter()
        .filter_map(|(things, new)| Some((*things, *before.survey.totals.get(things)?, *new)));
    for (things, old, new) in [files].into_iter().chain(totals).filter(|(_, old, new)| old != new) {
        reasons.push(format!("The number of {things} changed from {old} to {new}."));
    }
    if let Some(file) = after.set.files.first().filter(|_| reasons.is_empty()) {
        let such_as = match file.format {
            Format::Parquet => "encodings, pages, statistics, the level of compression or the sign of a zero",
            Format::Csv(_) => "quoting, line ends, blank lines or the level of compression",
            Format::JsonLines(_) => {
                "spaces, escapes, the order of names, the spelling of numbers, omitted nulls or the level of compression"
            }
        };
        reasons.push(format!("The files differ at most in their names and in how they write the same values, such as {such_as}."));
    }
}
