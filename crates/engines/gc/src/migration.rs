//! Migration of the ledgers of releases up to 0.4, in which each shard is one block with all its rows.

use braid_boxed::boxed;
use braid_types::Result;
use prost::Message;

use crate::file_table::FileRow;
use crate::ledger::Ledger;
use crate::manifest::{Manifest, RowList, Shard};
use crate::object_rows::ObjectRow;
use crate::run::{LedgerFiles, Row, RunWriter};
use crate::tree_reader::Progress;

#[derive(Message)]
struct WholeShard<R: Row> {
    #[prost(message, repeated, tag = "1")]
    rows: Vec<R>,
}

impl Ledger {
    /// Writes such a ledger as runs. All counts stay, and so do the times at which rows were condemned.
    #[boxed]
    pub(crate) async fn migrate(&mut self, progress: &dyn Progress) -> Result<()> {
        let Some(files) = &self.manifest.unmigrated_files else { return Ok(()) };
        let files = Some(migrate_shard::<FileRow>(&self.files, files).await?);
        let mut migrated = Manifest { files, ..Manifest::default() };
        for (number, objects) in &self.manifest.unmigrated_objects {
            migrated.objects.insert(*number, migrate_shard::<ObjectRow>(&self.files, objects).await?);
            progress.step(0).await?;
        }
        self.manifest = migrated;
        Ok(())
    }
}

async fn migrate_shard<R: Row>(files: &LedgerFiles, old: &RowList) -> Result<Shard> {
    let part = old.unmigrated.as_ref().ok_or_else(|| braid_files::damaged("*.zst", "a shard has no file"))?;
    let mut rows = part.message::<WholeShard<R>>(&*files.store).await?.rows;
    rows.sort_unstable_by_key(R::key);
    let mut output = files.output();
    let mut counts = RunWriter::new();
    let mut unreferenced = RunWriter::new();
    for row in rows {
        let writer = if row.references() == 0 { &mut unreferenced } else { &mut counts };
        writer.push(&mut output, row).await?;
    }
    let counts = Vec::from_iter(counts.finish(&mut output).await?);
    let run = unreferenced.finish(&mut output).await?;
    output.flush().await?;
    // Those releases compute fingerprints in another way. Without one, the rows are judged again.
    Ok(Shard { counts, unreferenced: RowList { unmigrated: None, pins: None, run, ..*old } })
}
