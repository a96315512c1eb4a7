//! Tests of directory buckets against the development S3 server.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use braid_dev_s3::{
    ACCESS_KEY_ID, BucketKind, DevS3, Fault, Operation, Options, SECRET_ACCESS_KEY, Settings,
};
use braid_types::{Clock, ManualClock, SeededRandom, SystemClock, Time};

use crate::testing::{Fixture, conformance, conformance_transfers, http};
use crate::{
    Buckets, ObjectError, ObjectStore, PresignGetOptions, PutOptions, S3Buckets, S3Config, S3Credentials,
    S3Timeouts,
};

const BUCKET: &str = "ranges--use1-az4--x-s3";

async fn served(settings: Settings) -> DevS3 {
    served_at(Arc::new(SystemClock), settings).await
}

/// Starts a server with its own clock.
async fn served_at(clock: Arc<dyn Clock>, settings: Settings) -> DevS3 {
    let buckets = vec![BUCKET.parse().unwrap()];
    let options = Options { buckets, settings, ..Options::default() };
    DevS3::start(options, clock, Arc::new(SeededRandom::new(1))).await.unwrap()
}

fn config(server: &DevS3, secret: &str) -> S3Config {
    let credentials = S3Credentials {
        access_key_id: ACCESS_KEY_ID.to_owned(),
        secret_access_key: secret.to_owned(),
        session_token: None,
    };
    let timeouts = S3Timeouts { first_pause: Duration::from_millis(1), ..S3Timeouts::default() };
    S3Config { endpoint_url: Some(server.url()), timeouts, ..S3Config::aws("us-east-1", credentials) }
}

fn bucket(config: &S3Config, name: &str) -> Arc<dyn ObjectStore> {
    S3Buckets::new(config, Arc::new(SystemClock), Arc::new(SeededRandom::new(2))).bucket(name)
}

async fn fixture() -> Fixture {
    let server = served(Settings::instant()).await;
    let mut config = config(&server, SECRET_ACCESS_KEY);
    // Conditional writes are refused while another is under way. With short pauses, the losers of a race would use up their
    // retries before the winner's write ends.
    config.timeouts.first_pause = Duration::from_secs(1);
    Fixture { store: bucket(&config, BUCKET), _keep: Box::new(server) }
}

// All tests except those that depend on MD5 entity tags, the server's clock or arbitrary part sizes.
conformance!(fixture;
    a_write_replaces, an_empty_object_is_an_object, a_large_object_reads_back, ranges_are_clipped,
    a_missing_object_is_named, deleting_twice_is_deleting, a_taken_key_is_not_created, one_of_many_creators_wins,
    odd_keys_are_unrelated, listings_come_in_pages, a_page_begins_after_any_text, keys_have_limits,
    urls_do_not_live_for_ever,
    erasing_takes_all_of_its_keys_and_nothing_of_longer_ones, erasing_tells_odd_keys_apart,
);
conformance_transfers!(fixture;
    a_stream_of_unknown_length_is_an_object, parts_of_streams_are_read, a_source_that_fails_leaves_nothing,
    a_copy_is_an_object_of_its_own, a_part_replaces_its_number, an_upload_ends_once, what_is_no_part_is_refused,
);

#[tokio::test]
async fn concurrent_requests_wait_for_one_session() {
    let server = served(Settings::instant()).await;
    let store = bucket(&config(&server, SECRET_ACCESS_KEY), BUCKET);
    let reads = futures::future::join_all((0..20).map(|_| store.get("absent", None))).await;
    assert!(reads.iter().all(|read| matches!(read, Err(ObjectError::NotFound { .. }))), "{reads:?}");
    assert_eq!(server.counts().requests(BucketKind::Directory, Operation::CreateSession), 1);
}

#[tokio::test]
async fn each_attempt_after_a_refused_session_has_a_new_one() {
    let faults = BTreeMap::from([(Fault::EndedSession, 1.0)]);
    let server = served(Settings { faults, ..Settings::instant() }).await;
    let config = config(&server, SECRET_ACCESS_KEY);
    let error = bucket(&config, BUCKET).put("key", "body".into(), PutOptions::default()).await.unwrap_err();
    assert!(error.is_retryable() && !error.may_have_happened(), "{error}");
    let sessions = server.counts().requests(BucketKind::Directory, Operation::CreateSession);
    assert_eq!(sessions, u64::from(config.timeouts.attempts));
}

