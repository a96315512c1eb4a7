//! Concurrent lookups.

use braid_types::Code;
use futures::future::join_all;

use super::*;
use crate::gather::tests::object;
use crate::tests::fake::{Fake, Reply};

const ALONE: &str = "ObjectService/StatObject";
const BATCH: &str = "ObjectService/StatObjects";

async fn stat_at(client: &Client, at: &str, path: &str) -> Result<String, Error> {
    let (repository, reference) = (RepositoryName::new("repo")?, RefExpression::parse(at)?);
    Ok(client.stat_object(&repository, &reference, &ObjectPath::new(path)?).await?.path.to_string())
}

async fn stat_all(client: &Client, paths: &[&str]) -> Vec<Result<String, Error>> {
    join_all(paths.iter().map(|path| stat_at(client, "main", path))).await
}

fn found(path: &str) -> proto::LookupResult {
    proto::LookupResult::new(Ok(Found::Object(object(path))))
}

fn batch(results: Vec<proto::LookupResult>) -> Reply {
    Reply::ok(&proto::StatObjectsResponse { objects: Vec::new(), results })
}

async fn received(fake: &Fake, method: &str, count: usize) {
    while fake.asked_of(method).len() < count {
        tokio::task::yield_now().await;
    }
}

/// Returns a client with a lookup of `a` at `main` in flight, which is never answered.
async fn busy() -> (Fake, Client) {
    let fake = Fake::start().await;
    let client = fake.on(ALONE, Reply::Silence).client();
    let first = client.clone();
    tokio::spawn(async move { stat_at(&first, "main", "a").await });
    received(&fake, ALONE, 1).await;
    (fake, client)
}

#[tokio::test]
async fn a_lone_lookup_is_not_queued_and_leaves_nothing_behind() {
    let fake = Fake::start().await;
    let client = fake.on(ALONE, Reply::ok(&object("a"))).client();
    let mut lookup = Box::pin(stat_at(&client, "main", "a"));
    assert!(futures::poll!(&mut lookup).is_pending());
    assert!(client.gather().lookups.lock().values().all(|queue| queue.waiting.is_empty()));
    assert_eq!(lookup.await.unwrap(), "a");
    assert!(client.gather().lookups.lock().is_empty());
}

#[tokio::test]
async fn later_lookups_share_a_new_request_and_fail_alone() {
    let (fake, client) = busy().await;
    let missing = Error::new(Code::ObjectNotFound, "b", "there is no object 'b'");
    fake.on(BATCH, batch(vec![found("a"), proto::LookupResult::new(Err(missing.clone())), found("c")]));
    assert_eq!(stat_all(&client, &["a", "b", "c"]).await, [Ok("a".into()), Err(missing), Ok("c".into())]);
    assert_eq!(fake.asked().len(), 2);
}

#[tokio::test]
async fn one_that_was_shed_or_did_not_fit_is_repeated() {
    let shed = proto::LookupResult::new(Err(Error::new(Code::Busy, "", "")));
    for result in [shed, proto::LookupResult::default()] {
        let (fake, client) = busy().await;
        fake.on(BATCH, batch(vec![found("a"), result])).on(ALONE, Reply::ok(&object("b")));
        assert_eq!(stat_all(&client, &["a", "b"]).await, [Ok("a".into()), Ok("b".into())]);
        assert_eq!(fake.asked_of(ALONE)[1].decode::<proto::StatObjectRequest>().path, "b");
    }
}

#[tokio::test]
async fn a_caller_that_leaves_does_not_take_the_request_along() {
    let (fake, client) = busy().await;
    fake.on(BATCH, batch(vec![found("a"), found("b")]));
    let [mut leaving, mut staying] = ["a", "b"].map(|path| Box::pin(stat_at(&client, "main", path)));
    assert!(futures::poll!(&mut leaving).is_pending() && futures::poll!(&mut staying).is_pending());
    received(&fake, BATCH, 1).await;
    drop(leaving);
    assert_eq!(staying.await.unwrap(), "b");
}

#[tokio::test]
async fn other_refs_options_and_users_share_no_request() {
    let (fake, client) = busy().await;
    let callers = [
        (client.clone(), "main"),
        (client.clone(), "dev"),
        (client.accepting_inline(), "main"),
        (client.with_extension(1), "main"),
        (client.without_lookup_batching(), "main"),
    ];
    for _ in &callers {
        fake.on(ALONE, Reply::ok(&object("a")));
    }
    let results = join_all(callers.iter().map(|(client, at)| stat_at(client, at, "a"))).await;
    assert!(results.iter().all(Result::is_ok) && fake.asked_of(BATCH).is_empty());
}

#[tokio::test]
async fn a_request_has_a_bounded_number_of_lookups() {
    let (fake, client) = busy().await;
    fake.on(BATCH, batch(vec![found("a"); MAX_LOOKUPS])).on(ALONE, Reply::ok(&object("a")));
    let mut lookups: Vec<_> = (0..=MAX_LOOKUPS).map(|_| Box::pin(stat_at(&client, "main", "a"))).collect();
    for lookup in &mut lookups {
        assert!(futures::poll!(lookup).is_pending());
    }
    assert!(join_all(lookups).await.iter().all(Result::is_ok));
    assert_eq!(fake.asked_of(BATCH)[0].decode::<proto::StatObjectsRequest>().lookups.len(), MAX_LOOKUPS);
}
