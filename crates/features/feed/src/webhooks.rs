//! The state of webhooks. The caller sends the events while it holds the webhook's lease.

mod delivery;
pub(crate) mod handlers;
pub mod record;
mod retries;
pub(crate) mod sender;

use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Context, DeadLetterRecord, FeedKey, JobRow, Lease, LeaseHolder, Reads, Row, StoredRequestResult,
    build_taken_over_error, finish, is_standby, load_first, load_job_rows, load_repository, load_row,
    reload_repository, repeat_if_unknown, retry, scan_all,
};
use braid_catalog::{RepositoryRecord, RequestContext, Settings};
use braid_kv::{ScanOptions, Transaction};
use braid_types::{
    Code, ConsumerName, DeadLetter, Error, IdentityHasher, Position, Reason, RepositoryName, Result, Time,
    WatchFrom, Webhook, WebhookStatus, limits,
};
use bytes::Bytes;

use self::record::WebhookRecord;
use crate::consumers::not_found;
use crate::sequence::catch_up_feed;
use crate::watch::start_position;

impl JobRow for WebhookRecord {
    fn lifetime(_: &[u8], _: &Settings) -> Duration {
        Duration::from_secs(60)
    }

    fn fence(&self) -> u64 {
        self.holder
    }

    fn begin_run(&mut self, _: LeaseHolder, unique: u64) {
        self.holder = unique;
    }

    fn leased_until(&self) -> Time {
        Time::from_seconds(self.leased_until)
    }

    fn set_leased_until(&mut self, until: Time, _: Time) {
        self.leased_until = until.seconds;
    }

    fn lost(_: &[u8]) -> Error {
        build_taken_over_error("delivery of the webhook")
    }
}

/// The user on whose behalf a webhook is delivered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WebhookAuthor {
    /// The name.
    pub user: String,
    /// Tells the user from others that had the name.
    pub id: u64,
    /// The end of the credentials that created the webhook.
    pub expires: Option<Time>,
}

/// A webhook as it was read.
#[derive(Clone)]
pub struct WebhookHandle {
    context: Context,
    record: WebhookRecord,
    /// Its repository.
    pub repository: RepositoryRecord,
    /// Its settings.
    pub webhook: Webhook,
}

/// Creates a webhook.
#[boxed]
pub async fn insert_webhook(
    context: &Context,
    repository: &RepositoryRecord,
    webhook: &Webhook,
    from: WatchFrom,
    author: Option<WebhookAuthor>,
    by: &RequestContext,
) -> Result<()> {
    let Webhook { name, url, filter, attempts } = webhook.clone();
    filter.check()?;
    let mut record = WebhookRecord {
        repository: repository.name.to_string(),
        name: name.to_string(),
        url,
        refs: filter.refs,
        prefix: filter.prefix.to_string(),
        list_branches: filter.list_branches,
        attempts,
        from: from.to_string(),
        ..WebhookRecord::default()
    };
    let request = by.with(IdentityHasher::new().string("create webhook").bytes(&record.to_row()));
    if let Some(WebhookAuthor { user, id, expires }) = author {
        (record.author, record.author_id, record.author_expires) =
            (user, id, expires.map(|time| time.seconds));
    }
    record.id = hex::encode(context.random().bytes::<16>());
    record.from = start_position(context, repository, from)
        .await?
        .map_or(WatchFrom::Snapshot, WatchFrom::After)
        .to_string();
    let (name, record) = (&name, &record);
    context
        .write_even_if_read_only(&request, name.as_str(), &|txn, _| {
            Box::pin(async move {
                let key = record::key(&repository.id, name);
                reload_repository(txn, repository).await?;
                txn.lock(braid_catalog::extend::repository::key(&repository.name));
                let others =
                    scan_all(txn, record::range(Some(&repository.id)), |key, _| Ok(key.clone())).await?;
                let refusal = |code, has: String| {
                    Error::new(
                        code,
                        name.as_str(),
                        format!("repository '{}' already has {has}", repository.name),
                    )
                };
                if others.contains(&key) {
                    return Err(refusal(Code::PreconditionFailed, format!("a webhook '{name}'"))
                        .with_reason(Reason::WebhookExists));
                }
                if others.len() >= limits::WEBHOOKS {
                    return Err(refusal(
                        Code::LimitExceeded,
                        format!("the limit of {} webhooks", limits::WEBHOOKS),
                    ));
                }
                txn.put(key, record.to_row());
                Ok(StoredRequestResult::Done)
            })
        })
        .await
        .map(drop)
}

