//! Receipts in local files.

use std::collections::BTreeSet;
use std::fmt;
use std::path::Path;

use braid_client::{Client, Erasure, GetErasureReceipt};
use braid_types::erasure::SignedReceipt;
use futures::TryStreamExt;
use serde::de::{Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use tokio::fs::{File, remove_file};
use tokio::io::AsyncWriteExt;

use crate::failure::Failure;
use crate::session::Session;

/// Maximum size of a receipt that is read.
const RECEIPT_BYTES: u64 = 1 << 30;
const KEYS: [&str; 3] = ["public_key", "receipt", "signature"];

/// Checks that the file can be created. One that exists may be another receipt, so it is never replaced.
pub(super) async fn check_writable(file: &Path) -> Result<(), Failure> {
    if file == Path::new("-") {
        return Err(Failure::Usage("--receipt takes a file; `braid erase receipt` prints a receipt".into()));
    }
    let probe = async {
        File::create_new(file).await?;
        remove_file(file).await
    };
    probe.await.map_err(Failure::local(format!("create '{}' for the receipt", file.display())))
}

/// Writes the receipt of a finished erasure to a new file.
pub(super) async fn save(client: &Client, erasure: &Erasure, file: &Path) -> Result<(), Failure> {
    let parts = client.get_erasure_receipt(GetErasureReceipt::new(erasure.repository.clone(), erasure.id));
    let text: String = parts.map_ok(|part| part.text).try_collect().await?;
    let write = async {
        let mut created = File::create_new(file).await?;
        created.write_all(text.as_bytes()).await?;
        created.flush().await?;
        created.sync_all().await
    };
    write
        .await
        .map_err(Failure::local(format!("save the receipt of the finished erasure in '{}'", file.display())))
}

/// Reads a receipt. Repeated and additional keys are refused: a person would read them, but the signature does not cover them.
pub(super) async fn read(file: &Path, session: &mut Session<'_>) -> Result<SignedReceipt, Failure> {
    let unfit = |why: &str| Failure::Unfit(format!("'{}' cannot be verified: {why}", file.display()));
    let text = session.read_text_up_to(file, RECEIPT_BYTES).await?;
    let receipt = SignedReceipt::parse(&text).map_err(|error| unfit(error.message()))?;
    let UniqueKeys(keys) = serde_json::from_str(&text).map_err(|error| unfit(&error.to_string()))?;
    match keys.iter().find(|key| !KEYS.contains(&key.as_str())) {
        Some(key) => Err(unfit(&format!("the key '{key}' is not signed"))),
        None => Ok(receipt),
    }
}

/// The outermost keys of a JSON value in which no object repeats a key.
#[derive(Default)]
struct UniqueKeys(BTreeSet<String>);

impl<'de> Deserialize<'de> for UniqueKeys {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self::default())
    }
}

macro_rules! accept_scalars {
    ($($method:ident($($type:ty)?)),*) => {$(
        fn $method<E: Error>(self $(, _: $type)?) -> Result<Self, E> {
            Ok(self)
        }
    )*};
}

impl<'de> Visitor<'de> for UniqueKeys {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    accept_scalars!(
        visit_unit(),
        visit_bool(bool),
        visit_i64(i64),
        visit_u64(u64),
        visit_f64(f64),
        visit_str(&str)
    );

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Self, A::Error> {
        while items.next_element::<Self>()?.is_some() {}
        Ok(self)
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut entries: A) -> Result<Self, A::Error> {
        while let Some((key, _)) = entries.next_entry::<String, Self>()? {
            if let Some(key) = self.0.replace(key) {
                return Err(Error::custom(format!("the key '{key}' is repeated")));
            }
        }
        Ok(self)
    }
}
