//! Temporary credentials.

use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, future};
use braid_types::{Clock, SeededRandom, SystemClock};
use parking_lot::Mutex;

use crate::testing::{BUCKET, Served, clock_off_by, credentials, serve};
use crate::{Buckets, ObjectError, ObjectStore, PresignGetOptions, PutOptions, S3Buckets};

/// A provider that returns these key ids in turn, each valid a second longer than the one before, the last for some seconds.
/// `None` is a failure.
#[derive(Debug)]
struct Rotating(Mutex<Vec<Option<String>>>, i64);

impl ProvideCredentials for Rotating {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        let mut left = self.0.lock();
        let seconds = self.1 + 1 - i64::try_from(left.len()).unwrap();
        let next = if left.len() > 1 { left.remove(0) } else { left[0].clone() };
        let Some(id) = next else {
            return future::ProvideCredentials::ready(Err(CredentialsError::provider_error("no role")));
        };
        let end = u64::try_from(SystemClock.now().seconds + seconds).unwrap();
        let end = Some(UNIX_EPOCH + Duration::from_secs(end));
        let secret = credentials().secret_access_key;
        future::ProvideCredentials::ready(Ok(Credentials::new(id, secret, None, end, "test")))
    }
}

fn bucket(server: &Served, ids: &[Option<&str>], seconds: i64) -> Arc<dyn ObjectStore> {
    let ids = ids.iter().map(|id| id.map(str::to_owned)).collect();
    let config = server.config_for(Rotating(Mutex::new(ids), seconds));
    S3Buckets::new(&config, clock_off_by(0), Arc::new(SeededRandom::new(1))).bucket(BUCKET)
}

#[tokio::test]
async fn they_are_renewed_while_the_store_is_used() {
    let server = serve(clock_off_by(0)).await;
    let id = credentials().access_key_id;
    let ids = [Some(&*id), Some("nobody"), Some(&id)];
    let store = bucket(&server, &ids, 3);
    store.put("key", "1".into(), PutOptions::default()).await.unwrap();
    let denied = store.put("key", "2".into(), PutOptions::default()).await.unwrap_err();
    assert!(matches!(denied, ObjectError::Denied { .. }), "{denied}");
    store.put("key", "3".into(), PutOptions::default()).await.unwrap();

    // Deletions are sent by the SDK, which keeps credentials of its own.
    let store = bucket(&server, &ids, 3);
    store.delete("key").await.unwrap();
    assert!(matches!(store.delete("key").await, Err(ObjectError::Denied { .. })));
    store.delete("key").await.unwrap();
}

#[tokio::test]
async fn without_any_nothing_is_sent_and_it_may_be_tried_again() {
    let server = serve(clock_off_by(0)).await;
    let store = bucket(&server, &[None], 1);
    let options = PresignGetOptions::default();
    for error in [
        store.put("key", "1".into(), PutOptions::if_absent()).await.unwrap_err(),
        store.presign_get("key", Duration::from_secs(1), options).await.unwrap_err(),
    ] {
        assert!(
            matches!(&error, ObjectError::Unavailable { reason, .. } if reason.contains("no role")),
            "{error}"
        );
    }
}

#[tokio::test]
async fn a_url_says_when_its_credentials_end() {
    let server = serve(clock_off_by(0)).await;
    let store = bucket(&server, &[Some(&credentials().access_key_id)], 600);
    for (ttl, lives) in [(60, 55..=60), (900, 590..=600)] {
        let signed = store.presign_get("key", Duration::from_secs(ttl), PresignGetOptions::default()).await;
        let left = signed.unwrap().expires_at - SystemClock.now().seconds;
        assert!(lives.contains(&left), "{left}");
    }
}