/// Deletes a webhook and its dead letters.
#[boxed]
pub async fn remove_webhook(
    context: &Context,
    repository: &RepositoryRecord,
    name: &ConsumerName,
    by: &RequestContext,
) -> Result<()> {
    let request = by.of("delete webhook", &[repository.name.as_str(), name.as_str()]);
    context
        .write_even_if_read_only(&request, name.as_str(), &|txn, _| {
            Box::pin(async move {
                let key = record::key(&repository.id, name);
                txn.get(&key).await?.ok_or_else(|| not_found(repository, "webhook", name))?;
                txn.delete(key);
                for (key, _) in txn
                    .scan(
                        &FeedKey::DeadLetter.after(&repository.id, name.as_str(), 0),
                        ScanOptions::first(limits::DEAD_LETTERS).keys_only(),
                    )
                    .await?
                {
                    txn.delete(key);
                }
                Ok(StoredRequestResult::Done)
            })
        })
        .await
        .map(drop)
}

/// Returns the webhooks of a repository, ordered by name.
#[boxed]
pub async fn scan_webhooks(context: &Context, repository: &RepositoryRecord) -> Result<Vec<WebhookStatus>> {
    let end = catch_up_feed(context, repository).await?;
    scan_all(&context.snapshot().await?, record::range(Some(&repository.id)), |_, row| {
        let record = WebhookRecord::from_row(row)?;
        let lag = end.saturating_sub(record.from.parse().map_or(0, |position: Position| position.offset));
        Ok(WebhookStatus {
            webhook: record.webhook()?,
            lag,
            dead_letters: record.dead_letters,
            error: record.error,
        })
    })
    .await
}

/// Returns one webhook.
#[boxed]
pub async fn get_webhook(
    context: &Context,
    repository: &RepositoryName,
    name: &ConsumerName,
) -> Result<WebhookHandle> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    let record: WebhookRecord = load_row(&snapshot, &record::key(&repository.id, name))
        .await?
        .ok_or_else(|| not_found(&repository, "webhook", name))?;
    Ok(WebhookHandle { context: context.clone(), webhook: record.webhook()?, record, repository })
}

/// Returns the webhooks of all repositories whose lease is free.
#[boxed]
pub async fn find_idle_webhooks(context: &Context) -> Result<Vec<(RepositoryName, ConsumerName)>> {
    let mut all = load_job_rows::<WebhookRecord>(context, record::range(None)).await?;
    all.retain(|(key, record)| record.is_free(key, context));
    // The original may still deliver them.
    if !all.is_empty() && is_standby(context).await? {
        return Ok(Vec::new());
    }
    all.into_iter()
        .map(|(_, record)| Ok((RepositoryName::new(record.repository)?, record.name.parse()?)))
        .collect()
}

impl WebhookHandle {
    /// Returns its author, unless it is older than rights.
    pub fn author(&self) -> Option<WebhookAuthor> {
        let (user, id) = (self.record.author.clone(), self.record.author_id);
        (!user.is_empty()).then(|| WebhookAuthor {
            user,
            id,
            expires: self.record.author_expires.map(Time::from_seconds),
        })
    }

    /// Returns an id that is unique even among later webhooks of the same name.
    pub fn id(&self) -> &str {
        &self.record.id
    }

    /// Takes the lease, unless another process has it. Returns where delivery resumes.
    #[boxed]
    pub async fn claim(&mut self) -> Result<Option<WatchFrom>> {
        let taken = Lease::<WebhookRecord>::take(&self.context, self.key()).await?;
        let Some((_, record)) = taken else { return Ok(None) };
        // It may have been deleted and created again since it was read.
        self.webhook = record.webhook()?;
        self.record = record;
        self.record.from.parse().map(Some)
    }

