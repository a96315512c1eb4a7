//! Downloads into files, in ranges of three bytes.

use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use braid_types::Code;
use bytes::Bytes;
use http_body_util::Full;
use tonic::body::Body;

use super::store::{Act, Responder, Store, breaking, md5, path, reference, repository};
use crate::transfer::EXTRA_CONNECTIONS;
use crate::{Client, TransferError};

pub(super) const DATA: &[u8] = b"123456789";
const CRC: &str = "rosUhgp5mIg=";
pub(super) const IN_PARTS: &str = "0123456789abcdef0123456789abcdef-2";
const ALL_RANGES: [&str; 3] = ["", "bytes=3-5", "bytes=6-8"];

/// What the store is about to send.
pub(super) struct Answer {
    status: u16,
    etag: String,
    pub(super) crc: Option<&'static str>,
    content_range: Option<String>,
    pub(super) data: Vec<u8>,
    /// Whether the connection breaks after one byte.
    breaks: bool,
}

fn range_of(request: &http::Request<Bytes>) -> &str {
    request.headers().get("range").map_or("", |range| range.to_str().unwrap())
}

/// Starts a store of `DATA`. `change` gets the `Range` header of each request, and its answer.
pub(super) async fn store(etag: &str, change: impl Fn(&str, &mut Answer) + Send + Sync + 'static) -> Store {
    let own_etag = etag.to_owned();
    let respond: Responder = Arc::new(move |request| {
        let range = range_of(request).strip_prefix("bytes=").and_then(|range| range.split_once('-'));
        let range = range.map(|(first, last)| first.parse::<usize>().unwrap()..=last.parse().unwrap());
        let mut answer = Answer {
            status: if range.is_some() { 206 } else { 200 },
            etag: own_etag.clone(),
            crc: range.is_none().then_some(CRC),
            content_range: range.as_ref().map(|range| format!("bytes {}-{}/9", range.start(), range.end())),
            data: DATA[range.unwrap_or(0..=8)].to_vec(),
            breaks: false,
        };
        change(range_of(request), &mut answer);
        response(answer)
    });
    let store = Store::start((0..20).map(|_| Act::With(Arc::clone(&respond))).collect()).await;
    store.offer_download("one", DATA, etag, 60);
    store
}

fn response(answer: Answer) -> http::Response<Body> {
    let mut response = http::Response::builder().status(answer.status).header("etag", answer.etag);
    if let Some(crc) = answer.crc {
        response = response.header("x-amz-checksum-crc64nvme", crc);
    }
    if let Some(range) = answer.content_range {
        response = response.header("content-range", range);
    }
    let data = Bytes::from(answer.data);
    let response = response.header("content-length", data.len());
    response.body(if answer.breaks { breaking(data.slice(..1)) } else { Body::new(Full::new(data)) }).unwrap()
}

/// Returns the content of the file. Checks the progress, and that a failure leaves the file short.
async fn download(client: &Client) -> Result<Vec<u8>, Code> {
    let file = tempfile::NamedTempFile::new().unwrap();
    let told = Arc::new(Mutex::new(Vec::new()));
    let telling = Arc::clone(&told);
    let progress = Arc::new(move |moved| telling.lock().unwrap().push(moved));
    let download = client.get_download_url(&repository(), &reference(), &path()).await.unwrap();
    let at = (&repository(), &reference());
    let ended = client.get_in_ranges(at, download, file.as_file(), Some(progress), 3).await;
    let content = fs::read(file.path()).unwrap();
    assert_eq!(content.len() == DATA.len(), ended.is_ok(), "{ended:?}");
    match ended {
        Ok(()) => assert_eq!(told.lock().unwrap().last(), Some(&9)),
        Err(TransferError::Service(error)) => return Err(error.code()),
        Err(other) => panic!("{other}"),
    }
    Ok(content)
}

pub(super) fn ranges(store: &Store) -> Vec<String> {
    let mut ranges: Vec<_> = store.requests().iter().map(|request| range_of(request).to_owned()).collect();
    ranges.sort();
    ranges
}

