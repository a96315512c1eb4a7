//! The layout of a new store, which is written in one transaction with its installation record.
//!
//! Of processes that start together, the one that writes the record therefore decides. All must read the layout after
//! they have seen the record.

use braid_boxed::boxed;
use braid_kv::{Kv, KvError, Layout, Mode, Outcome, Snapshot, insert_layout, is_spread};
use braid_types::DataFormat;
use bytes::Bytes;

use super::{Installation, InstallationError, KEY, check};

/// Creates an installation with this layout, unless the store has an installation already.
#[boxed]
pub async fn create_spread(kv: &dyn Kv, home: &str, layout: &Layout) -> Result<(), KvError> {
    loop {
        let mut txn = kv.begin(Mode::Optimistic).await?;
        if txn.get(KEY).await?.is_some() {
            return Ok(());
        }
        insert_layout(&mut *txn, layout).await?;
        let record = Installation { data_format: DataFormat::NEWEST, home: home.to_owned() };
        txn.insert(Bytes::from_static(KEY), record.encode());
        // After any other outcome, the next read tells whether there is a record.
        if let Outcome::Refused(error) = txn.commit().await {
            return Err(error);
        }
    }
}

/// Checks that the store's installation, if it has one, is spread or not as `wants_spread` says.
#[boxed]
pub async fn check_layout(
    snapshot: &dyn Snapshot,
    home: &str,
    wants_spread: bool,
) -> Result<(), InstallationError> {
    match check(snapshot, home).await {
        Err(InstallationError::Absent { .. }) => return Ok(()),
        // A move or an upgrade must be able to go on.
        Err(error) if error.needs_upgrade() => {}
        Err(InstallationError::Leaving { .. } | InstallationError::Moved { .. }) => {}
        checked => checked?,
    }
    let is_spread = is_spread(snapshot).await?;
    if is_spread != wants_spread {
        return Err(InstallationError::OtherLayout { home: home.to_owned(), is_spread });
    }
    Ok(())
}
