//! The port's promises on the development S3 server, while it behaves as other stores do.

use std::sync::Arc;

use braid_dev_s3::{
    ACCESS_KEY_ID, BucketKind, DevS3, Operation, Options, Quirk, SECRET_ACCESS_KEY, Settings,
};
use braid_types::{SeededRandom, SystemClock};
use bytes::Bytes;

use crate::testing::sdk_client;
use crate::{
    Buckets, ByteRange, ObjectError, ObjectStore, PartPlace, PutOptions, S3Buckets, S3Config, S3Credentials,
};

const BUCKET: &str = "lake";

pub(super) struct Other {
    pub(super) server: DevS3,
    pub(super) store: Arc<dyn ObjectStore>,
    pub(super) sdk: aws_sdk_s3::Client,
}

/// Starts a server whose objects have their keys as content.
pub(super) async fn with(quirks: &[Quirk], keys: &[&str]) -> Other {
    let settings = Settings { quirks: quirks.iter().copied().collect(), ..Settings::instant() };
    let options = Options { buckets: vec![BUCKET.parse().unwrap()], settings, ..Options::default() };
    let server = DevS3::start(options, Arc::new(SystemClock), Arc::new(SeededRandom::new(1))).await.unwrap();
    let credentials = S3Credentials {
        access_key_id: ACCESS_KEY_ID.to_owned(),
        secret_access_key: SECRET_ACCESS_KEY.to_owned(),
        session_token: None,
    };
    let config = S3Config { endpoint_url: Some(server.url()), ..S3Config::aws("us-east-1", credentials) };
    let store = S3Buckets::new(&config, Arc::new(SystemClock), Arc::new(SeededRandom::new(2))).bucket(BUCKET);
    for key in keys {
        store.put(key, Bytes::from(key.to_string()), PutOptions::default()).await.unwrap();
    }
    Other { sdk: sdk_client(&config, Some(&server.url())), server, store }
}

impl Other {
    /// Lists in pages of one key.
    async fn keys(&self, prefix: &str, after: Option<&str>) -> Vec<String> {
        let mut after = after.map(str::to_owned);
        let mut keys = Vec::new();
        loop {
            let page = self.store.list(prefix, after.as_deref(), 1).await.unwrap();
            assert!(page.items.len() <= 1);
            keys.extend(page.items.into_iter().map(|object| object.key));
            after = page.next;
            if after.is_none() {
                return keys;
            }
        }
    }
}

#[tokio::test]
async fn a_changed_source_is_not_copied_where_conditions_of_copies_are_ignored() {
    let other = with(&[Quirk::IgnoresCopyConditions], &["from"]).await;
    let store = &other.store;
    let upload = store.start_upload("to", None).await.unwrap();
    let part = PartPlace { key: "to", upload: &upload, number: 1 };
    for copied in [
        store.copy("from", "to", Some("other")).await,
        store.copy_part(part, "from", None, Some("other")).await,
        store.copy_part(part, "from", Some(ByteRange::from(0..1)), Some("other")).await,
    ] {
        assert!(matches!(copied, Err(ObjectError::Changed { .. })), "{copied:?}");
    }
    assert_eq!(other.keys("", None).await, ["from"]);
}

#[tokio::test]
async fn a_copy_gets_no_tags_and_no_encoding_whether_directives_are_honoured_or_not() {
    for quirks in [&[][..], &[Quirk::IgnoresCopyDirectives]] {
        let other = with(quirks, &[]).await;
        let put = |key| other.sdk.put_object().bucket(BUCKET).key(key).body(Bytes::from("body").into());
        put("tagged").tagging("expire=soon").send().await.unwrap();
        put("encoded").content_encoding("gzip").send().await.unwrap();
        for from in ["tagged", "encoded"] {
            other.store.copy(from, "to", None).await.unwrap();
            let copy = other.sdk.head_object().bucket(BUCKET).key("to").send().await.unwrap();
            assert_eq!((copy.tag_count(), copy.content_encoding()), (None, None), "{from} {quirks:?}");
            assert_eq!(other.store.get("to", None).await.unwrap(), "body");
        }
    }
}

#[tokio::test]
async fn a_listing_that_starts_before_its_prefix_reads_nothing_outside_of_it() {
    let other = with(&[Quirk::ListsBeyondPrefix], &["a1", "a2", "a3", "a4", "b1", "c1"]).await;
    assert_eq!(other.keys("b", Some("a")).await, ["b1"]);
    assert_eq!(other.server.counts().requests(BucketKind::Ordinary, Operation::ListObjectsV2), 1);
}

#[tokio::test]
async fn pages_of_one_key_reach_every_key_once() {
    for quirk in [Quirk::EndsListingAtPrefix, Quirk::RepeatsStartAfter] {
        let other = with(&[quirk], &["a", "a1", "a2", "a3", "b"]).await;
        assert_eq!(other.keys("a", None).await, ["a", "a1", "a2", "a3"], "{quirk:?}");
    }
}

#[tokio::test]
async fn an_empty_object_has_no_range_where_the_store_serves_one() {
    let other = with(&[Quirk::ServesEmptyRanges], &[]).await;
    other.store.put("empty", Bytes::new(), PutOptions::default()).await.unwrap();
    let range = Some(ByteRange::from(0..1));
    assert!(matches!(other.store.get("empty", range).await, Err(ObjectError::InvalidRange { .. })));
    assert!(matches!(other.store.read("empty", range).await, Err(ObjectError::InvalidRange { .. })));
}

#[tokio::test]
async fn an_ended_upload_is_not_taken_for_a_missing_object() {
    let other = with(&[Quirk::MisnamesEndedUploads], &[]).await;
    let upload = other.store.start_upload("key", None).await.unwrap();
    other.store.abort_upload("key", &upload).await.unwrap();
    let parts = other.store.list_parts("key", &upload, 0, 1).await;
    assert!(matches!(parts, Err(ObjectError::NoSuchUpload { .. })));
}

#[tokio::test]
async fn a_deletion_that_frees_nothing_is_foretold_and_frees_the_key() {
    let other = with(&[Quirk::KeepsVersions], &["key"]).await;
    assert!(other.store.probe("probe-").await.unwrap().keeps_versions);
    other.store.delete("key").await.unwrap();
    assert!(other.keys("", None).await.is_empty());
    let left = other.sdk.list_object_versions().bucket(BUCKET).prefix("key").send().await.unwrap();
    assert_eq!((left.versions().len(), left.delete_markers().len()), (1, 1));
    other.store.put("key", "again".into(), PutOptions::if_absent()).await.unwrap();
}
