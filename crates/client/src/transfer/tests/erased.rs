//! Every way to download says that data was erased.

use braid_types::erasure::Tombstone;
use braid_types::{ErasureId, Time};
use braid_wire::Download;
use bytes::Bytes;

use super::store::{Act, GET_URL, Store, md5, path, reference, repository};
use crate::tests::fake::Reply;

const DATA: &[u8] = b"0123456789";
const TOMBSTONE: Tombstone =
    Tombstone { time: Time::from_seconds(60), erasure: ErasureId::from_bytes([1; 16]) };

#[derive(Debug, Clone, Copy)]
enum Way {
    InOrder,
    InRanges,
    OneRange,
}

const WAYS: [Way; 3] = [Way::InOrder, Way::InRanges, Way::OneRange];

async fn sign(store: &Store, name: &str, checksum: &str) -> Download {
    store.offer_download(name, DATA, checksum, 60);
    let download = store.client().get_download_url(&repository(), &reference(), &path()).await.unwrap();
    store.server.on(GET_URL, Reply::error(&TOMBSTONE.error("a/b")));
    download
}

async fn assert_erased(store: &Store, download: Download, way: Way) {
    let client = store.client();
    let at = (&repository(), &reference());
    let file = tempfile::tempfile().unwrap();
    let error = match way {
        Way::InOrder => Box::pin(client.get(at.0, at.1, download, &mut Vec::new(), None)).await.unwrap_err(),
        Way::InRanges => Box::pin(client.get_in_ranges(at, download, &file, None, 5)).await.unwrap_err(),
        Way::OneRange => Box::pin(client.get_range(at.0, at.1, download, 2..4)).await.unwrap_err().into(),
    };
    assert_eq!(error.to_string(), TOMBSTONE.error("a/b").to_string(), "{way:?}");
}

#[tokio::test]
async fn a_listed_address_needs_no_request() {
    let store = Store::start(Vec::new()).await;
    let mut download = sign(&store, "one", &md5(DATA)).await;
    download.object.entry.address = TOMBSTONE.address();
    for way in WAYS {
        assert_erased(&store, download.clone(), way).await;
    }
    assert_eq!((store.requests().len(), store.server.asked().len()), (0, 1));
}

#[tokio::test]
async fn an_earlier_url_costs_one_question_to_the_server() {
    for (name, status) in [("store", 404), ("store", 403), ("_braid/data?grant=g&", 410)] {
        for way in WAYS {
            let store = Store::start((0..3).map(|_| Act::Status(status)).collect()).await;
            assert_erased(&store, sign(&store, name, &md5(DATA)).await, way).await;
            assert_eq!(store.server.asked().len(), 2);
        }
    }
}

#[tokio::test]
async fn an_erasure_between_two_ranges_is_named() {
    let tag = format!("{}-2", md5(DATA));
    let store =
        Store::start(vec![Act::Give(200, Bytes::from_static(DATA), tag.clone()), Act::Status(404)]).await;
    assert_erased(&store, sign(&store, "one", &tag).await, Way::InRanges).await;
}
