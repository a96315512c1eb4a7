use std::time::Duration;

use axum::body::to_bytes;
use braid_objects::testing::clock;
use braid_objects::{
    Buckets, MemoryStore, ObjectStore, PresignGetOptions, PresignPutOptions, PutOptions, StoreSet,
};
use braid_types::ManualClock;
use http::HeaderMap;

use super::*;

const MINUTE: Duration = Duration::from_secs(60);
const MD5_OF_DATA: &str = "jXd/OF09/siBXSD3SWAm3A==";
const MD5_OF_NOTHING: &str = "1B2M2Y8AsgTpgAmY7PhCfg==";

#[derive(Debug)]
struct OneBucket(Arc<MemoryStore>);

impl Buckets for OneBucket {
    fn bucket(&self, _: &str) -> Arc<dyn ObjectStore> {
        self.0.clone()
    }
}

/// A node that signs, and a gateway that shares only the bucket and the keys with it.
struct Cluster {
    clock: Arc<ManualClock>,
    store: Arc<dyn ObjectStore>,
    gateway: RelayEndpoint,
}

struct Answer {
    status: u16,
    headers: HeaderMap,
    body: String,
}

impl Cluster {
    fn new() -> Self {
        Self::with_gateway_keys(&[[1; 32]])
    }

    fn with_gateway_keys(keys: &[[u8; 32]]) -> Self {
        let clock = clock();
        let bucket: Arc<dyn Buckets> = Arc::new(OneBucket(Arc::new(MemoryStore::new(clock.clone()))));
        let relay = |keys: &[[u8; 32]]| Arc::new(Relay::new("https://lake.example/", keys, clock.clone()));
        let stores = || StoreSet::new(None, Some(Arc::clone(&bucket)));
        let store =
            stores().with_relay(Some(relay(&[[1; 32]]))).open(&"s3://lake/repository".parse().unwrap());
        let gateway = RelayEndpoint::new(relay(keys), Arc::new(stores()));
        Self { clock, store: store.unwrap(), gateway }
    }

    async fn sign_read(&self, content: &'static str) -> String {
        self.store.put("key", content.into(), PutOptions::default()).await.unwrap();
        let options = PresignGetOptions {
            content_type: Some("text/html".into()),
            download_name: Some("a.html".into()),
        };
        self.store.presign_get("key", MINUTE, options).await.unwrap().url
    }

    async fn sign_write(&self, content_length: Option<u64>) -> String {
        let options = PresignPutOptions { content_length, ..PresignPutOptions::default() };
        self.store.presign_put("key", MINUTE, options).await.unwrap().url
    }

    async fn send(&self, method: &str, url: &str, headers: &[(&str, &str)], body: &'static str) -> Answer {
        let mut request = Request::builder().method(method).uri(url);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let (parts, body) = self.gateway.answer(request.body(body.into()).unwrap()).await.into_parts();
        let body = String::from_utf8(to_bytes(body, usize::MAX).await.unwrap().into()).unwrap();
        Answer { status: parts.status.as_u16(), headers: parts.headers, body }
    }

    async fn get(&self, url: &str) -> Answer {
        self.send("GET", url, &[], "").await
    }

    async fn put(&self, url: &str, body: &'static str) -> Answer {
        self.send("PUT", url, &[("content-length", &body.len().to_string())], body).await
    }
}

#[tokio::test]
async fn a_download_is_described_as_the_bucket_would_and_runs_no_script() {
    let cluster = Cluster::new();
    let url = cluster.sign_read("data").await;
    assert!(url.starts_with("https://lake.example/_braid/relay?grant="), "{url}");
    let Answer { status, headers, body } = cluster.get(&url).await;
    assert_eq!((status, body.as_str()), (200, "data"));
    assert_eq!(headers["etag"], "\"8d777f385d3dfec8815d20f7496026dc\"");
    assert_eq!(headers["content-type"], "text/html");
    for (name, part) in
        [("content-disposition", "attachment; filename=\"a.html\""), ("content-security-policy", "sandbox")]
    {
        assert!(headers[name].to_str().unwrap().contains(part), "{headers:?}");
    }
}

#[tokio::test]
async fn ranges_and_conditions_are_honoured() {
    let cluster = Cluster::new();
    for (content, header, status, range, body) in [
        ("data", ("range", "bytes=1-2"), 206, Some("bytes 1-2/4"), "at"),
        ("data", ("range", "bytes=-9"), 206, Some("bytes 0-3/4"), "data"),
        ("data", ("range", "bytes=4-"), 416, Some("bytes */4"), "InvalidRange"),
        ("", ("range", "bytes=-8"), 200, None, ""),
        ("data", ("if-match", "\"other\""), 412, None, "PreconditionFailed"),
        ("data", ("if-unmodified-since", "Thu, 01 Jan 1970 00:00:00 GMT"), 412, None, "PreconditionFailed"),
    ] {
        let answer = cluster.send("GET", &cluster.sign_read(content).await, &[header], "").await;
        let sent = answer.headers.get("content-range").map(|range| range.to_str().unwrap());
        assert_eq!((answer.status, sent), (status, range), "{header:?}");
        assert!(
            if status < 300 { answer.body == body } else { answer.body.contains(body) },
            "{}",
            answer.body
        );
    }
}

