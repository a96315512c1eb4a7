use braid_objects::{
    Counted, Counters, Failure, Faulty, MemoryStore, Operation, PartPlace, PutOptions, Transfers,
};
use braid_types::{Code, ManualClock, Reason, Time};
use futures::TryStreamExt;

use super::*;

const LARGE: u64 = 3 << 20;

struct Bucket {
    store: Arc<Faulty>,
    requests: Arc<Counters>,
    data: StoredData,
    content: Bytes,
}

impl Bucket {
    async fn with(size: u64) -> Self {
        let store = Arc::new(Faulty::new(Arc::new(MemoryStore::new(Arc::new(ManualClock::at(
            Time::from_seconds(9),
        ))))));
        let content: Bytes = (0..size).map(|index| (index % 251) as u8).collect();
        store.put("a", content.clone(), PutOptions::default()).await.unwrap();
        let counted = Counted::new(Arc::clone(&store) as Arc<dyn ObjectStore>);
        let requests = counted.counters();
        let data = StoredData::of_file(Arc::new(counted), "a", &store.head("a").await.unwrap());
        Self { store, requests, data, content }
    }

    /// Replaces the object by a multipart upload, and returns its ETag.
    async fn rewrite(&self, content: Bytes) -> String {
        let (upload, mut parts) = (self.store.start_upload("a", None).await.unwrap(), Vec::new());
        for (number, bytes) in [(1, content.slice(..5)), (2, content.slice(5..))] {
            let put =
                self.store.put_part(PartPlace { key: "a", upload: &upload, number }, bytes.into()).await;
            parts.push((number, put.unwrap().etag));
        }
        self.store.complete_upload("a", &upload, &parts).await.unwrap().etag
    }
}

async fn all(stream: Result<ByteStream<ObjectError>, DataError>) -> Bytes {
    stream.unwrap().try_collect::<Vec<_>>().await.unwrap().concat().into()
}

fn code<T>(result: Result<T, DataError>) -> Option<Code> {
    result.err().map(|error| error.about("a").code())
}

#[tokio::test]
async fn a_healthy_object_takes_one_request() {
    let Bucket { data, requests, content, .. } = Bucket::with(LARGE).await;
    assert_eq!(all(data.stream(0..LARGE).await).await, content);
    assert_eq!(all(data.stream(5..9).await).await, content[5..9]);
    assert_eq!(all(data.stream_for_copy(0..LARGE).await).await, content);
    assert_eq!(data.read(0..LARGE).await.unwrap().bytes, content);
    data.copy("b").await.unwrap();
    assert_eq!(requests.counts().requests(), 5);
}

#[tokio::test]
async fn damage_in_transit_ends_a_large_stream_and_makes_a_small_one_start_again() {
    let (small, large) = (Bucket::with(100).await, Bucket::with(LARGE).await);
    small.store.fail(Operation::Get, 2, Failure::FlippedBit);
    assert_eq!(all(small.data.stream(0..100).await).await, small.content);
    large.store.fail(Operation::Get, 1, Failure::FlippedBit);
    let only_chunk = large.data.stream(0..LARGE).await.unwrap().try_next().await;
    assert!(matches!(only_chunk, Err(ObjectError::Damaged { .. })));
}

#[tokio::test]
async fn bytes_without_a_checksum_are_compared_before_they_are_copied() {
    let mut bucket = Bucket::with(LARGE).await;
    bucket.data.recorded.checksum = bucket.rewrite(bucket.content.clone()).await;
    bucket.store.fail(Operation::Get, 2, Failure::FlippedBit);
    assert_eq!(all(bucket.data.stream_for_copy(7..LARGE).await).await, bucket.content[7..]);
    bucket.store.fail(Operation::Get, usize::MAX, Failure::FlippedBit);
    for range in [0..LARGE, 10..90] {
        assert_eq!(code(bucket.data.read(range).await), Some(Code::Corrupt));
    }
}

#[tokio::test]
async fn the_md5_decides_about_an_object_that_was_rewritten_in_parts() {
    let mut bucket = Bucket::with(100).await;
    bucket.data.recorded.modified -= 1;
    for (content, expected) in
        [(bucket.content.clone(), None), (Bytes::from(vec![0; 100]), Some(Code::Corrupt))]
    {
        bucket.rewrite(content).await;
        assert_eq!(code(bucket.data.stream(0..100).await), expected);
        assert_eq!(code(bucket.data.stream(3..9).await), expected);
        assert_eq!(code(bucket.data.copy("b").await), expected);
    }
}

#[tokio::test]
async fn missing_data_is_called_lost() {
    let data = StoredData { key: "none".to_owned(), ..Bucket::with(100).await.data };
    for error in [data.stream(0..100).await.unwrap_err(), data.copy("b").await.unwrap_err()] {
        assert_eq!(error.about("a").reason(), Some(Reason::DataLost));
    }
}
