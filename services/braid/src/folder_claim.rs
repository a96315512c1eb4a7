//! Ties an external key-value store to the one data folder that has its files.
//!
//! The folder has a random id. The row `F` is a format byte, then the 16 bytes of that id, then the folder's path for messages.

use anyhow::{Context, bail, ensure};
use braid_kv::{Kv, Mode, Outcome};
use braid_metadata::Metadata;
use braid_objects::Stores;
use braid_types::Random;
use bytes::Bytes;

use crate::data_folder::DataFolder;
use crate::upgrade::find_repository;

const KEY: &[u8] = b"F";
const FORMAT: u8 = 1;
const WAY_OUT: &str =
    "start the server with that folder as --data. Several servers need a bucket, which --storage names";

/// Refuses a folder other than that of the store's files. The first folder that fits the store becomes that one.
pub(crate) async fn claim(
    folder: &DataFolder,
    kv: &dyn Kv,
    metadata: &Metadata,
    stores: &dyn Stores,
    random: &dyn Random,
) -> anyhow::Result<()> {
    let (id, path) = (folder.id(random)?, std::path::absolute(folder.path())?.display().to_string());
    loop {
        let mut txn = kv.begin(Mode::Optimistic).await?;
        if let Some(row) = txn.get(KEY).await? {
            return check(&row, &id, &path);
        }
        // An earlier release, or a move, has filled the store without this row.
        find_repository(metadata, stores).await.with_context(|| {
            format!("the files of this key-value store are in another folder than '{path}': {WAY_OUT}")
        })?;
        txn.put(Bytes::from_static(KEY), [&[FORMAT][..], &id, path.as_bytes()].concat().into());
        match txn.commit().await {
            Outcome::Committed(_) => return Ok(()),
            Outcome::Refused(error) => return Err(error.into()),
            Outcome::Conflict(_) | Outcome::Unknown(_) => {}
        }
    }
}

fn check(row: &[u8], id: &[u8; 16], path: &str) -> anyhow::Result<()> {
    let Some((stored, first_path)) = row.strip_prefix(&[FORMAT]).and_then(<[u8]>::split_first_chunk::<16>)
    else {
        bail!("the stored record of the data folder does not have format {FORMAT}");
    };
    ensure!(
        stored == id,
        "the files of this key-value store are in another data folder than '{path}', which was first used as '{}': {WAY_OUT}",
        String::from_utf8_lossy(first_path)
    );
    Ok(())
}
