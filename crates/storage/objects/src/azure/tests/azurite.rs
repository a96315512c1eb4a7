//! The conformance suites and the URLs, on the Azurite of `BRAID_TEST_AZURITE`. Each test has a container of its own.

use std::sync::Arc;
use std::time::Duration;

use braid_types::{Clock, Random, SystemClock, SystemRandom};
use bytes::Bytes;
use http::Method;

use super::super::account::{Account, Connection, Request};
use super::{HOST, containers, key};
use crate::testing::{Fixture, azurite, clock, clock_off_by, conformance, conformance_transfers, http};
use crate::{
    AzureConfig, Buckets, ObjectError, ObjectStore, PartPlace, PresignGetOptions, PresignPutOptions,
    Presigned, PutOptions,
};

const MINUTE: Duration = Duration::from_secs(60);

/// A new container, and its account for requests that the port does not have.
struct Place {
    store: Arc<dyn ObjectStore>,
    account: Account,
    name: String,
}

async fn place(clock: Arc<dyn Clock>) -> Place {
    let url = azurite().expect("BRAID_TEST_AZURITE is set");
    let random: Arc<dyn Random> = Arc::new(SystemRandom);
    let name = hex::encode(random.bytes::<8>());
    let config = AzureConfig { endpoint_url: Some(url.clone()), ..AzureConfig::new(HOST, key()) };
    let account = Account::new(&Arc::new(Connection::new(config, Arc::clone(&clock), random).unwrap()), HOST);
    account.call(&Request::new(Method::PUT, &name, "").query("restype", "container")).await.unwrap();
    Place { store: containers(&url, key(), clock).bucket(&format!("{HOST}/{name}")), account, name }
}

async fn on_azurite() -> Fixture {
    Fixture { store: place(clock()).await.store, _keep: Box::new(()) }
}

