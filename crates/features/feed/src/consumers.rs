//! Named consumers, whose positions in a feed are stored on the server.

use braid_boxed::boxed;
use braid_catalog::extend::{
    ConsumerRecord, Context, FeedKey, Row, StoredRequestResult, load_repository, load_row, scan_all,
};
use braid_catalog::{RepositoryRecord, RequestContext};
use braid_types::{Code, Consumer, ConsumerName, Error, Position, RepositoryName, Result};

use crate::read::check_position;
use crate::sequence::catch_up_feed;

/// Stores a consumer's position, or with `None` deletes the consumer. Works in read-only repositories too.
/// `on_foreign` is the error for a consumer that another user has created, if the caller may not change those.
#[boxed]
pub(crate) async fn store_consumer(
    context: &Context,
    repository: &RepositoryName,
    name: &ConsumerName,
    position: Option<&Position>,
    on_foreign: Option<&Error>,
    by: &RequestContext,
) -> Result<()> {
    let record = &ConsumerRecord {
        name: name.to_string(),
        position: position.map(Position::to_string).unwrap_or_default(),
        owner: by.principal.clone(),
        owner_id: by.user_number(),
    };
    let request = by.of("set consumer", &[repository.as_str(), &record.name, &record.position]);
    context
        .write_even_if_read_only(&request, name.as_str(), &|txn, _| {
            Box::pin(async move {
                let repository = load_repository(txn, repository).await?;
                let key = FeedKey::Consumer.key(&repository.id, name.as_str(), 0);
                let found = load_row::<ConsumerRecord>(txn, &key).await?;
                let is_foreign =
                    found.as_ref().is_some_and(|found| !found.creator().is(&by.principal, by.user_id));
                if let Some(refusal) = on_foreign.filter(|_| is_foreign) {
                    return Err(refusal.clone());
                }
                match position {
                    Some(position) => {
                        check_position(txn, &repository, position, context.parts.kv.lineage()).await?;
                        let found = found.unwrap_or_else(|| record.clone());
                        txn.put(key, ConsumerRecord { position: record.position.clone(), ..found }.to_row());
                    }
                    None if found.is_some() => txn.delete(key),
                    None => return Err(not_found(&repository, "consumer", name)),
                }
                Ok(StoredRequestResult::Done)
            })
        })
        .await
        .map(drop)
}

/// Returns the consumers of a repository, ordered by name.
#[boxed]
pub(crate) async fn scan_consumers(
    context: &Context,
    repository: &RepositoryRecord,
) -> Result<Vec<Consumer>> {
    let end = catch_up_feed(context, repository).await?;
    scan_all(&context.snapshot().await?, FeedKey::Consumer.range(&repository.id), |_, row| {
        let record = ConsumerRecord::from_row(row)?;
        let position: Position = record.position.parse()?;
        Ok(Consumer { name: record.name.parse()?, lag: end.saturating_sub(position.offset), position })
    })
    .await
}

pub(super) async fn read_consumer_position(
    context: &Context,
    repository: &RepositoryRecord,
    name: &ConsumerName,
) -> Result<Option<Position>> {
    let key = FeedKey::Consumer.key(&repository.id, name.as_str(), 0);
    load_row::<ConsumerRecord>(&context.snapshot().await?, &key)
        .await?
        .map(|record| record.position.parse())
        .transpose()
}

pub(super) fn not_found(repository: &RepositoryRecord, what: &str, name: &ConsumerName) -> Error {
    Error::new(
        Code::SettingNotFound,
        name.as_str(),
        format!("repository '{}' has no {what} '{name}'", repository.name),
    )
}
