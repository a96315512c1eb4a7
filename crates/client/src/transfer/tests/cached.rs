//! Downloads from a worker, which go on at the object store.

use bytes::Bytes;

use super::store::{Act, Store, md5, path, reference, repository};

const DATA: &[u8] = b"0123456789";

/// Downloads with a URL of a worker, and then one of the store. Returns the data, and the range of each request.
async fn download(checksum: &str, script: Vec<Act>) -> (Vec<u8>, Vec<String>) {
    let (store, mut data) = (Store::start(script).await, Vec::new());
    store.offer_download("_braid/data?grant=g&", DATA, checksum, 60);
    store.offer_download("store", DATA, checksum, 60);
    store
        .client()
        .preferring_cache()
        .download(&repository(), &reference(), &path(), &mut data, None)
        .await
        .unwrap();
    assert!(store.urls()[1..].iter().all(|url| url == "/store"));
    let range = |request: &http::Request<Bytes>| {
        request.headers().get("range").map(|value| value.to_str().unwrap().to_owned()).unwrap_or_default()
    };
    (data, store.requests().iter().map(range).collect())
}

fn give(status: u16, data: &'static [u8]) -> Act {
    Act::Give(status, Bytes::from_static(data), md5(DATA))
}

#[tokio::test]
async fn whatever_fails_at_a_worker_goes_on_at_the_store() {
    let cut =
        Act::GiveAndBreak { status: 200, length: 10, data: Bytes::from_static(b"0123"), tag: md5(DATA) };
    for (script, ranges) in [
        (vec![give(200, DATA)], &[""][..]),
        (vec![Act::Status(404), give(200, DATA)], &["", ""]),
        (vec![Act::Status(503), Act::Status(503), give(200, DATA)], &["", "", ""]),
        (vec![cut, give(206, b"456789")], &["", "bytes=4-"]),
        (vec![give(200, b"x123456789"), give(206, b"9"), give(200, DATA)], &["", "bytes=9-", ""]),
    ] {
        let (data, asked) = download(&md5(DATA), script).await;
        assert_eq!(data, DATA);
        assert_eq!(asked, ranges);
    }
}
