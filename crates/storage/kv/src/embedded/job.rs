//! Jobs for the writer, and their replies.

use super::shared::Open;
use crate::{KeyRange, KvError, Outcome, locks::Owner, writes::Writes};
use tokio::sync::oneshot;

/// A job for the writer.
pub(super) enum Job {
    Commit(CommitJob),
    Destroy(DestroyJob),
    /// Finish the earlier jobs, close the file, and reply.
    Stop(Option<oneshot::Sender<()>>),
}

/// A transaction to be checked and applied.
pub(super) struct CommitJob {
    pub(super) writes: Writes,
    pub(super) owner: Owner,
    pub(super) open: Open,
    pub(super) reply: Reply,
}

impl CommitJob {
    /// Ends the transaction. Its locks are released before the reply is sent.
    pub(super) fn finish(self, outcome: Outcome) {
        drop(self.owner);
        drop(self.open);
        self.reply.send(outcome);
    }
}

/// Some keys of a range to be removed.
pub(super) struct DestroyJob {
    pub(super) range: KeyRange,
    /// Receives whether more keys may remain in the range.
    pub(super) reply: oneshot::Sender<Result<bool, KvError>>,
}

/// The reply to a commit, sent in every case. A commit that the writer never started was certainly not
/// applied.
pub(super) struct Reply {
    answer: Option<oneshot::Sender<Outcome>>,
    taken_up: bool,
}

impl Reply {
    pub(super) fn new() -> (Self, oneshot::Receiver<Outcome>) {
        let (answer, receiver) = oneshot::channel();
        (Self { answer: Some(answer), taken_up: false }, receiver)
    }

    /// Marks the commit as started: dropping the reply now reports an unknown outcome.
    pub(super) fn take_up(&mut self) {
        self.taken_up = true;
    }

    fn send(mut self, outcome: Outcome) {
        self.answer(outcome);
    }

    fn answer(&mut self, outcome: Outcome) {
        if let Some(answer) = self.answer.take() {
            // The caller may have stopped waiting.
            let _ = answer.send(outcome);
        }
    }
}

impl Drop for Reply {
    fn drop(&mut self) {
        self.answer(if self.taken_up {
            Outcome::Unknown("the writer stopped in the middle of the commit".to_owned())
        } else {
            Outcome::Refused(KvError::Closed)
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_dropped_commit_is_refused_before_it_was_taken_up_and_unknown_after() {
        let (reply, answer) = Reply::new();
        drop(reply);
        assert_eq!(answer.await, Ok(Outcome::Refused(KvError::Closed)));

        let (mut reply, answer) = Reply::new();
        reply.take_up();
        drop(reply);
        assert!(matches!(answer.await, Ok(Outcome::Unknown(_))));
    }
}
