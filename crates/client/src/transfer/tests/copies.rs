//! Imported data with another entity tag than its checksum. No URL here has the name of the bucket.

use braid_types::Code;
use braid_wire::{Download, proto};
use bytes::Bytes;

use super::store::{Act, GET_URL, Store, WRITTEN, path, reference, repository};
use crate::Client;

const DATA: &[u8] = b"0123456789";
const CHECKSUM: &str = "0123456789abcdef0123456789abcdef-2";
const COPY_ETAG: &str = "fedcba9876543210fedcba9876543210-3";

async fn copied() -> (Store, Client, Download) {
    let store = Store::start((0..20).map(|_| Act::Serve(DATA, COPY_ETAG)).collect()).await;
    store.offer_download("one", DATA, CHECKSUM, 60);
    let client = store.client();
    let download = client.get_download_url(&repository(), &reference(), &path()).await.unwrap();
    (store, client, download)
}

async fn read(client: &Client, download: &Download, start: u64) -> Result<Bytes, Code> {
    let read = client.get_range(&repository(), &reference(), download.clone(), start..start + 2).await;
    read.map_err(|error| error.code())
}

#[tokio::test]
async fn another_tag_is_accepted_only_for_a_declared_copy() {
    let refused = Err(Code::Corrupt);
    for (place, copied_until, expected) in [
        ("x", Some(WRITTEN), Ok(Bytes::from_static(b"23"))),
        ("x", Some(WRITTEN - 1), refused.clone()),
        ("x", None, refused.clone()),
        ("another object", Some(WRITTEN), refused),
    ] {
        let (store, client, download) = copied().await;
        store.tell_origin(place, copied_until);
        store.keep_data_in("s3://other");
        assert_eq!(read(&client, &download, 2).await, expected, "{place} {copied_until:?}");
    }
}

#[tokio::test]
async fn all_ranges_of_a_copy_take_one_call() {
    let (store, client, download) = copied().await;
    store.tell_origin("x", Some(WRITTEN));
    for start in [2, 4, 6] {
        read(&client, &download, start).await.unwrap();
    }
    assert_eq!(store.server.asked().len(), 2, "one for the URL, and one for the origin");
    assert!(store.server.asked_of(GET_URL)[1].decode::<proto::GetDownloadUrlRequest>().with_origin);
}
