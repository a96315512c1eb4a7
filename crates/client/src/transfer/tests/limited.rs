use std::sync::{Arc, Mutex};
use std::time::Duration;

use braid_types::Code;
use bytes::Bytes;
use futures::FutureExt;
use tokio::task::unconstrained;

use super::store::{Act, Store, branch, md5, path, reference, repository};
use crate::transfer::window::{Ending, Slot};
use crate::{Client, ClientConfig, RetryPolicy, TransferError, TransferLimit, UploadOptions};

const DATA: &[u8] = b"some data";

/// Returns a limited client that makes two attempts.
fn limited(store: &Store) -> Client {
    let retry = RetryPolicy { attempts: 2, first_delay: Duration::ZERO, longest_delay: Duration::ZERO };
    let client = store.server.client_with(&ClientConfig { retry, ..store.server.config() });
    client.limited_by(&TransferLimit::new(None, None))
}

fn free_slots(client: &Client) -> usize {
    std::iter::from_fn(|| unconstrained(client.request_slot("")).now_or_never()).collect::<Vec<_>>().len()
}

async fn upload(store: &Store, client: &Client) -> Result<(), TransferError> {
    store.offer_upload("one", 60);
    store.accept_link(DATA);
    let body = Bytes::from_static(DATA).into();
    client.upload(&repository(), &branch(), &path(), &body, &UploadOptions::default()).await.map(drop)
}

async fn download(store: &Store, client: &Client) -> Result<(), TransferError> {
    store.offer_download("one", DATA, &md5(DATA), 60);
    client.download(&repository(), &reference(), &path(), &mut Vec::new(), None).await.map(drop)
}

fn give() -> Act {
    Act::Give(200, Bytes::from_static(DATA), md5(DATA))
}

#[tokio::test]
async fn uploads_and_downloads_move_the_window() {
    for (status, slots) in [(503, 8), (429, 8), (500, 65)] {
        let store = Store::start(vec![Act::Status(status), Act::Take, Act::Status(status), give()]).await;
        let (sender, fetcher) = (limited(&store), limited(&store));
        upload(&store, &sender).await.unwrap();
        download(&store, &fetcher).await.unwrap();
        assert_eq!([free_slots(&sender), free_slots(&fetcher)], [slots; 2], "{status}");
    }
}

#[tokio::test]
async fn a_store_that_serves_nothing_ends_the_transfer() {
    let store = Store::start(vec![Act::Status(503), Act::Status(503)]).await;
    let ended = upload(&store, &limited(&store)).await;
    assert!(matches!(ended, Err(TransferError::Service(error)) if error.code() == Code::Unavailable));
}

#[tokio::test]
async fn throttling_uses_up_no_attempt_while_others_are_served() {
    for is_upload in [true, false] {
        let other = Arc::new(Mutex::new(Slot::default()));
        let served = Arc::clone(&other);
        let refuse = Act::With(Arc::new(move |_| {
            std::mem::take(&mut *served.lock().unwrap()).settle(Ending::Served).now_or_never();
            http::Response::builder().status(503).body(tonic::body::Body::empty()).unwrap()
        }));
        let last = if is_upload { Act::Take } else { give() };
        let store = Store::start(vec![refuse, Act::Status(500), last]).await;
        let client = limited(&store);
        let slot = client.request_slot("").await;
        *other.lock().unwrap() = slot;
        match is_upload {
            true => upload(&store, &client).await.unwrap(),
            false => download(&store, &client).await.unwrap(),
        }
        assert_eq!(store.requests().len(), 3);
    }
}