    /// Renews the lease, and stores the progress and the last attempt's error.
    #[boxed]
    pub async fn save(&self, from: &WatchFrom, error: Option<String>) -> Result<()> {
        self.change(None, |_, record| (record.from, record.error) = (from.to_string(), error.clone()))
            .await
            .map(drop)
    }

    /// Stores the progress and releases the lease.
    #[boxed]
    pub async fn release(&self, from: &WatchFrom) -> Result<()> {
        self.change(Some(Duration::ZERO), |_, record| record.from = from.to_string()).await.map(drop)
    }

    /// Stores the progress and the reason why delivery ends. The lease never ends, so no process resumes it.
    #[boxed]
    pub async fn stop(&self, from: &WatchFrom, error: String) -> Result<()> {
        self.change(Some(Duration::MAX), |_, record| {
            (record.from, record.error) = (from.to_string(), Some(error.clone()));
        })
        .await
        .map(drop)
    }

    /// Stores a dead letter together with the progress after it. Returns `false` if there is no room for it.
    #[boxed]
    pub async fn give_up(&mut self, letter: &DeadLetter, from: &WatchFrom) -> Result<bool> {
        let (DeadLetter { id, time, error, body }, number) =
            (letter.clone(), self.record.last_dead_letter + 1);
        let row = DeadLetterRecord { number, id, time: time.seconds, error, body }.to_row();
        self.record = self
            .change(None, |txn, record| {
                if record.dead_letters < limits::DEAD_LETTERS as u64 {
                    txn.put(self.letter_key(number), row.clone());
                    (record.from, record.error, record.last_dead_letter) =
                        (from.to_string(), letter.error.clone(), number);
                    record.dead_letters += 1;
                }
            })
            .await?;
        Ok(self.record.last_dead_letter == number)
    }

    /// Returns the first dead letter after `number`, with its number.
    #[boxed]
    pub async fn dead_letter_after(&self, number: u64) -> Result<Option<(u64, DeadLetter)>> {
        let range = FeedKey::DeadLetter.after(&self.repository.id, &self.record.name, number);
        let found = load_first(&self.context.snapshot().await?, &range).await?;
        Ok(found.map(|DeadLetterRecord { number, id, time, error, body }| {
            (number, DeadLetter { id, time: Time::from_seconds(time), error, body })
        }))
    }

    /// Removes a dead letter, if it is there. Needs no lease.
    #[boxed]
    pub async fn remove_dead_letter(&self, number: u64) -> Result<()> {
        retry(&self.context, || async {
            let mut txn = self.context.begin().await?;
            let mut record = self.reload(&txn).await?;
            record.dead_letters -= u64::from(txn.get(&self.letter_key(number)).await?.is_some());
            txn.delete(self.letter_key(number));
            txn.put(self.key(), record.to_row());
            repeat_if_unknown(finish(txn, &record.name).await)
        })
        .await
    }

    fn letter_key(&self, number: u64) -> Bytes {
        FeedKey::DeadLetter.key(&self.repository.id, &self.record.name, number)
    }

    fn key(&self) -> Bytes {
        record::key(&self.repository.id, &self.webhook.name)
    }

    /// Updates the record, and holds the lease for `time` or else for its lifetime.
    async fn change(
        &self,
        time: Option<Duration>,
        change: impl Fn(&mut dyn Transaction, &mut WebhookRecord) + Sync,
    ) -> Result<WebhookRecord> {
        let lease = Lease::of(self.key(), &self.record);
        let time = time.unwrap_or_else(|| lease.lifetime(&self.context));
        let changed = lease
            .hold_for(&self.context, time, &|txn, record| {
                change(txn, record);
                Ok(())
            })
            .await?;
        match changed {
            Some(record) => Ok(record),
            None => self.reload(&self.context.snapshot().await?).await.and(Err(lease.lost())),
        }
    }

    /// Reads the record again, and fails if this webhook was deleted.
    async fn reload(&self, reads: &dyn Reads) -> Result<WebhookRecord> {
        let record = load_row::<WebhookRecord>(reads, &self.key()).await?;
        let same = record.filter(|record| record.id == self.record.id);
        same.ok_or_else(|| not_found(&self.repository, "webhook", &self.webhook.name))
    }
}
