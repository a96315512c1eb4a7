//! Deciding which unreferenced objects are condemned, and since when. Only the collection's own process does that.

use std::collections::{BTreeMap, HashSet};

use braid_boxed::boxed;
use braid_types::Result;
use bytes::Bytes;

use super::Scope;
use crate::manifest::{RowList, Shard};
use crate::object_rows::ObjectRow;
use crate::pins::Pins;
use crate::run::{LedgerFiles, Merged, Run, RunWriter};

impl Scope<'_> {
    /// Rewrites the unreferenced rows of the shards in which they, their pins or their uses have changed.
    #[boxed]
    pub(super) async fn judge_shards(
        &self,
        files: &LedgerFiles,
        shards: &mut BTreeMap<u32, Shard>,
        changes: &BTreeMap<u32, Run>,
        pins: &Pins,
    ) -> Result<()> {
        let mut output = files.output();
        for (number, Shard { unreferenced: list, .. }) in shards {
            let fingerprint = Some(pins.fingerprint(*number));
            let has_other_pins = list.run.is_some() && list.pins != fingerprint;
            let is_reused = list.oldest.is_some_and(|time| self.reuses.has_use_in_shard(*number, time));
            if !(has_other_pins || is_reused || changes.contains_key(number)) {
                continue;
            }
            let runs: Vec<_> = list.run.iter().chain(changes.get(number)).cloned().collect();
            let mut rows = Merged::<ObjectRow>::scan(&files.store, &runs);
            let pinned = pins.of_shard(*number, &*files.store).await?;
            let mut writer = RunWriter::new();
            *list = RowList { pins: fingerprint, ..RowList::default() };
            while let Some(mut row) = rows.next().await? {
                if row.references == 0 && row.place.is_some() {
                    self.judge(&mut row, &pinned);
                    list.note(row.condemned, row.bytes);
                    writer.push(&mut output, row).await?;
                }
            }
            list.run = writer.finish(&mut output).await?;
        }
        output.flush().await
    }

    fn judge(&self, row: &mut ObjectRow, pinned: &HashSet<u64>) {
        if pinned.contains(&row.address().digest()) {
            row.condemned = None;
            row.origin = Bytes::new();
        } else if row.condemned.is_none_or(|time| time == self.now || self.is_reused(row, time)) {
            row.condemned = Some(self.now.max(row.address().time().min(self.now) + self.grace));
        }
    }

    fn is_reused(&self, row: &ObjectRow, condemned: i64) -> bool {
        let place = row.place.and_then(|index| self.places.get(index as usize));
        place.is_some_and(|place| self.reuses.has_use(place, row.address(), condemned))
    }
}