conformance!(
    #[ignore = "needs Azurite"]
    on_azurite
);
conformance!(#[ignore = "needs Azurite"] on_azurite; the_longest_key_is_a_key);
conformance_transfers!(
    #[ignore = "needs Azurite"]
    on_azurite
);
conformance_transfers!(#[ignore = "needs Azurite"] on_azurite; little_of_a_stream_is_held_at_once);

mod under_a_prefix {
    use crate::testing::{Fixture, conformance, conformance_transfers, open_as_server};

    async fn in_namespace() -> Fixture {
        let fixture = super::on_azurite().await;
        Fixture { store: open_as_server(&fixture.store, "repository"), ..fixture }
    }

    conformance!(
        #[ignore = "needs Azurite"]
        in_namespace
    );
    conformance_transfers!(
        #[ignore = "needs Azurite"]
        in_namespace
    );
}

async fn send(method: Method, url: &str, signed: &Presigned, body: &'static str) -> reqwest::Response {
    let request = signed
        .headers
        .iter()
        .fold(http().request(method, url), |request, (name, value)| request.header(name, value));
    request.body(body).send().await.unwrap()
}

#[tokio::test]
#[ignore = "needs Azurite"]
async fn a_url_allows_one_thing_for_one_blob_and_replaces_nothing() {
    let store = place(Arc::new(SystemClock)).await.store;
    let put = store.presign_put("a ü+", MINUTE, PresignPutOptions::default()).await.unwrap();
    assert_eq!(send(Method::PUT, &put.url, &put, "first").await.status(), 201);
    let options =
        PresignGetOptions { content_type: Some("text/csv".into()), download_name: Some("ü.csv".into()) };
    let get = store.presign_get("a ü+", MINUTE, options).await.unwrap();
    for (method, url) in [
        (Method::PUT, put.url.clone()),
        (Method::PUT, format!("{}&comp=block&blockid=YQ%3D%3D", put.url)),
        (Method::PUT, format!("{}&comp=metadata", put.url)),
        (Method::PUT, put.url.replace("a%20", "b%20")),
        (Method::PUT, get.url.clone()),
        (Method::GET, put.url.clone()),
        (Method::GET, get.url.replace("a%20", "b%20")),
        (Method::DELETE, put.url.clone()),
    ] {
        let signed = if url.contains("&comp=") { &get } else { &put };
        let body = if method == Method::PUT && !url.contains("metadata") { "other" } else { "" };
        assert_eq!(send(method.clone(), &url, signed, body).await.status(), 403, "{method} {url}");
    }
    assert_eq!(send(Method::GET, &get.url, &get, "").await.text().await.unwrap(), "first");
}

#[tokio::test]
#[ignore = "needs Azurite"]
async fn a_url_expires() {
    let store = place(clock_off_by(-1)).await.store;
    store.put("key", "body".into(), PutOptions::default()).await.unwrap();
    for (ttl, status) in [(MINUTE, 403), (120 * MINUTE, 200)] {
        let get = store.presign_get("key", ttl, PresignGetOptions::default()).await.unwrap();
        assert_eq!(send(Method::GET, &get.url, &get, "").await.status(), status);
    }
}

#[tokio::test]
#[ignore = "needs Azurite"]
async fn the_url_of_a_part_cannot_change_the_completed_object() {
    let store = place(Arc::new(SystemClock)).await.store;
    let upload = store.start_upload("key", None).await.unwrap();
    let part = PartPlace { key: "key", upload: &upload, number: 1 };
    let (lost, again) =
        (store.presign_part(part, MINUTE, None).await, store.presign_part(part, MINUTE, None).await);
    let (lost, again) = (lost.unwrap(), again.unwrap());
    send(Method::PUT, &lost.url, &lost, "lost").await;
    let etag =
        send(Method::PUT, &again.url, &again, "part").await.headers()["etag"].to_str().unwrap().to_owned();
    let completed = store.complete_upload("key", &upload, &[(1, etag)]).await.unwrap();
    assert_eq!(store.keys_with_versions("").await.unwrap(), ["key"]);

    send(Method::PUT, &again.url, &again, "late").await;
    assert_eq!(store.get("key", None).await.unwrap(), "part");
    assert_eq!(store.list_all("").await.unwrap()[0].etag, completed.etag);
    assert_eq!(store.read("key", None).await.unwrap().meta.etag, completed.etag);
    store.delete("key").await.unwrap();
    let keys = ["key".to_owned()];
    assert!(store.leftovers(&keys).await.unwrap()[0].what.starts_with("a part of an upload"));
    assert_eq!(store.erase(&keys).await, Ok(vec![]));
}

#[tokio::test]
#[ignore = "needs Azurite"]
async fn an_uploader_cannot_claim_a_checksum() {
    let store = place(Arc::new(SystemClock)).await.store;
    let mut put = store.presign_put("key", MINUTE, PresignPutOptions::default()).await.unwrap();
    put.headers.push(("x-ms-meta-braidparts".to_owned(), format!("{}-2", "0".repeat(32))));
    send(Method::PUT, &put.url, &put, "hello").await;
    assert_eq!(store.head("key").await.unwrap().etag, "5d41402abc4b2a76b9719d911017c592");
}

#[tokio::test]
#[ignore = "needs Azurite"]
async fn erasing_takes_snapshots_and_uncommitted_blocks() {
    let Place { store, account, name } = place(clock()).await;
    let request = |blob: &str, operation| {
        Request::new(Method::PUT, &format!("{name}/{blob}"), "").query("comp", operation)
    };
    store.put("snapped", "body".into(), PutOptions::default()).await.unwrap();
    account.call(&request("snapped", "snapshot")).await.unwrap();
    account
        .call(&request("unfinished", "block").query("blockid", "YQ==").body(Bytes::from_static(b"a")))
        .await
        .unwrap();
    let keys = ["snapped", "unfinished"].map(str::to_owned);
    assert_eq!(store.leftovers(&keys).await.unwrap().len(), 2);
    assert_eq!(store.erase(&keys).await, Ok(vec![]));
}

#[tokio::test]
#[ignore = "needs Azurite"]
async fn a_missing_container_is_not_taken_for_a_missing_object() {
    let store = containers(&azurite().unwrap(), key(), clock()).bucket(&format!("{HOST}/absent"));
    for error in [
        store.reach().await.unwrap_err(),
        store.head("a").await.unwrap_err(),
        store.delete("a").await.unwrap_err(),
    ] {
        assert!(
            matches!(&error, ObjectError::InvalidRequest { rule, .. } if rule.contains("no such container")),
            "{error}"
        );
    }
}
