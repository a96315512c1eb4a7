//! Webhooks: `h | repository id | name` → the webhook, its progress and its lease.

use braid_catalog::extend::record::key;
use braid_catalog::extend::{Row, Table};
use braid_kv::KeyRange;
use braid_types::{ConsumerName, EventFilter, PathPrefix, RepositoryId, Result, Webhook};
use bytes::Bytes;
use prost::Message;

/// The row of a webhook: its settings, the progress of its delivery, and its lease.
#[derive(Clone, PartialEq, Message)]
pub struct WebhookRecord {
    #[prost(string, tag = "1")]
    pub(crate) repository: String,
    #[prost(string, tag = "2")]
    pub(crate) name: String,
    /// A random id that distinguishes it from other webhooks of the same name.
    #[prost(string, tag = "3")]
    pub(crate) id: String,
    #[prost(string, tag = "4")]
    pub(crate) url: String,
    #[prost(string, repeated, tag = "5")]
    pub(crate) refs: Vec<String>,
    #[prost(string, tag = "6")]
    pub(crate) prefix: String,
    #[prost(bool, tag = "7")]
    pub(crate) list_branches: bool,
    #[prost(uint32, optional, tag = "8")]
    pub(crate) attempts: Option<u32>,
    /// The position at which delivery resumes.
    #[prost(string, tag = "9")]
    pub from: String,
    /// The last error of the delivery, if it has one.
    #[prost(string, optional, tag = "10")]
    pub error: Option<String>,
    /// The number of events that are stored as dead letters.
    #[prost(uint64, tag = "11")]
    pub dead_letters: u64,
    #[prost(uint64, tag = "12")]
    pub(crate) last_dead_letter: u64,
    /// The unique number of the run that took the lease last, which fences earlier runs.
    #[prost(fixed64, tag = "13")]
    pub holder: u64,
    /// In Unix seconds.
    #[prost(int64, tag = "14")]
    pub leased_until: i64,
    /// On whose behalf it is delivered; empty if it is older than rights.
    #[prost(string, tag = "15")]
    pub author: String,
    /// The id of the user that `author` names.
    #[prost(fixed64, tag = "16")]
    pub author_id: u64,
    /// In Unix seconds.
    #[prost(int64, optional, tag = "17")]
    pub(crate) author_expires: Option<i64>,
}

impl Row for WebhookRecord {
    const WHAT: &str = "record of a webhook";
}

impl WebhookRecord {
    pub(crate) fn webhook(&self) -> Result<Webhook> {
        let filter = EventFilter {
            refs: self.refs.clone(),
            prefix: PathPrefix::new(&self.prefix)?,
            list_branches: self.list_branches,
        };
        Ok(Webhook { name: self.name.parse()?, url: self.url.clone(), filter, attempts: self.attempts })
    }
}

/// Returns the key of a webhook's row.
pub fn key(repository: &RepositoryId, name: &ConsumerName) -> Bytes {
    key::key(Table::Webhook, &[repository.as_bytes(), name.as_str().as_bytes()])
}

/// Returns the key range of one repository's webhooks, or of all.
pub fn range(repository: Option<&RepositoryId>) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Webhook, &[repository.map_or(&[], |id| id.as_bytes())]))
}
