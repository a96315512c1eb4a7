//! The stored map of buckets to their replicas. Only a restore writes it, so a server reads it once.
//!
//! Its key is `V`. Its value is a format byte, then a JSON array of pairs: the text `OLD=NEW`, and the time of its restore in seconds
//! since 1970.

use anyhow::{Context, bail};
use braid_kv::Kv;
use braid_objects::StorageMap;
use braid_types::Time;
use bytes::Bytes;

const KEY: &[u8] = b"V";
const FORMAT: u8 = 1;

/// Reads the map, which is empty unless the installation was restored into a replica.
pub(crate) async fn load(kv: &dyn Kv) -> anyhow::Result<StorageMap> {
    let Some(value) = kv.snapshot().await?.get(KEY).await? else { return Ok(StorageMap::default()) };
    decode(&value).context("the stored map of buckets cannot be read")
}

/// Returns the row that stores a map.
pub(crate) fn row(map: &StorageMap) -> (Bytes, Bytes) {
    let pairs: Vec<_> =
        map.mappings().iter().map(|(mapping, time)| (mapping.to_string(), time.seconds)).collect();
    let json = serde_json::to_vec(&pairs).expect("texts and numbers are JSON");
    (Bytes::from_static(KEY), [vec![FORMAT], json].concat().into())
}

fn decode(value: &[u8]) -> anyhow::Result<StorageMap> {
    let Some((&FORMAT, json)) = value.split_first() else { bail!("it does not have format {FORMAT}") };
    let mut map = StorageMap::default();
    for (text, seconds) in serde_json::from_slice::<Vec<(String, i64)>>(json)? {
        map = map.with(&text.parse()?, Time::from_seconds(seconds))?;
    }
    Ok(map)
}
