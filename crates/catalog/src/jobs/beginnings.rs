//! The rows that are written once, when the store's data format comes to allow shared work or the reflog.

use braid_boxed::boxed;
use braid_kv::ScanOptions;
use braid_types::{Result, Time};

use crate::context::Context;
use crate::jobs::tasks::Task;
use crate::record::generation::{self, Generation};
use crate::record::lease::{self, LeaseRecord};
use crate::record::reflog::{self, ReflogStart};
use crate::record::{self, Row};
use crate::transaction::attempt::{finish, repeatable, retry};

impl Context {
    /// Divides the leases of shared tasks by repository, and lets request results expire by generation. Call it only for a
    /// store that allows `Capability::SharedWork`. It is idempotent, and cannot be undone.
    #[boxed]
    pub async fn begin_shared_work(&self) -> Result<()> {
        retry(self, || async {
            let (mut txn, divided) = (self.begin().await?, LeaseRecord::DIVIDED.encode());
            for task in Task::SHARED {
                let key = lease::key(task.name());
                if txn.get(&key).await?.as_ref() != Some(&divided) {
                    txn.put(key, divided.clone());
                }
            }
            if txn.get(&generation::key()).await?.is_none() {
                let first = Generation { since: self.now().seconds, ..Generation::default() };
                txn.put(generation::key(), first.to_row());
            }
            repeatable(finish(txn, "data format").await)
        })
        .await
    }

    /// Notes that every move of a ref is in the reflog from now on. Call it only for a store that allows `Capability::Reflog`. It is
    /// idempotent, and cannot be undone.
    #[boxed]
    pub async fn begin_reflog(&self) -> Result<()> {
        retry(self, || async {
            let mut txn = self.begin().await?;
            if txn.get(&reflog::store_start_key()).await?.is_none() {
                let repositories = txn.scan(&record::repository::range(""), ScanOptions::first(1)).await?;
                // Without a repository, no move can have been missed.
                let start =
                    if repositories.is_empty() { Time::default() } else { self.checked_now().await? };
                txn.put(reflog::store_start_key(), ReflogStart::at(start).to_row());
            }
            repeatable(finish(txn, "data format").await)
        })
        .await
    }
}