#[tokio::test]
async fn an_object_comes_in_ranges_unless_only_its_md5_can_verify_it() {
    let whole = md5(DATA);
    for (etag, crc, expected) in [
        (IN_PARTS, Some(CRC), &ALL_RANGES[..]),
        (IN_PARTS, None, &ALL_RANGES),
        (&whole, Some(CRC), &ALL_RANGES),
        (&whole, None, &[""]),
    ] {
        let store = store(etag, move |_, answer| answer.crc = answer.crc.and(crc)).await;
        assert_eq!(download(&store.client()).await.unwrap(), DATA);
        assert_eq!(ranges(&store), expected, "{etag} {crc:?}");
    }
}

#[tokio::test]
async fn a_changed_bit_in_any_range_is_found() {
    for damaged in ALL_RANGES {
        let store = store(IN_PARTS, move |range, answer| answer.data[1] ^= u8::from(range == damaged)).await;
        assert_eq!(download(&store.client()).await, Err(Code::Corrupt), "{damaged}");
    }
}

#[tokio::test]
async fn without_a_crc_other_versions_and_other_ranges_are_refused() {
    type Change = fn(&mut Answer);
    let changes: [(&str, Change); 4] = [
        ("", |answer| answer.data.push(0)),
        ("bytes=3-5", |answer| answer.etag = IN_PARTS.replace("-2", "-3")),
        ("bytes=3-5", |answer| answer.content_range = Some("bytes 0-2/9".to_owned())),
        ("bytes=6-8", |answer| answer.status = 200),
    ];
    for (changed, change) in changes {
        let store = store(IN_PARTS, move |range, answer| {
            answer.crc = None;
            if range == changed {
                change(answer);
            }
        })
        .await;
        assert_eq!(download(&store.client()).await, Err(Code::Corrupt), "{changed}");
    }
}

#[tokio::test]
async fn an_object_that_was_replaced_before_is_refused() {
    let store = store(IN_PARTS, |_, answer| answer.etag = IN_PARTS.replace("-2", "-3")).await;
    store.keep_data_in("s3://other");
    assert_eq!(download(&store.client()).await, Err(Code::Corrupt));
}

#[tokio::test]
async fn each_range_goes_on_where_it_broke_off() {
    let store = store(IN_PARTS, |range, answer| answer.breaks = ALL_RANGES.contains(&range)).await;
    assert_eq!(download(&store.client()).await.unwrap(), DATA);
    assert_eq!(ranges(&store), ["", "bytes=1-2", "bytes=3-5", "bytes=4-5", "bytes=6-8", "bytes=7-8"]);
}

#[tokio::test]
async fn an_expired_url_is_renewed_for_the_same_object_only() {
    for expired in ["", "bytes=3-5"] {
        for (place, expected) in [("x", Ok(DATA.to_vec())), ("elsewhere", Err(Code::Conflict))] {
            let is_renewed = AtomicBool::new(false);
            let store = store(IN_PARTS, move |range, answer| {
                if range == expired && !is_renewed.swap(true, Ordering::Relaxed) {
                    answer.status = 403;
                }
            })
            .await;
            store.offer_download_at("two", place, DATA, IN_PARTS, 60);
            assert_eq!(download(&store.client()).await, expected, "{expired}");
            assert_eq!(store.urls().contains(&"/two".to_owned()), expected.is_ok());
        }
    }
}

#[tokio::test]
async fn a_store_that_ignores_ranges_gives_the_same_file() {
    let store = store(IN_PARTS, |_, answer| {
        answer.status = 200;
        answer.data = DATA.to_vec();
    })
    .await;
    assert_eq!(download(&store.client()).await.unwrap(), DATA);
}

#[tokio::test]
async fn downloads_share_their_extra_connections() {
    let store = store(IN_PARTS, |_, _| {}).await;
    let client = store.client();
    let others = client.extra_connections().acquire_many(EXTRA_CONNECTIONS as u32 - 1).await.unwrap();
    assert_eq!(download(&client).await.unwrap(), DATA);
    assert_eq!(ranges(&store), ["", "bytes=4-8"]);
    drop(others);
    assert_eq!(client.extra_connections().available_permits(), EXTRA_CONNECTIONS);
}
