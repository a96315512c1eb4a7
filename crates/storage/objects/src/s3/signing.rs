//! Credentials for signing URLs. S3 rejects a URL once its signing credentials expire, so they are renewed
//! earlier than requests would need.

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, SharedCredentialsProvider, future};
use aws_sdk_s3::error::DisplayErrorContext;
use braid_types::Clock;
use parking_lot::RwLock;
use tokio::sync::Mutex;

use super::config::REREAD;

/// Maximum seconds to wait before asking a provider again that had no longer-lived credentials. Many return
/// the same credentials until shortly before expiry.
const PAUSE: i64 = 60;

/// Typical maximum duration of a request, in seconds.
const LONGEST_REQUEST: i64 = 60;

/// Credentials for URLs, shared by all signers.
#[derive(Debug, Clone)]
pub(crate) struct SigningCredentials(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    source: SharedCredentialsProvider,
    clock: Arc<dyn Clock>,
    kept: RwLock<Option<Kept>>,
    renewal: Mutex<()>,
}

/// Times are in seconds since 1970.
#[derive(Debug, Clone)]
struct Kept {
    credentials: Credentials,
    ends_at: Option<i64>,
    asked_at: i64,
}

impl Kept {
    fn lives_at(&self, time: i64) -> bool {
        self.ends_at.is_none_or(|end| time < end)
    }

    /// Returns whether, at `now`, the credentials need no refresh for a URL that should be valid until `end`.
    fn is_fresh_enough(&self, now: i64, end: i64) -> bool {
        let age = now - self.asked_at;
        match self.ends_at {
            None => age < REREAD.as_secs().cast_signed(),
            // A signed URL must stay valid for a while.
            Some(own_end) => end <= own_end || age < PAUSE.min((own_end - self.asked_at) / 4),
        }
    }
}

impl SigningCredentials {
    pub(crate) fn new(source: SharedCredentialsProvider, clock: Arc<dyn Clock>) -> Self {
        Self(Arc::new(Shared { source, clock, kept: RwLock::default(), renewal: Mutex::default() }))
    }

    /// Returns credentials valid until `end` (seconds since 1970), or as long as the provider allows. Also
    /// returns the time until which both they and their signatures are valid.
    pub(crate) async fn until(&self, end: i64) -> Result<(Credentials, i64), CredentialsError> {
        let kept = self.0.kept(end).await?;
        let valid_until = kept.ends_at.map_or(end, |own_end| own_end.min(end));
        Ok((kept.credentials, valid_until))
    }
}

/// Provides the same credentials for requests, where the SDK does not cache any itself.
impl ProvideCredentials for SigningCredentials {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        future::ProvideCredentials::new(async {
            let end = self.0.clock.now().seconds + LONGEST_REQUEST;
            Ok(self.until(end).await?.0)
        })
    }
}

impl Shared {
    async fn kept(&self, end: i64) -> Result<Kept, CredentialsError> {
        let now = self.clock.now().seconds;
        if let Some(kept) = self.kept_if(|kept| kept.is_fresh_enough(now, end)) {
            return Ok(kept);
        }
        let _renewal = match self.renewal.try_lock() {
            Ok(renewal) => renewal,
            Err(_) => match self.kept_if(|kept| kept.lives_at(now)) {
                Some(kept) => return Ok(kept),
                None => self.renewal.lock().await,
            },
        };
        if let Some(kept) = self.kept_if(|kept| kept.is_fresh_enough(now, end)) {
            return Ok(kept);
        }
        let found = self.source.provide_credentials().await;
        let kept = later(self.kept_if(|kept| kept.lives_at(now)), found, now)?;
        *self.kept.write() = Some(kept.clone());
        Ok(kept)
    }

    fn kept_if(&self, condition: impl FnOnce(&Kept) -> bool) -> Option<Kept> {
        self.kept.read().as_ref().filter(|kept| condition(kept)).cloned()
    }
}

/// Chooses the credentials to cache after a refresh at `now`: the new ones, unless the old ones last longer.
fn later(
    old: Option<Kept>,
    found: Result<Credentials, CredentialsError>,
    now: i64,
) -> Result<Kept, CredentialsError> {
    let found = found.map(|found| Kept { ends_at: end(&found), credentials: endless(&found), asked_at: now });
    match (old, found) {
        (None, found) => found,
        (Some(old), Ok(new)) if old.ends_at.is_none_or(|end| new.lives_at(end)) => Ok(new),
        (Some(old), found) => {
            if let Err(error) = found {
                tracing::warn!(error = %DisplayErrorContext(&error), "credentials for URLs could not be renewed");
            }
            Ok(Kept { asked_at: now, ..old })
        }
    }
}

/// Strips the expiry, because the SDK would warn about every URL whose lifetime it shortens.
fn endless(credentials: &Credentials) -> Credentials {
    let token = credentials.session_token().map(str::to_owned);
    Credentials::new(credentials.access_key_id(), credentials.secret_access_key(), token, None, "braid")
}

