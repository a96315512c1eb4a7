//! The records of a range under another prefix.

use braid_boxed::boxed;
use bytes::Bytes;

use crate::arena::Arena;
use crate::range_file::open_described;
use crate::run::{Bounds, Opened, Recorder, Run};
use crate::{Pool, RangeDescriptor, RangeStore, Record, TreeError};

/// Returns the records of a range within `bounds`, with the prefix `new` in place of `old`. They are decoded on the pool.
/// All keys within the bounds must begin with `old`.
///
/// # Errors
/// [`TreeError::Corrupt`], and errors of the store.
#[boxed]
pub async fn read_renamed(
    store: &dyn RangeStore,
    pool: &Pool,
    range: RangeDescriptor,
    bounds: Bounds,
    [old, new]: [Bytes; 2],
) -> Result<Vec<Record>, TreeError> {
    let (id, table) = (range.id, open_described(store, &range).await?);
    pool.run(move || {
        let mut run = Run::new(vec![Opened { range, table }], bounds);
        let (mut keys, mut recorder) = (Arena::default(), Recorder::default());
        let (mut key, mut records) = (new.to_vec(), Vec::new());
        while run.advance()? {
            let rest = run.key().and_then(|key| key.strip_prefix(&old[..]));
            key.truncate(new.len());
            key.extend_from_slice(rest.ok_or_else(|| TreeError::corrupt(id, "its keys are out of order"))?);
            records.push(recorder.record(&keys.copy(&key), &run)?);
        }
        Ok(records)
    })
    .await
}
