//! Names that are a file on one side and a directory on the other. In a file system, the file hides the directory.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_tree::{Record, Side, hides_directory, key_after};
use braid_types::Result;
use bytes::Bytes;

use super::{Doubt, Doubts};
use crate::operation::merge::scan::changed_ranges::end_of;
use crate::operation::merge::sides::{MergeRules, MergeSite};
use crate::ports::table_merge::Trees;

/// Adds the doubts about those of the names that only the merge would give to both a file and a directory.
#[boxed]
pub(crate) async fn doubt_hidden_directories(
    site: MergeSite<'_>,
    trees: Trees,
    rules: MergeRules<'_>,
    names: &BTreeSet<Bytes>,
    doubts: &mut Doubts,
) -> Result<()> {
    for name in names {
        let directory = Bytes::from([name, &b"/"[..]].concat());
        let is_in_doubt = would_have(site, trees, rules, name, key_after(name)).await?
            && would_have(site, trees, rules, &directory, end_of(&directory)).await?
            && !hides_directory(site.ranges, trees.destination, name).await?
            && !hides_directory(site.ranges, trees.source, name).await?;
        if !is_in_doubt {
            continue;
        }
        let doubt = Doubt::HiddenDirectory { name: name.clone() };
        doubts.insert(name.clone(), doubt.clone());
        if rules.overrules_all_doubts() {
            continue;
        }
        // The directory's paths are in doubt too, so that a choice of sides gives either the file or the directory.
        let mut differing = site.diff(trees.destination, trees.source).under(&directory);
        while let Some(file) = differing.next().await? {
            site.memory.keep(1, file.key.len())?;
            doubts.insert(Bytes::copy_from_slice(&file.key), doubt.clone());
        }
    }
    Ok(())
}

/// Returns whether the plain result would have a path in an interval, however its open conflicts are resolved.
async fn would_have(
    site: MergeSite<'_>,
    trees: Trees,
    rules: MergeRules<'_>,
    from: &Bytes,
    until: Bytes,
) -> Result<bool> {
    let [mut ours, mut changes] = [(None, trees.destination), (trees.base, trees.source)]
        .map(|(left, right)| site.diff(left, right).between(from.clone(), Some(until.clone())));
    let mut next = ours.next().await?;
    while let Some(change) = changes.next().await? {
        if next.as_ref().is_some_and(|path| path.key < change.key) {
            break;
        }
        let present = next.take_if(|path| path.key == change.key).and_then(|path| path.right);
        if present.is_some() {
            next = ours.next().await?;
        }
        let is_contested = identity_of(present.as_ref()) != identity_of(change.left.as_ref());
        let stays = match if is_contested { rules.side_of(&change.key) } else { Some(Side::Source) } {
            Some(Side::Source) => change.right.is_some(),
            Some(Side::Dest) => present.is_some(),
            None => change.right.is_some() && present.is_some(),
        };
        if stays {
            return Ok(true);
        }
    }
    Ok(next.is_some())
}

fn identity_of(record: Option<&Record>) -> Option<&[u8]> {
    record.map(|record| record.value.identity())
}