#[tokio::test]
async fn a_session_that_ends_early_fails_no_request() {
    let faults = BTreeMap::from([(Fault::EndedSession, 0.2)]);
    let server = served(Settings { faults, ..Settings::instant() }).await;
    let store = bucket(&config(&server, SECRET_ACCESS_KEY), BUCKET);
    for number in 0..50 {
        let key = format!("{number}");
        store.put(&key, "body".into(), PutOptions::if_absent()).await.unwrap();
        store.head(&key).await.unwrap();
        assert_eq!(store.get(&key, None).await.unwrap(), "body");
    }
}

#[tokio::test]
async fn later_pages_of_two_directories_and_of_their_parts_cost_no_request() {
    let server = served(Settings::instant()).await;
    let store = bucket(&config(&server, SECRET_ACCESS_KEY), BUCKET);
    for key in ["a/x/1", "a/y/1", "a/y/2", "a/z/1", "b/1", "b/2"] {
        store.put(key, "body".into(), PutOptions::default()).await.unwrap();
    }
    let keys = async |prefix, after| -> Vec<String> {
        store.list(prefix, after, 10).await.unwrap().items.into_iter().map(|object| object.key).collect()
    };
    assert_eq!((keys("a/", None).await.len(), keys("b/", None).await.len()), (4, 2));
    server.reset_counts();
    assert_eq!(keys("a/y/", Some("a/y/1")).await, ["a/y/2"]);
    assert_eq!(keys("b/", Some("b/1")).await, ["b/2"]);
    assert_eq!(keys("a/y/", Some("a")).await, ["a/y/1", "a/y/2"]);
    assert_eq!(server.counts().requests(BucketKind::Directory, Operation::ListObjectsV2), 0);

    store.delete("a/y/2").await.unwrap();
    assert_eq!(keys("a/y/", None).await, ["a/y/1"]);
    assert!(keys("a/y/", Some("a/y/1")).await.is_empty(), "no page is older than the first");
}

#[tokio::test]
async fn what_gives_no_session_says_why() {
    let server = served(Settings::instant()).await;
    let refused = async |secret: &str, name: &str| {
        let store = bucket(&config(&server, secret), name);
        let error = store.reach().await.unwrap_err();
        assert!(!error.may_have_happened(), "{error}");
        error
    };
    let misspelt = refused(SECRET_ACCESS_KEY, "rangse--use1-az4--x-s3").await;
    assert!(matches!(misspelt, ObjectError::InvalidRequest { .. }), "{misspelt}");
    assert!(misspelt.to_string().contains("not in region us-east-1"), "{misspelt}");
    let denied = refused("another secret", BUCKET).await;
    assert!(matches!(&denied, ObjectError::Denied { .. }), "{denied}");
}

#[tokio::test]
async fn a_clock_that_is_somewhat_ahead_costs_no_session_for_each_request() {
    let clock = ManualClock::at(Time::from_seconds(SystemClock.now().seconds - 8 * 60));
    let server = served_at(Arc::new(clock), Settings::instant()).await;
    let store = bucket(&config(&server, SECRET_ACCESS_KEY), BUCKET);
    for _ in 0..5 {
        store.reach().await.unwrap();
    }
    assert_eq!(server.counts().requests(BucketKind::Directory, Operation::CreateSession), 1);
}

#[tokio::test]
async fn a_wrong_clock_is_named() {
    for minutes in [-20, 20] {
        let clock = ManualClock::at(Time::from_seconds(SystemClock.now().seconds + minutes * 60));
        let server = served_at(Arc::new(clock), Settings::instant()).await;
        let error = bucket(&config(&server, SECRET_ACCESS_KEY), BUCKET).reach().await.unwrap_err();
        assert!(error.to_string().contains("the clock of this machine is wrong"), "{error}");
    }
}

mod long {
    use super::*;

    #[tokio::test]
    async fn one_session_serves_many_requests_and_urls_outlive_it() {
        let server = served(Settings { session_seconds: 3, ..Settings::instant() }).await;
        let store = bucket(&config(&server, SECRET_ACCESS_KEY), BUCKET);
        for number in 0..20 {
            store.put(&format!("{number}"), "body".into(), PutOptions::if_absent()).await.unwrap();
        }
        assert_eq!(server.counts().requests(BucketKind::Directory, Operation::CreateSession), 1);
        let signed =
            store.presign_get("7", Duration::from_secs(60), PresignGetOptions::default()).await.unwrap();
        tokio::time::sleep(Duration::from_secs(4)).await;
        assert_eq!(http().get(&signed.url).send().await.unwrap().text().await.unwrap(), "body");
        store.get("7", None).await.unwrap();
    }
}
