//! Garbage collection: deletion of the data and trees that no ref and no retained commit needs.

use crate::Time;

/// The options of a collection.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GcOptions {
    /// Time that garbage stays in quarantine before it is deleted; a day by default.
    pub quarantine_seconds: Option<u64>,
    /// Maximum number of deletions per second; unlimited by default.
    pub deletes_per_second: Option<u32>,
    /// List the whole storage namespace. The first collection always does.
    pub full: bool,
}

/// The state of a collection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GcState {
    /// The repository has not been collected.
    NeverRun,
    /// It is looking for garbage.
    Marking,
    /// It is deleting.
    Deleting,
    /// It was paused.
    Paused,
    /// It has ended.
    Finished,
    /// It has ended with an error.
    Failed,
}

/// An amount of garbage.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Garbage {
    /// Expired commits.
    pub commits: u64,
    /// Objects with data.
    pub objects: u64,
    /// Ranges and metaranges.
    pub files: u64,
    /// The size of the objects and files.
    pub bytes: u64,
}

/// The current or the last collection of a repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GcStatus {
    /// Its state.
    pub state: GcState,
    /// The reason it failed, is waiting, or deferred some work.
    pub note: Option<String>,
    /// Start time.
    pub started_at: Option<Time>,
    /// Ranges and metaranges that it has read.
    pub files_read: u64,
    /// Garbage deleted so far.
    pub deleted: Garbage,
    /// Garbage left for a later collection.
    pub quarantined: Garbage,
    /// Whether the repository has a legal hold, so that no collection can run.
    pub is_held: bool,
}

/// The garbage attributed to one commit or one prefix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GcShare {
    /// The commit's id, or the prefix.
    pub name: String,
    /// The number of objects.
    pub objects: u64,
    /// Their size.
    pub bytes: u64,
}

/// The garbage that collections will delete, including that already in quarantine.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GcPlan {
    /// Ranges and metaranges that were read.
    pub files_read: u64,
    /// All garbage, except for the recent.
    pub total: Garbage,
    /// Garbage that was never committed.
    pub uncommitted: Garbage,
    /// The 100 largest shares, by the last commit that had the data.
    pub by_commit: Vec<GcShare>,
    /// The 100 largest shares, by the first two directories of the path.
    pub by_prefix: Vec<GcShare>,
    /// The garbage that no other field counts; `None` if there is none.
    pub recent: Option<RecentGarbage>,
}

/// Uploads that nothing uses, but that a client may still add to a branch. No collection deletes them yet.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RecentGarbage {
    /// The number of objects.
    pub objects: u64,
    /// Their size.
    pub bytes: u64,
    /// The time from which all of them can enter the quarantine.
    pub until: Time,
}

impl RecentGarbage {
    /// Adds an object that is kept until a time in Unix seconds.
    pub fn add_object(&mut self, bytes: u64, until: i64) {
        self.objects += 1;
        self.bytes += bytes;
        self.until = Time::from_seconds(until.max(self.until.seconds));
    }
}
