//! The last use of access keys. It is noted in memory, and written in the background.

use std::collections::HashMap;
use std::sync::atomic::Ordering;

use braid_boxed::boxed;
use braid_kv::Transaction;
use braid_types::Time;
use bytes::Bytes;
use parking_lot::Mutex;

use crate::cache::OpenedKey;
use crate::change::{Change, carry_out};
use crate::record::{self, StoredUser};
use crate::{AuthError, Keys};

/// Uses that are not written yet.
#[derive(Default)]
pub(crate) struct Uses(pub(crate) Mutex<HashMap<String, Time>>);

impl Keys {
    pub(crate) fn note_use(&self, id: &str, key: &OpenedKey) {
        if !key.is_noted.load(Ordering::Relaxed) {
            key.is_noted.store(true, Ordering::Relaxed);
            self.uses.0.lock().insert(id.to_owned(), self.clock.now().whole_seconds());
        }
    }

    /// Writes when keys were last used in this process.
    #[boxed]
    pub async fn save_last_uses(&self) -> Result<(), AuthError> {
        let uses: Vec<(String, Time)> = self.uses.0.lock().clone().into_iter().collect();
        for some in uses.chunks(1000) {
            carry_out(&self.kv, "last uses", &SaveUses(some)).await?;
            let mut unsaved = self.uses.0.lock();
            for (id, time) in some {
                if unsaved.get(id) == Some(time) {
                    unsaved.remove(id);
                }
            }
        }
        Ok(())
    }
}

pub(crate) fn decode(id: &str, value: Option<&Bytes>) -> Result<Option<Time>, AuthError> {
    value.map(|value| Ok(StoredUser::decode_value(id, value)?.created())).transpose()
}

struct SaveUses<'a>(&'a [(String, Time)]);

#[boxed]
impl Change for SaveUses<'_> {
    type Answer = ();

    async fn attempt(&self, txn: &mut dyn Transaction, _: bool) -> Result<(), AuthError> {
        let keys: Vec<Bytes> =
            self.0.iter().flat_map(|(id, _)| [record::key(id), record::last_use(id)]).collect();
        for ((id, time), values) in self.0.iter().zip(txn.get_many(&keys).await?.chunks(2)) {
            if values[0].is_some() && decode(id, values[1].as_ref())? < Some(*time) {
                txn.put(record::last_use(id), StoredUser::new(*time).encode_value());
            }
        }
        Ok(())
    }
}
