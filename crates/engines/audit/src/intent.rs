//! The intent, by which one process at a time seals a segment or begins the chain.
//!
//! From the beginning of the chain on, its row begins with a *fence*: a byte that keeps segments from expiring
//! without a signature.

use braid_kv::Transaction;
use braid_types::{Result, Time};
use bytes::Bytes;

use crate::keys::INTENT;
use crate::segment::Segment;

const FENCE: &[u8] = &[2];
/// Age in seconds at which an intent counts as abandoned.
const INTENT_SECONDS: u64 = 300;

#[derive(Clone, Default)]
pub(crate) struct Intent {
    pub(crate) is_fenced: bool,
    /// The segment whose file is being written.
    pub(crate) segment: Option<Segment>,
}

impl Intent {
    pub(crate) async fn load(txn: &dyn Transaction) -> Result<Self> {
        let row = txn.get(INTENT).await?.unwrap_or_default();
        let rest = row.strip_prefix(FENCE).unwrap_or(&row);
        let segment = (!rest.is_empty()).then(|| Segment::from_row(rest)).transpose()?;
        Ok(Self { is_fenced: row.starts_with(FENCE), segment })
    }

    /// Returns whether a process is at work.
    pub(crate) fn is_held(&self, now: Time) -> bool {
        self.segment.as_ref().is_some_and(|begun| begun.created.abs_diff(now.seconds) < INTENT_SECONDS)
    }

    pub(crate) fn is_for(&self, segment: &Segment) -> bool {
        self.segment.as_ref().is_some_and(|begun| begun.name == segment.name)
    }

    /// Retires the file that its process may have written.
    pub(crate) fn abandon(self, txn: &mut dyn Transaction, now: Time) {
        if let Some((key, row)) = self.segment.map(|begun| begun.retirement(now)) {
            txn.put(key, row);
        }
    }

    pub(crate) fn save(&self, txn: &mut dyn Transaction) {
        let fence = if self.is_fenced { FENCE } else { &[] };
        let row = [fence, &self.segment.as_ref().map(Segment::to_row).unwrap_or_default()].concat();
        if row.is_empty() { txn.delete(INTENT.into()) } else { txn.put(INTENT.into(), Bytes::from(row)) }
    }
}
