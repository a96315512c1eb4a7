//! Applying changes to a shard's counts. Only an object that may have lost its last reference is looked up in them.

use braid_boxed::boxed;
use braid_types::Result;

use super::{CountShard, Outcome};
use crate::counts::{CountsWriter, checked_count};
use crate::object_rows::ObjectRow;
use crate::run::{Cursor, LedgerFiles, Lookup, Merged, Row, RunWriter};

#[boxed]
pub(super) async fn count_shard(files: &LedgerFiles, task: &CountShard) -> Result<Outcome> {
    let store = &files.store;
    let runs = &task.changes.runs;
    let mut cursors: Vec<_> = runs.iter().map(|run| Cursor::scan(store, run)).collect();
    cursors.push(Cursor::of_rows(store, task.rows.clone()));
    let mut changes = Merged::new(cursors);
    let mut old_counts = Lookup::<ObjectRow>::new(store, &task.counts);
    let mut old_unreferenced = Lookup::<ObjectRow>::new(store, task.unreferenced.as_slice());

    let rows = runs.iter().map(|run| run.rows).sum::<u64>() + task.rows.len() as u64;
    let mut output = files.output();
    let mut counts = CountsWriter::new(files, task.counts.clone(), rows);
    let mut unreferenced = RunWriter::new();
    while let Some(mut change) = changes.next().await? {
        let mut has_new_place = false;
        if !change.is_live {
            let old = old_counts.get(change.key()).await?.unwrap_or_default();
            change.is_live = checked_count(old.references + change.references)? > 0;
            has_new_place = change.is_live && change.place > old.place;
            change.place = change.place.max(old.place);
        }
        if !change.is_live {
            unreferenced.push(&mut output, change.without_references()).await?;
        } else if let Some(revived) = old_unreferenced.get(change.key()).await? {
            change.place = change.place.max(revived.place);
            unreferenced.push(&mut output, change.count(1)).await?;
        }
        if change.references != 0 || has_new_place {
            counts.push(&mut output, change.count(change.references)).await?;
        }
    }
    let counts = counts.finish(&mut output).await?;
    let unreferenced = unreferenced.finish(&mut output).await?;
    output.flush().await?;
    Ok(Outcome { counts, unreferenced, ..Outcome::default() })
}
