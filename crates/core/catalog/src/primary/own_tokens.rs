//! What one process remembers of its [tokens](crate::guards::copies), and when it needs another.

use std::time::Duration;

use tokio::time::Instant;

use crate::record::tokens::Token;

/// The reason for a look at the token in the object store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Occasion {
    /// The process keeps watch, or is about to add a file that only the primary may add.
    Watch,
    /// It is about to delete.
    Deletion,
    /// It is stopping.
    Stop,
}

/// A token that the key-value store has acknowledged to this process.
#[derive(Clone, Copy)]
pub(crate) struct Drawn {
    pub(crate) token: Token,
    /// The count of this process's changes before it was drawn.
    pub(crate) changes: u64,
}

/// The part of one process in the series of one owner id.
#[derive(Default)]
pub(crate) struct OwnTokens {
    pub(crate) owner: u64,
    /// It is tried again, so that an object store that refuses writes does not make the series grow.
    pub(crate) unpublished: Option<Drawn>,
    /// The last one that this process has published, and when.
    published: Option<(Drawn, Instant)>,
    /// The highest number that it has seen in the object store, and since when.
    newest: Option<(u64, Instant)>,
    /// By this time, the servers of any other store have answered its first token.
    pub(crate) answered_at: Option<Instant>,
    /// Whether a look after that time has found no answer.
    was_alone: bool,
}

impl OwnTokens {
    pub(crate) fn new(owner: u64) -> Self {
        Self { owner, ..Self::default() }
    }

    /// Returns the highest number that it has seen in the object store.
    pub(crate) fn newest(&self) -> u64 {
        self.newest.map_or(0, |(number, _)| number)
    }

    /// Records a look that began at `now`, and has found no other side.
    pub(crate) fn note_alone(&mut self, number: u64, now: Instant) {
        self.was_alone |= self.answered_at.is_some_and(|time| time <= now);
        self.note_seen(number, now);
    }

    /// Returns whether it has published, but could not yet rule out an answer.
    pub(crate) fn awaits_answer(&self) -> bool {
        self.published.is_some() && !self.was_alone
    }

    fn note_seen(&mut self, number: u64, now: Instant) {
        if number > self.newest() {
            self.newest = Some((number, now));
        }
    }

    /// Records that the object store has taken a token. Other servers need `answer_time` to answer it.
    pub(crate) fn note_published(&mut self, drawn: Drawn, now: Instant, answer_time: Duration) {
        // No server has worked on a store that has no token, so none can be asked.
        self.was_alone |= drawn.token.number == 1;
        self.answered_at.get_or_insert(if self.was_alone { now } else { now + answer_time });
        (self.published, self.unpublished) = (Some((drawn, now)), None);
        self.note_seen(drawn.token.number, now);
    }

    /// Returns whether the process must publish a token, now that it has made this count of `changes`.
    pub(crate) fn is_due(&self, occasion: Occasion, changes: u64, now: Instant, lease: Duration) -> bool {
        let (Some((last, published_at)), Some((_, seen_at))) = (self.published, self.newest) else {
            return true;
        };
        match occasion {
            // The pause counts from the token of any process, so a large cluster writes no more than one server.
            Occasion::Watch => changes > last.changes && now >= seen_at + 2 * lease,
            Occasion::Deletion => now >= published_at + lease,
            Occasion::Stop => changes > last.changes,
        }
    }

    /// Returns whether a token covers this count of changes.
    pub(crate) fn covers(&self, changes: u64) -> bool {
        self.published.map_or(0, |(last, _)| last.changes) >= changes
    }
}