#[tokio::test]
async fn a_url_is_for_one_method_and_ends_with_its_lifetime() {
    let cluster = Cluster::new();
    let (write, read) = (cluster.sign_write(None).await, cluster.sign_read("data").await);
    assert_eq!((cluster.get(&write).await.status, cluster.put(&read, "other").await.status), (403, 403));
    cluster.clock.advance(MINUTE - Duration::from_secs(1));
    assert_eq!(cluster.get(&read).await.status, 200);
    cluster.clock.advance(Duration::from_secs(1));
    let late = cluster.get(&read).await;
    assert!(late.status == 403 && late.body.contains("expired"), "{}", late.body);
}

#[tokio::test]
async fn only_an_unchanged_url_of_an_accepted_key_is_served() {
    let cluster = Cluster::new();
    let url = cluster.sign_read("data").await;
    let (start, grant) = url.split_once('=').unwrap();
    for (index, old) in grant.char_indices() {
        let changed = format!(
            "{start}={}{}{}",
            &grant[..index],
            if old == 'A' { 'B' } else { 'A' },
            &grant[index + 1..]
        );
        assert_eq!(cluster.get(&changed).await.status, 403, "{index}");
    }
    assert_eq!(cluster.get("/_braid/relay").await.status, 403);
    for (keys, status) in [(&[[2; 32]][..], 403), (&[[2; 32], [1; 32]], 200)] {
        let cluster = Cluster::with_gateway_keys(keys);
        assert_eq!(cluster.get(&cluster.sign_read("data").await).await.status, status);
    }
}

#[tokio::test]
async fn no_url_replaces_an_object() {
    let cluster = Cluster::new();
    let url = cluster.sign_write(None).await;
    let first = cluster.put(&url, "data").await;
    assert_eq!(first.headers["etag"], "\"8d777f385d3dfec8815d20f7496026dc\"");
    assert!(!first.headers.contains_key(mark_opaque().0));
    assert_eq!(cluster.put(&url, "other").await.status, 412);
    assert_eq!(cluster.store.get("key", None).await.unwrap(), "data");
}

#[tokio::test]
async fn an_upload_that_is_not_as_granted_or_as_announced_stores_nothing() {
    let cluster = Cluster::new();
    let length = |length| ("content-length", length);
    for (granted, headers, body, code) in [
        (Some(3), &[length("4")][..], "data", "AccessDenied"),
        (None, &[], "data", "MissingContentLength"),
        (None, &[length("5368709121")], "data", "EntityTooLarge"),
        (None, &[length("5")], "data", "IncompleteBody"),
        (None, &[length("4"), ("x-amz-tagging", "a=b")], "data", "AccessDenied"),
        (None, &[length("4"), ("content-md5", "data")], "data", "InvalidDigest"),
        (None, &[length("4"), ("content-md5", MD5_OF_NOTHING)], "data", "BadDigest"),
        (None, &[length("0"), ("content-md5", MD5_OF_DATA)], "", "BadDigest"),
    ] {
        let answer = cluster.send("PUT", &cluster.sign_write(granted).await, headers, body).await;
        assert!(answer.body.contains(&format!("<Code>{code}</Code>")), "{headers:?}: {}", answer.body);
        assert!(cluster.store.head("key").await.is_err(), "{headers:?}");
    }
    let headers = [length("4"), ("content-md5", MD5_OF_DATA)];
    assert_eq!(cluster.send("PUT", &cluster.sign_write(Some(4)).await, &headers, "data").await.status, 200);
}

#[tokio::test]
async fn the_url_of_a_part_works_until_its_upload_ends() {
    let cluster = Cluster::new();
    let upload = cluster.store.start_upload("key", None).await.unwrap();
    let part = PartPlace { key: "key", upload: &upload, number: 2 };
    let url = cluster.store.presign_part(part, MINUTE, Some(4)).await.unwrap().url;
    assert_eq!(cluster.put(&url, "other").await.status, 403);
    let etag = cluster.put(&url, "data").await.headers["etag"].to_str().unwrap().replace('"', "");
    cluster.store.complete_upload("key", &upload, &[(2, etag)]).await.unwrap();
    assert_eq!(cluster.put(&url, "more").await.status, 404);
    assert_eq!(cluster.store.get("key", None).await.unwrap(), "data");
}
