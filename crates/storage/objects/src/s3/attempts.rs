//! Retries of requests that the SDK does not retry. The retry of a conditional write must recognize an object that its own
//! earlier attempt created.

use std::time::Duration;

use braid_boxed::boxed;

use crate::ObjectError;

/// The result of one attempt to create an object.
pub(super) type Attempt = Result<String, ObjectError>;

/// The object found at the key: its entity tag and the request that wrote it.
pub(super) type ExistingObject = Result<(String, Option<String>), ObjectError>;

/// The requests needed to create an object.
#[boxed]
pub(super) trait Creation: Sync {
    /// Sends the write, once.
    async fn attempt(&self) -> Attempt;

    /// Looks up the existing object.
    async fn look(&self) -> ExistingObject;

    /// Returns whether another attempt is allowed.
    fn may_retry(&self) -> bool;
}

/// Writes an object in at most `attempts` attempts, with a [`Backoff`].
/// Looks up the object only after a conflict with another writer, or if an attempt with an unknown outcome is followed by
/// one that finds the key taken. Returns the entity tag.
pub(super) async fn write(
    key: &str,
    writer: &str,
    attempts: u32,
    first_pause: Duration,
    creation: &dyn Creation,
) -> Attempt {
    let (mut backoff, mut doubt) = (Backoff::new(attempts, first_pause, writer), None);
    loop {
        let error = match creation.attempt().await {
            Ok(etag) => return Ok(etag),
            Err(error) => error,
        };
        if matches!(error, ObjectError::AlreadyExists { .. }) && doubt.is_some() {
            return own_or_not(key, writer, error, creation.look().await);
        }
        if error.may_have_happened() {
            doubt = Some(error.clone());
        }
        // Commits with equal content write the same files. That is no sign of overload, so it needs no retry budget.
        let is_conflict = matches!(error, ObjectError::WriteConflict { .. });
        if !backoff.wait(&error, || is_conflict || creation.may_retry()).await {
            return Err(doubt.unwrap_or(error));
        }
        // Another attempt would send the body again, and could conflict with those of the other losers.
        if is_conflict && let found @ Ok(_) = creation.look().await {
            return own_or_not(key, writer, ObjectError::AlreadyExists { key: key.to_owned() }, found);
        }
    }
}

/// The pauses between the attempts of one request. Each is twice as long as the one before.
pub(super) struct Backoff {
    attempts: u32,
    failures: u32,
    first_pause: Duration,
    chance: u32,
}

impl Backoff {
    /// `name` tells the request from those of other nodes.
    pub(super) fn new(attempts: u32, first_pause: Duration, name: &str) -> Self {
        let byte = name.bytes().fold(0_u8, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte));
        Self { attempts, failures: 0, first_pause, chance: u32::from_be_bytes([byte; 4]) }
    }

    /// Waits until the next attempt is due, and returns whether there is one after this error.
    pub(super) async fn wait(&mut self, error: &ObjectError, may_retry: impl FnOnce() -> bool) -> bool {
        self.failures += 1;
        if !error.is_retryable() || self.failures >= self.attempts || !may_retry() {
            return false;
        }
        tokio::time::sleep(self.compute_pause()).await;
        true
    }

    fn compute_pause(&self) -> Duration {
        let backoff =
            braid_retry::Backoff { first: self.first_pause, longest: Duration::MAX, jitter: (0.5, 1.5) };
        backoff.compute_pause(self.failures, self.chance)
    }
}

