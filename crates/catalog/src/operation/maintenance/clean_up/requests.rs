//! Removal of expired request records.
//!
//! Their keys do not tell when they expire, so a pass reads all of them. The more remain, the later the next pass comes.

use std::time::Duration;

use braid_kv::ScanOptions;
use braid_types::Result;

use super::{Run, SUBJECT};
use crate::attempt::finish;
use crate::clock::is_waiting;
use crate::record::request::{self, RequestRecord};

/// Number of records read at once. One of a large batch has hundreds of kilobytes.
const RECORDS: usize = 200;
/// Bytes of remaining records for which the next pass waits a second.
const BYTES_PER_SECOND: u64 = 64 << 10;
/// Minimum number of passes in the lifetime of a record.
const PASSES: u32 = 8;

impl Run<'_> {
    /// Makes a pass if one is due, and returns the number of records removed.
    pub(super) async fn expire_requests(&self) -> Result<usize> {
        let context = self.context;
        let (next, longest_pause) =
            (*context.next_request_pass.lock(), context.settings.request_lifetime / PASSES);
        if is_waiting(next.seconds, context.now().seconds, longest_pause) {
            return Ok(0);
        }
        let (mut range, mut removed, mut remaining_bytes) = (request::range(), 0, 0);
        loop {
            let mut txn = self.begin().await?;
            let rows = txn.scan(&range, ScanOptions::first(RECORDS)).await?;
            let Some((last, _)) = rows.last() else { break };
            range = range.after(last);
            let (now, mut expired) = (context.now(), 0);
            for (key, value) in &rows {
                if RequestRecord::decode(value)?.expires <= now {
                    context.check_time(now).await?;
                    txn.delete(key.clone());
                    expired += 1;
                } else {
                    remaining_bytes += (key.len() + value.len()) as u64;
                }
            }
            // A record that is being rewritten concurrently is left for the next pass.
            if expired > 0 && finish(txn, SUBJECT).await?.is_done() {
                removed += expired;
            }
            // Reads of the embedded store never wait, so calls on this thread would.
            tokio::task::yield_now().await;
        }
        let pause = Duration::from_secs(remaining_bytes / BYTES_PER_SECOND);
        *context.next_request_pass.lock() = context.now().plus(pause.min(longest_pause));
        Ok(removed)
    }
}
