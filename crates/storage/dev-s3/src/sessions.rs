//! Sessions: credentials for one directory bucket that are valid for minutes.

use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use braid_types::{Clock, Random, Time};
use parking_lot::Mutex;
use s3s::{S3Result, s3_error};

use crate::date::end_of;

/// Time for which an expired session is remembered.
const REMEMBERED: Duration = Duration::from_secs(3600);

/// The permissions of a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    ReadWrite,
    ReadOnly,
}

/// A session, without its token.
#[derive(Clone)]
pub(crate) struct Session {
    pub(crate) key_id: String,
    pub(crate) secret: String,
    pub(crate) mode: Mode,
    pub(crate) ends_at: Time,
    bucket: String,
}

impl fmt::Debug for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Session")
            .field("bucket", &self.bucket)
            .field("mode", &self.mode)
            .finish_non_exhaustive()
    }
}

/// All sessions, by their tokens.
#[derive(Debug)]
pub(crate) struct Sessions {
    clock: Arc<dyn Clock>,
    random: Arc<dyn Random>,
    known: Mutex<HashMap<String, Session>>,
}

impl Sessions {
    pub(crate) fn new(clock: Arc<dyn Clock>, random: Arc<dyn Random>) -> Self {
        Self { clock, random, known: Mutex::default() }
    }

    /// Creates a session for a bucket. Returns the token and the session.
    pub(crate) fn begin(&self, bucket: &str, mode: Mode, life: Duration) -> (String, Session) {
        let now = self.clock.now();
        let session = Session {
            key_id: format!("ASIA{}", hex::encode_upper(self.random.bytes::<8>())),
            secret: hex::encode(self.random.bytes::<20>()),
            mode,
            ends_at: end_of(now, life),
            bucket: bucket.to_owned(),
        };
        let token = hex::encode(self.random.bytes::<32>());
        let mut known = self.known.lock();
        known.retain(|_, session| now.since(session.ends_at) < REMEMBERED);
        known.insert(token.clone(), session.clone());
        (token, session)
    }

    /// Returns the session with this token and key id, for a request to `bucket`.
    ///
    /// # Errors
    /// `InvalidToken`, `ExpiredToken`; `AccessDenied` if the session is for another bucket.
    pub(crate) fn find(&self, token: &str, key_id: &str, bucket: &str) -> S3Result<Session> {
        let known = self.known.lock();
        let session = known.get(token).filter(|session| session.key_id == key_id);
        let session = session.ok_or_else(|| s3_error!(InvalidToken, "there is no such session"))?;
        if session.bucket != bucket {
            return Err(s3_error!(AccessDenied, "the session is not for bucket \"{bucket}\""));
        }
        if session.ends_at <= self.clock.now() {
            return Err(s3_error!(ExpiredToken, "the session has ended"));
        }
        Ok(session.clone())
    }

    /// Expires a session early.
    pub(crate) fn end(&self, token: &str) {
        if let Some(session) = self.known.lock().get_mut(token) {
            session.ends_at = Time::default();
        }
    }
}

#[cfg(test)]
mod tests {
    use braid_types::{ManualClock, SeededRandom};

    use super::*;

    #[test]
    fn sessions_are_forgotten_an_hour_after_their_end() {
        let clock = Arc::new(ManualClock::at(Time::from_seconds(1_790_000_000)));
        let sessions = Sessions::new(clock.clone(), Arc::new(SeededRandom::new(1)));
        let begin = || sessions.begin("bucket", Mode::ReadWrite, Duration::from_secs(300));
        let (token, session) = begin();
        clock.advance(Duration::from_secs(3000));
        begin();
        let refused =
            |key_id: &str| sessions.find(&token, key_id, "bucket").unwrap_err().code().as_str().to_owned();
        assert_eq!(refused(&session.key_id), "ExpiredToken");
        assert_eq!(refused("another key"), "InvalidToken");
        clock.advance(Duration::from_secs(3000));
        begin();
        assert_eq!(sessions.known.lock().len(), 2);
    }
}
