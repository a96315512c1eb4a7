//! The positions of a feed that may have been restored.
//!
//! After a restore, new events get offsets that the original has already used for others. Each restore therefore begins
//! an *epoch*, whose positions and segment files carry a new feed number. Earlier events keep their positions.
//!
//! A restart or a fail-over of the key-value store can lose events too, and nobody may know whether it has. So each
//! [lineage](braid_kv::Kv::lineage) of the store begins an epoch in every feed. That needs no write: the epoch follows from the
//! lineage and the feed's end, and is stored with its first event.

use braid_catalog::extend::{Epoch, FeedHead};
use braid_types::{Position, RepositoryId};

/// Bounds on the number of values from which a new feed number is drawn.
const FEWEST_CHOICES: u32 = 1 << 20;
const MAX_CHOICES: u32 = 1 << 26;
/// Every restart of a database is a lineage, so its steps are small enough for positions to stay ordered through thousands.
const LINEAGE_CHOICES: u32 = 1 << 16;

/// All epochs of a feed, including the one with which it was created.
pub(super) struct Epochs {
    all: Vec<Epoch>,
    /// The lineage of the store in which they are valid.
    pub(super) lineage: u32,
}

impl Epochs {
    pub(super) fn new(repository: &RepositoryId, head: &FeedHead, lineage: u32) -> Self {
        let first = Epoch { feed: Position::before(repository, 0).feed, start: 0 };
        let mut epochs = Self { all: [&[first], &head.epochs[..]].concat(), lineage };
        if head.lineage != lineage {
            epochs.begin_within(head.end, lineage, LINEAGE_CHOICES);
        }
        epochs
    }

    /// Returns those that the head of a feed stores.
    pub(super) fn later(&self) -> &[Epoch] {
        &self.all[1..]
    }

    /// Returns the feed number of the event at an offset.
    pub(super) fn feed_of(&self, offset: u64) -> u32 {
        self.all.iter().rfind(|epoch| epoch.start <= offset).expect("the first epoch starts at 0").feed
    }

    /// Returns the position before an event. It belongs to the epoch of the previous event, whose id it is.
    pub(super) fn before(&self, offset: u64) -> Position {
        let feed = offset.checked_sub(1).map_or(self.all[0].feed, |previous| self.feed_of(previous));
        Position { feed, offset, after: None }
    }

    /// Returns whether everything before a position is in this feed, which has `end` events.
    pub(super) fn contains(&self, position: &Position, end: u64) -> bool {
        let ends = self.all.iter().skip(1).map(|next| next.start).chain([end]);
        self.all.iter().zip(ends).any(|(epoch, offset)| {
            position.feed == epoch.feed && *position <= Position { feed: epoch.feed, offset, after: None }
        })
    }

    /// Adds an epoch. Its number is random, because one backup can be restored several times. It is also greater
    /// than the last one while there is room, so that positions stay ordered.
    pub(super) fn begin(&mut self, start: u64, random: u32) {
        let choices = ((u32::MAX - self.feed_of(u64::MAX)) / 4).clamp(FEWEST_CHOICES, MAX_CHOICES);
        self.begin_within(start, random, choices);
    }

    fn begin_within(&mut self, start: u64, random: u32, choices: u32) {
        self.all.push(Epoch { feed: self.feed_of(u64::MAX).wrapping_add(1 + random % choices), start });
    }

    /// Returns whether a file is a segment whose name this installation will not write.
    pub(super) fn is_of_other_epoch(&self, file: &str) -> bool {
        let offset = file.get(..20).and_then(|digits| digits.parse().ok());
        offset.is_some_and(|offset| file != self.segment_name(offset))
    }

    /// Returns the file name of the segment that begins at an offset. A newer backup may need the original's file.
    pub(super) fn segment_name(&self, offset: u64) -> String {
        match self.later().last() {
            Some(epoch) => format!("{offset:020}-{:08x}.parquet", epoch.feed),
            None => format!("{offset:020}.parquet"),
        }
    }
}
