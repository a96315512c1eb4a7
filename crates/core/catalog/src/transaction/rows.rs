//! Writing many rows that need not change together.

use braid_types::Result;
use bytes::Bytes;

use super::attempt::{finish, repeat_if_unknown, retry};
use crate::context::Context;

impl Context {
    /// Writes rows, or deletes those without a value.
    pub async fn write_rows(&self, rows: Vec<(Bytes, Option<Bytes>)>) -> Result<()> {
        for rows in rows.chunks(1000) {
            let write = || async {
                let mut txn = self.begin().await?;
                for (key, row) in rows.iter().cloned() {
                    match row {
                        Some(row) => txn.put(key, row),
                        None => txn.delete(key),
                    }
                }
                repeat_if_unknown(finish(txn, "rows").await)
            };
            retry(self, write).await?;
        }
        Ok(())
    }
}
