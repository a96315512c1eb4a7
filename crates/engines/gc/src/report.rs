//! A report of condemned data, by commit and by prefix.

use std::collections::HashMap;

use braid_boxed::boxed;
use braid_types::{Garbage, GcPlan, GcShare, RecentGarbage, Result};

use crate::erased::ErasedUploads;
use crate::ledger::Ledger;
use crate::object_rows::ObjectRow;
use crate::run::Cursor;

/// Maximum number of shares of one kind in a plan.
const SHARES: usize = 100;

#[derive(Default)]
struct Shares(HashMap<String, (u64, u64)>);

impl Shares {
    fn add(&mut self, name: String, size: u64) {
        let (objects, bytes) = self.0.entry(name).or_default();
        *objects += 1;
        *bytes += size;
    }

    fn largest(self) -> Vec<GcShare> {
        let mut shares: Vec<_> =
            self.0.into_iter().map(|(name, (objects, bytes))| GcShare { name, objects, bytes }).collect();
        shares.sort_unstable_by(|left, right| (right.bytes, &left.name).cmp(&(left.bytes, &right.name)));
        shares.truncate(SHARES);
        shares
    }
}

impl Ledger {
    /// Summarizes everything that is condemned and not erased. What is condemned as of a time after `now` is recent.
    #[boxed]
    pub async fn report(&self, erased: &ErasedUploads, now: i64) -> Result<GcPlan> {
        let mut total = self.manifest.condemned();
        let (mut by_commit, mut by_prefix, mut uncommitted) =
            (Shares::default(), Shares::default(), Garbage::default());
        let mut recent: Option<RecentGarbage> = None;
        let mut rows = Cursor::<ObjectRow>::for_neighbours(&self.files.store);
        for (_, run) in self.manifest.due_shards(i64::MAX) {
            rows.open(run);
            while let Some(row) = rows.next().await? {
                let Some(condemned) = row.condemned else { continue };
                let is_erased = erased.contains(row.address());
                if is_erased || condemned > now {
                    total.objects = total.objects.saturating_sub(1);
                    total.bytes = total.bytes.saturating_sub(row.bytes);
                    if !is_erased {
                        recent.get_or_insert_default().add_object(row.bytes, condemned);
                    }
                } else if let Some((commit, prefix)) = row.origin() {
                    by_commit.add(commit.to_hex(), row.bytes);
                    by_prefix.add(String::from_utf8_lossy(prefix).into_owned(), row.bytes);
                } else {
                    uncommitted.objects += 1;
                    uncommitted.bytes += row.bytes;
                }
            }
        }
        Ok(GcPlan {
            files_read: 0,
            total,
            uncommitted,
            by_commit: by_commit.largest(),
            by_prefix: by_prefix.largest(),
            recent,
        })
    }
}
