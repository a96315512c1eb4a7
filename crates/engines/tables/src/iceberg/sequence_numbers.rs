//! The data sequence numbers of merged files. They decide which delete files apply to which data files, so each pair that the
//! source has must keep its order.

use std::collections::{BTreeSet, HashMap};

use braid_types::Result;

use super::divergence::{FileFacts, FileSet};
use crate::error::conflict;
use crate::plan::FileId;

/// The numbers of a new snapshot and of its files.
pub(super) struct Numbering {
    pub(super) snapshot: i64,
    pub(super) files: HashMap<FileId, i64>,
}

/// Returns the highest number of a data file to which a delete file applies.
pub(super) fn reach(deletes: &FileFacts) -> i64 {
    deletes.numbers.sequence.saturating_sub(deletes.deletes_by_equality.into())
}

/// Numbers the files that a snapshot adds after the number `last`. `added` and `in_source` have the source's numbers. `present`
/// has the destination's files that stay, as far as they can matter.
pub(super) fn number(
    added: &FileSet,
    present: &FileSet,
    in_source: &FileSet,
    last: i64,
) -> Result<Numbering> {
    let equality: Vec<_> = added.values().filter(|file| file.deletes_by_equality).collect();
    let levels = Vec::from_iter(equality.iter().map(|file| file.numbers.sequence).collect::<BTreeSet<_>>());
    let fresh =
        |number: i64| last.saturating_add(1 + levels.partition_point(|level| *level <= number) as i64);
    let misplaced = |file: &str| {
        conflict(format_args!("its equality deletes would apply to '{file}' differently than in the source"))
    };
    let is_spared = |file: &FileFacts| {
        equality.iter().any(|deletes| {
            deletes.partition.overlaps(&file.partition) && file.numbers.sequence > reach(deletes)
        })
    };
    if let Some((file, _)) =
        present.iter().find(|(file, facts)| facts.is_data && in_source.get(*file).is_some_and(is_spared))
    {
        return Err(misplaced(file));
    }
    let deletes: Vec<_> = present
        .iter()
        .filter(|(_, facts)| !facts.is_data)
        .map(|(id, facts)| (facts, in_source.get(id)))
        .collect();
    let mut files = HashMap::new();
    for (id, file) in added {
        let (mut lowest, mut highest) = (0, fresh(file.numbers.sequence));
        for (here, there) in
            deletes.iter().filter(|(here, _)| file.is_data && here.partition.overlaps(&file.partition))
        {
            if there.is_some_and(|there| file.numbers.sequence <= reach(there)) {
                highest = highest.min(reach(here));
            } else if here.deletes_by_equality {
                lowest = lowest.max(here.numbers.sequence);
            }
        }
        if lowest > highest || highest <= last && is_spared(file) {
            return Err(misplaced(id));
        }
        files.insert(id.clone(), highest);
    }
    Ok(Numbering { snapshot: fresh(i64::MAX), files })
}
