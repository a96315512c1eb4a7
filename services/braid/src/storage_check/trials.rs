//! The single trials of `braid storage check`.

use std::time::Duration;

use braid_objects::{
    Behaviour, ObjectError, ObjectStore, PartPlace, PresignGetOptions, PresignPutOptions, Source,
    send_presigned,
};
use bytes::Bytes;

pub(super) const BODY: Bytes = Bytes::from_static(b"Written by `braid storage check`; it can be deleted.\n");

/// The size of the parts that a server writes. Some stores treat smaller ones differently.
const PART_BYTES: usize = 16 << 20;

const URL_LIFETIME: Duration = Duration::from_secs(60);

fn expect(is_right: bool, key: &str, reason: &str) -> Result<(), ObjectError> {
    if is_right { Ok(()) } else { Err(ObjectError::Io { key: key.to_owned(), reason: reason.to_owned() }) }
}

pub(super) async fn read(store: &dyn ObjectStore, key: &str) -> Result<(), ObjectError> {
    expect(store.get(key, None).await? == BODY, key, "it is not what was written")?;
    expect(
        store.get(key, Some((3..9).into())).await? == BODY[3..9],
        key,
        "a range of it is not what was written",
    )
}

/// Lists the objects of the check in pages of one.
pub(super) async fn list(store: &dyn ObjectStore, prefix: &str, key: &str) -> Result<(), ObjectError> {
    let (mut paged, mut after) = (Vec::new(), None);
    loop {
        let page = store.list(prefix, after.as_deref(), 1).await?;
        paged.extend(page.items.into_iter().map(|object| object.key));
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    expect(paged.first().is_some_and(|first| first == key), key, "it is not listed")?;
    let all = store.list_all(prefix).await?;
    expect(
        all.iter().map(|object| &object.key).eq(&paged),
        key,
        "the pages of a listing are not the whole listing",
    )
}

/// Copies an object on condition of its ETag, and compares the copy.
pub(super) async fn copy_whole(store: &dyn ObjectStore, from: &str, key: &str) -> Result<(), ObjectError> {
    store.copy(from, key, Some(&store.head(from).await?.etag)).await?;
    expect(store.get(key, None).await? == store.get(from, None).await?, key, "the copy is not its source")
}

pub(super) fn conditions(behaviour: Behaviour, key: &str) -> Result<(), ObjectError> {
    expect(!behaviour.ignores_conditions, key, "the store ignores or refuses If-None-Match")
}

/// Uploads a part, copies the object `from` into a second one, and reads the result.
pub(super) async fn upload(store: &dyn ObjectStore, from: &str, key: &str) -> Result<(), ObjectError> {
    let upload = store.start_upload(key, None).await?;
    let uploaded = fill(store, from, PartPlace { key, upload: &upload, number: 1 }).await;
    if uploaded.is_err() {
        #[expect(clippy::disallowed_methods, reason = "the check removes only what it has just written")]
        store.abort_upload(key, &upload).await.ok();
    }
    uploaded
}

async fn fill(store: &dyn ObjectStore, from: &str, part: PartPlace<'_>) -> Result<(), ObjectError> {
    let (key, content) = (part.key, Bytes::from(vec![b'.'; PART_BYTES]));
    let first = store.put_part(part, Source::from(content.clone())).await?;
    let second = store.copy_part(PartPlace { number: 2, ..part }, from, None, None).await?;
    let later = store.list_parts(key, part.upload, 1, 10).await?;
    expect(later.parts.iter().map(|part| part.number).eq([2]), key, "its parts are not listed")?;
    let completed = store.complete_upload(key, part.upload, &[(1, first.etag), (2, second.etag)]).await?;
    expect(store.head(key).await?.etag == completed.etag, key, "its ETag is not that of its upload")?;
    expect(store.get(key, None).await? == [content, BODY].concat(), key, "it is not what was written")
}

/// Reads the object `from` by a URL, and writes `key` by one that must work only once.
pub(super) async fn use_urls(
    store: &dyn ObjectStore,
    from: &str,
    key: &str,
    behaviour: Behaviour,
) -> Result<(), ObjectError> {
    let get = store.presign_get(from, URL_LIFETIME, PresignGetOptions::default()).await?;
    let content = send_presigned(from, &get, Bytes::new()).await.map_err(|error| {
        let address = get.url.split('?').next().unwrap_or_default();
        let reason =
            format!("its URL {address} does not work from this machine, see --s3-public-url, --azure-public-url or --no-presign: {error}");
        ObjectError::Io { key: from.to_owned(), reason }
    })?;
    expect(content == BODY, from, "its URL gives other content, see --s3-public-url")?;
    if behaviour.needs_checksums {
        return Ok(());
    }
    let options =
        PresignPutOptions { content_length: Some(BODY.len() as u64), if_absent: true, content_type: None };
    let put = store.presign_put(key, URL_LIFETIME, options).await?;
    send_presigned(key, &put, BODY).await?;
    match send_presigned(key, &put, BODY).await {
        Err(ObjectError::AlreadyExists { .. }) => Ok(()),
        Err(error) if store.abilities().urls_only_create && !error.may_have_happened() => Ok(()),
        again => expect(again.map(|_| false)?, key, "its upload URL works a second time"),
    }
}

pub(super) async fn absent(store: &dyn ObjectStore, key: &str) -> Result<(), ObjectError> {
    match store.head(key).await {
        Ok(_) | Err(ObjectError::NotFound { .. }) => Ok(()),
        Err(error) => Err(error),
    }
}

#[expect(clippy::disallowed_methods, reason = "the check removes only what it has just written")]
pub(super) async fn give_up(store: &dyn ObjectStore, key: &str) -> Result<(), ObjectError> {
    let upload = store.start_upload(key, None).await?;
    store.abort_upload(key, &upload).await
}

#[expect(clippy::disallowed_methods, reason = "the check removes only what it has just written")]
pub(super) async fn delete(store: &dyn ObjectStore, keys: &[String]) -> Result<(), ObjectError> {
    for key in keys {
        store.delete(key).await?;
    }
    Ok(())
}

/// Erases the keys. Returns the first reason for which content may outlast an erasure in this bucket.
#[expect(clippy::disallowed_methods, reason = "the check removes only what it has just written")]
pub(super) async fn erase(store: &dyn ObjectStore, keys: &[String]) -> Result<Option<String>, ObjectError> {
    if let Some(left) = store.erase(keys).await?.into_iter().next() {
        return Ok(Some(left.what));
    }
    Ok(match store.retention().await?.replicas {
        Some(replicas) if replicas.is_empty() => None,
        Some(replicas) => {
            let destinations: Vec<_> = replicas.into_iter().map(|replica| replica.destination).collect();
            Some(format!("the bucket is replicated to {}", destinations.join(", ")))
        }
        None => {
            let (first, rest) = store.abilities().replica_advice.split_at(1);
            Some(format!("cannot look for replicas; {}{rest}", first.to_lowercase()))
        }
    })
}