fn own_or_not(key: &str, writer: &str, exists: ObjectError, found: ExistingObject) -> Attempt {
    match found {
        Ok((etag, by)) if by.as_deref() == Some(writer) => Ok(etag),
        Ok(_) => Err(exists),
        Err(error) => Err(ObjectError::Unknown { key: key.to_owned(), reason: error.to_string() }),
    }
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;

    use super::*;

    fn exists() -> ObjectError {
        ObjectError::AlreadyExists { key: "k".into() }
    }

    fn lost() -> ObjectError {
        ObjectError::Unknown { key: "k".into(), reason: "reply lost".into() }
    }

    fn busy() -> ObjectError {
        ObjectError::Unavailable { key: "k".into(), reason: "slow down".into() }
    }

    fn conflict() -> ObjectError {
        ObjectError::WriteConflict { key: "k".into(), reason: "ConditionalRequestConflict".into() }
    }

    /// Scripted results of the attempts, in reverse order, and of the lookup; and whether there is a retry budget.
    struct Script(Mutex<Vec<Attempt>>, Mutex<Option<ExistingObject>>, bool);

    #[boxed]
    impl Creation for Script {
        async fn attempt(&self) -> Attempt {
            self.0.lock().pop().expect("an attempt of the script")
        }

        async fn look(&self) -> ExistingObject {
            self.1.lock().take().expect("no reason to look")
        }

        fn may_retry(&self) -> bool {
            self.2
        }
    }

    /// Runs the script. Also returns the number of unused attempts.
    async fn run(attempts: Vec<Attempt>, found: Option<ExistingObject>) -> (Attempt, usize) {
        let script = Script(Mutex::new(attempts), Mutex::new(found), true);
        let answer = write("k", "me", 3, Duration::ZERO, &script).await;
        (answer, script.0.into_inner().len())
    }

    #[tokio::test]
    async fn meeting_an_object_at_once_costs_no_look() {
        assert_eq!(run(vec![Err(exists())], None).await.0, Err(exists()));
        assert_eq!(run(vec![Err(exists()), Err(busy())], None).await.0, Err(exists()));
    }

    #[tokio::test]
    async fn an_own_success_whose_reply_was_lost_is_recognised() {
        let own = Some(Ok(("etag".to_owned(), Some("me".to_owned()))));
        assert_eq!(run(vec![Err(exists()), Err(lost())], own).await.0, Ok("etag".to_owned()));
    }

    #[tokio::test]
    async fn an_object_of_another_after_a_lost_reply_is_in_the_way() {
        for by in [None, Some("other".to_owned())] {
            let found = Some(Ok(("etag".to_owned(), by)));
            assert_eq!(run(vec![Err(exists()), Err(lost())], found).await.0, Err(exists()));
        }
    }

    #[tokio::test]
    async fn doubt_that_cannot_be_cleared_is_reported() {
        let unseen = run(vec![Err(exists()), Err(lost())], Some(Err(busy()))).await.0.unwrap_err();
        assert!(unseen.may_have_happened());
        let busy_after = run(vec![Err(busy()), Err(busy()), Err(lost())], None).await.0.unwrap_err();
        assert!(busy_after.may_have_happened());
        let denied = ObjectError::Denied { key: "k".into(), reason: "no".into() };
        assert!(run(vec![Err(denied), Err(lost())], None).await.0.unwrap_err().may_have_happened());
    }

    #[tokio::test]
    async fn the_body_is_not_sent_again_if_the_winner_of_a_conflict_has_written() {
        let by = |writer: &str| Some(Ok(("etag".to_owned(), Some(writer.to_owned()))));
        assert_eq!(run(vec![Err(conflict())], by("other")).await.0, Err(exists()));
        assert_eq!(run(vec![Err(conflict()), Err(lost())], by("me")).await.0, Ok("etag".to_owned()));
    }

    #[tokio::test]
    async fn only_a_conflict_is_retried_without_a_budget() {
        let written: Attempt = Ok("etag".to_owned());
        for (first, expected) in [(conflict(), written.clone()), (busy(), Err(busy()))] {
            let absent = Some(Err(ObjectError::NotFound { key: "k".into() }));
            let script = Script(Mutex::new(vec![written.clone(), Err(first)]), Mutex::new(absent), false);
            assert_eq!(write("k", "me", 3, Duration::ZERO, &script).await, expected);
        }
    }

    #[test]
    fn pauses_differ_from_writer_to_writer() {
        let pause = Duration::from_secs(1);
        let pauses = ["a", "b", "7f", "80"].map(|writer| Backoff::new(2, pause, writer).compute_pause());
        assert!(pauses.iter().all(|spread| (pause / 2..=pause * 3 / 2).contains(spread)), "{pauses:?}");
        assert!(pauses.windows(2).all(|two| two[0] != two[1]), "{pauses:?}");
    }

    #[tokio::test]
    async fn attempts_end() {
        let script = (0..4).map(|_| Err(busy())).collect();
        assert_eq!(run(script, None).await, (Err(busy()), 1));
    }
}