fn end(credentials: &Credentials) -> Option<i64> {
    let since_1970 = credentials.expiry()?.duration_since(UNIX_EPOCH).unwrap_or_default();
    Some(i64::try_from(since_1970.as_secs()).unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;
    use std::time::Duration;

    use braid_types::ManualClock;

    use super::*;
    use crate::testing::clock;

    /// A provider that follows a script: each step fails or returns credentials that expire that many seconds
    /// after the clock's start.
    #[derive(Debug)]
    struct Script(parking_lot::Mutex<VecDeque<Option<i64>>>, i64);

    impl ProvideCredentials for Script {
        fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
        where
            Self: 'a,
        {
            let next = self.0.lock().pop_front().expect("no reason to ask");
            let given = next.map(|seconds| {
                let end = UNIX_EPOCH + Duration::from_secs(u64::try_from(self.1 + seconds).unwrap());
                Credentials::new(format!("to {seconds}"), "secret", None, Some(end), "test")
            });
            future::ProvideCredentials::ready(given.ok_or_else(|| CredentialsError::provider_error("down")))
        }
    }

    fn signing(script: impl IntoIterator<Item = Option<i64>>) -> (Arc<ManualClock>, SigningCredentials) {
        let clock = clock();
        let script = Script(parking_lot::Mutex::new(script.into_iter().collect()), clock.now().seconds);
        (clock.clone(), SigningCredentials::new(SharedCredentialsProvider::new(script), clock))
    }

    /// Signs for `ttl` seconds. Returns the key used and the period of validity.
    async fn sign(clock: &ManualClock, signing: &SigningCredentials, ttl: i64) -> (String, i64) {
        let now = clock.now().seconds;
        let (credentials, end) = signing.until(now + ttl).await.unwrap();
        (credentials.access_key_id().to_owned(), end - now)
    }

    #[tokio::test]
    async fn credentials_are_renewed_before_they_cut_a_url_short() {
        let (clock, signing) = signing([Some(3600), Some(7000)]);
        assert_eq!(sign(&clock, &signing, 900).await, ("to 3600".into(), 900));
        clock.advance(Duration::from_secs(2700));
        assert_eq!(sign(&clock, &signing, 900).await, ("to 3600".into(), 900));
        clock.advance(Duration::from_secs(1));
        assert_eq!(sign(&clock, &signing, 900).await, ("to 7000".into(), 900));
    }

    #[tokio::test]
    async fn a_source_without_longer_lived_ones_is_asked_once_a_minute() {
        let (clock, signing) = signing([Some(600), Some(600), Some(5000)]);
        assert_eq!(sign(&clock, &signing, 900).await, ("to 600".into(), 600));
        assert_eq!(sign(&clock, &signing, 900).await, ("to 600".into(), 600));
        clock.advance(Duration::from_secs(60));
        assert_eq!(sign(&clock, &signing, 900).await, ("to 600".into(), 540));
        clock.advance(Duration::from_secs(59));
        assert_eq!(sign(&clock, &signing, 900).await, ("to 600".into(), 481));
        clock.advance(Duration::from_secs(1));
        assert_eq!(sign(&clock, &signing, 900).await, ("to 5000".into(), 900));
    }

    #[tokio::test]
    async fn short_lived_ones_are_renewed_long_before_they_end() {
        let (clock, signing) = signing([Some(30), Some(38), Some(60)]);
        assert_eq!(sign(&clock, &signing, 900).await, ("to 30".into(), 30));
        clock.advance(Duration::from_secs(6));
        assert_eq!(sign(&clock, &signing, 900).await, ("to 30".into(), 24));
        clock.advance(Duration::from_secs(2));
        assert_eq!(sign(&clock, &signing, 900).await, ("to 38".into(), 30));
        clock.advance(Duration::from_secs(10));
        assert_eq!(sign(&clock, &signing, 900).await, ("to 60".into(), 42));
    }

    #[tokio::test]
    async fn a_source_that_fails_costs_nothing_while_the_old_ones_live() {
        let (clock, signing) = signing([None, Some(600), None, None]);
        assert!(signing.until(i64::MAX).await.is_err());
        assert_eq!(sign(&clock, &signing, 300).await, ("to 600".into(), 300));
        clock.advance(Duration::from_secs(500));
        assert_eq!(sign(&clock, &signing, 300).await, ("to 600".into(), 100));
        clock.advance(Duration::from_secs(100));
        assert!(signing.until(i64::MAX).await.is_err(), "they have ended");
    }

    #[tokio::test]
    async fn shorter_lived_ones_do_not_take_the_place_of_longer_lived_ones() {
        let (clock, signing) = signing([Some(600), Some(300)]);
        sign(&clock, &signing, 300).await;
        assert_eq!(sign(&clock, &signing, 900).await, ("to 600".into(), 600));
    }
}
