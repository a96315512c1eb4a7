//! Checks: `H | repository id` → a repository that has or had checks; `K | repository id | kind | fields` → their records.

use std::collections::BTreeMap;

use braid_kv::KeyRange;
use braid_types::{CommitId, IdentityHasher, Random, RepositoryId, Time, xid};
use bytes::Bytes;
use prost::Message;

use super::fate::row_kinds;
use super::job_caller::JobCaller;
use super::key::{self, Table};
use super::value::Row;
use crate::model::creator::Creator;

row_kinds! {
    /// A kind of record, with the fields of its key.
    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    pub enum CheckKey {
        /// `pull request id` → its number.
        PullById = b'I' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// `number` → the id of that pull request.
        PullByNumber = b'N' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// `pull request id | user` → [`Approval`].
        Approval = b'a' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// `branch | 0 | run id` → nothing.
        BranchRun = b'b' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// `commit id | run id` → nothing.
        CommitRun = b'c' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// `run id` → [`RunLogs`].
        Logs = b'l' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// `pull request id | comment id` → [`Comment`].
        Comment = b'm' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// [`due_key`] → [`DueHooks`].
        DueHooks = b'n' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// `commit id` → [`PreparedCommit`].
        Prepared = b'p' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// `run id` → [`CheckRun`].
        Run = b'r' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// `commit id | name | 0 | user` → [`CommitStatus`].
        Status = b's' => { deletion: Removed, restore: Copied, dump: Omitted },
        /// `branch` → `CheckTurns`.
        Turns = b't' => { deletion: Removed, restore: Omitted, dump: Omitted },
        /// `SHA-256 of an address | time | user` → [`ScriptAuthor`].
        ScriptAuthor = b'w' => { deletion: Removed, restore: Copied, dump: Supplement(ScriptAuthors) },
    }
}

impl CheckKey {
    /// Returns the key of a record of this kind. The fields are joined without a separator.
    pub fn key(self, repository: &RepositoryId, fields: &[&[u8]]) -> Bytes {
        key::key(Table::Check, &[repository.as_bytes(), &[self as u8], &fields.concat()])
    }

    /// Returns the range of the keys that begin with these fields.
    pub fn range(self, repository: &RepositoryId, fields: &[&[u8]]) -> KeyRange {
        KeyRange::prefix(&self.key(repository, fields))
    }
}

/// Returns the key of a repository's [`CheckedRepository`].
pub fn checked_key(repository: &RepositoryId) -> Bytes {
    key::key(Table::CheckedRepository, &[repository.as_bytes()])
}

/// Returns the key range of every [`CheckedRepository`].
pub fn checked_range() -> KeyRange {
    KeyRange::prefix(&key::key(Table::CheckedRepository, &[]))
}

/// Returns the key of the hooks after a change, from what the feed says of it: its user, request id and ref, and both commits.
pub fn due_key(repository: &RepositoryId, names: [&str; 3], commits: [Option<CommitId>; 2]) -> Bytes {
    let commits = commits.map(|commit| commit.map(|id| id.to_hex()).unwrap_or_default());
    CheckKey::DueHooks.key(repository, &[&IdentityHasher::new().strings(&names).strings(&commits).finish()])
}

/// Length of a run's id.
pub const RUN_ID_BYTES: usize = 20;

/// Returns the id of a run. Later runs have lower ids.
pub fn new_run_id(now: Time, random: &dyn Random) -> String {
    run_id_at(now, random.bytes())
}

/// Returns the id of a run that began at `time`. Later runs have lower ids, and `random` tells apart those of one millisecond.
pub fn run_id_at(time: Time, random: [u8; 6]) -> String {
    let millis = time.since(Time::default()).as_millis() as u64;
    let mut id = [0; 12];
    id[..6].copy_from_slice(&(!millis).to_be_bytes()[2..]);
    id[6..].copy_from_slice(&random);
    xid::encode(id)
}

/// A repository's required checks, as one of its settings.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct RequiredChecks {
    /// The document that describes them. The catalog does not read it.
    #[prost(string, tag = "1")]
    pub document: String,
    /// The patterns of all branches that they guard.
    #[prost(string, repeated, tag = "2")]
    pub branches: Vec<String>,
    /// Who has set them; `None` if an earlier release stored them.
    #[prost(message, optional, tag = "3")]
    pub author: Option<ScriptAuthor>,
    /// The authors of the checks that this user has only left in place, by their names. An unknown one has no name.
    #[prost(btree_map = "string, message", tag = "4")]
    pub earlier_authors: BTreeMap<String, ScriptAuthor>,
}

impl RequiredChecks {
    /// Returns the author of the check with this name, if that is known.
    pub fn author_of(&self, check: &str) -> Option<&ScriptAuthor> {
        self.earlier_authors.get(check).or(self.author.as_ref()).filter(|author| !author.user.is_empty())
    }
}

/// A repository that has or had checks, and how far the hooks after its changes have run.
#[derive(Clone, PartialEq, Message)]
pub struct CheckedRepository {
    /// The name of the repository.
    #[prost(string, tag = "1")]
    pub name: String,
    /// The offset in the feed before which all hooks have run.
    #[prost(uint64, tag = "2")]
    pub offset: u64,
    /// The run that has the lease of those hooks.
    #[prost(fixed64, tag = "3")]
    pub holder: u64,
    /// The end of that lease, in Unix seconds.
    #[prost(int64, tag = "4")]
    pub leased_until: i64,
    /// When its expired records of checks are next removed, in Unix seconds.
    #[prost(int64, tag = "5")]
    pub next_clean_up: i64,
    /// Whether hooks are on.
    #[prost(bool, tag = "6")]
    pub runs_hooks: bool,
}

/// A commit that is stored for its checks, and is on no branch.
#[derive(Clone, PartialEq, Message)]
pub struct PreparedCommit {
    /// The row that it gets when it is published.
    #[prost(bytes = "bytes", tag = "1")]
    pub row: Bytes,
    /// In Unix seconds.
    #[prost(int64, tag = "2")]
    pub expires: i64,
}

/// All checks of one event.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct CheckRun {
    /// From [`new_run_id`].
    #[prost(string, tag = "1")]
    pub id: String,
    /// The event, such as `pre-merge`.
    #[prost(string, tag = "2")]
    pub event: String,
    /// The branch; empty for a tag.
    #[prost(string, tag = "3")]
    pub branch: String,
    /// The tag.
    #[prost(string, tag = "4")]
    pub tag: String,
    /// The commit that was checked, in hexadecimal.
    #[prost(string, tag = "5")]
    pub commit: String,
    /// The user who asked for the change.
    #[prost(string, tag = "6")]
    pub user: String,
    /// In Unix milliseconds.
    #[prost(int64, tag = "7")]
    pub started: i64,
    /// In Unix milliseconds.
    #[prost(int64, tag = "8")]
    pub ended: i64,
    /// The result of each check.
    #[prost(message, repeated, tag = "9")]
    pub results: Vec<CheckResult>,
    /// Whether it let a commit land. Such a run does not expire.
    #[prost(bool, tag = "10")]
    pub has_landed: bool,
    /// Tells the user from others that had the name.
    #[prost(fixed64, optional, tag = "11")]
    pub user_id: Option<u64>,
    /// The pull request that was to be merged; empty for any other change.
    #[prost(string, tag = "12")]
    pub pull: String,
    /// The head of that pull request's source, in hexadecimal.
    #[prost(string, tag = "13")]
    pub pull_head: String,
    /// When an erasure deleted the output of its scripts, in Unix seconds.
    #[prost(int64, optional, tag = "14")]
    pub erased_at: Option<i64>,
}

impl CheckRun {
    /// Returns who asked for the change.
    pub fn creator(&self) -> Creator<'_> {
        Creator { name: &self.user, id: self.user_id, time: Some(self.started / 1000) }
    }
}

/// The result of one required check or hook.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct CheckResult {
    /// Its id in the run, such as `0000_0001`.
    #[prost(string, tag = "1")]
    pub id: String,
    /// The action of a hook; empty for a required check.
    #[prost(string, tag = "2")]
    pub action: String,
    /// The name of the check, or the id of the hook.
    #[prost(string, tag = "3")]
    pub name: String,
    /// Why it failed.
    #[prost(string, optional, tag = "4")]
    pub failure: Option<String>,
    /// Whether its condition kept it from running.
    #[prost(bool, tag = "5")]
    pub is_skipped: bool,
    /// In Unix milliseconds.
    #[prost(int64, tag = "6")]
    pub started: i64,
    /// In Unix milliseconds.
    #[prost(int64, tag = "7")]
    pub ended: i64,
    /// Its output. It is stored apart from the run.
    #[prost(string, tag = "8")]
    pub log: String,
    /// Whether it has read what the run's user may not, so that its failure and log are not for that user.
    #[prost(bool, tag = "9")]
    pub is_withheld: bool,
    /// The other refs that a script has read, as `REPOSITORY/REF`. Its failure and log are only for their readers.
    #[prost(string, repeated, tag = "10")]
    pub other_refs: Vec<String>,
    /// Whether its output is known to have nothing of an object's content: it is built in, or a script that made no request.
    #[prost(bool, tag = "11")]
    pub cannot_quote_data: bool,
}

/// The output of a run, which is stored apart so that lists of runs need not read it.
#[derive(Clone, PartialEq, Message)]
pub struct RunLogs {
    /// The log of each of the run's results, in their order.
    #[prost(string, repeated, tag = "1")]
    pub logs: Vec<String>,
}

/// On whose behalf the hooks after a change run.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct HookUser {
    /// Tells the user from others that had the name; `None` if the hooks get no rights.
    #[prost(fixed64, optional, tag = "1")]
    pub id: Option<u64>,
    /// The number of hooks that caused each other, up to this change.
    #[prost(uint32, tag = "2")]
    pub depth: u32,
    /// The run before the change.
    #[prost(string, tag = "3")]
    pub pre_run: String,
    /// What limited the hooks that caused the change.
    #[prost(message, required, tag = "4")]
    pub limits: HookLimits,
    /// Set in place of `id` if a token limited the user, so that a release which ignores it gives the hooks no rights.
    #[prost(message, optional, tag = "5")]
    pub token: Option<JobCaller>,
}

/// Whose permissions limit a hook and all that it triggers, beside those of the user who triggered it.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct HookLimits {
    /// The authors of its files.
    #[prost(message, repeated, tag = "1")]
    pub authors: Vec<HookAuthor>,
    /// The groups by which it has reached other repositories.
    #[prost(string, repeated, tag = "2")]
    pub groups: Vec<String>,
}

/// A user whose permissions limit a hook.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct HookAuthor {
    /// The user.
    #[prost(string, tag = "1")]
    pub user: String,
    /// Tells the user from others that had the name.
    #[prost(fixed64, tag = "2")]
    pub id: u64,
}

/// What the hooks after a change need besides its event. It is deleted when they have run.
#[derive(Clone, PartialEq, Message)]
pub struct DueHooks {
    /// The name of the kind of change, such as `merge`.
    #[prost(string, tag = "1")]
    pub kind: String,
    /// The source of the change, as the request named it; empty if it had none.
    #[prost(string, tag = "2")]
    pub source: String,
    /// On whose behalf the hooks run.
    #[prost(message, optional, tag = "3")]
    pub user: Option<HookUser>,
}

/// A user's approval of a pull request.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Approval {
    /// The user.
    #[prost(string, tag = "1")]
    pub user: String,
    /// The head of the source branch that was approved, in hexadecimal.
    #[prost(string, tag = "2")]
    pub commit: String,
    /// In Unix seconds.
    #[prost(int64, tag = "3")]
    pub time: i64,
    /// Tells the user from others that had the name. Release `c70d8e5` recorded neither this nor what follows.
    #[prost(fixed64, optional, tag = "4")]
    pub user_id: Option<u64>,
    /// Whether the credentials that approved could see all of the change.
    #[prost(bool, tag = "5")]
    pub saw_all: bool,
    /// If not, the required checks in whose paths they could.
    #[prost(string, repeated, tag = "6")]
    pub saw_checks: Vec<String>,
    /// The IP address of the request, on which permissions can depend.
    #[prost(string, tag = "7")]
    pub address: String,
}

/// A user who has written the file of a hook, or the required checks.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct ScriptAuthor {
    /// The user.
    #[prost(string, tag = "1")]
    pub user: String,
    /// `None` if the credentials had only a part of the user's permissions.
    #[prost(fixed64, optional, tag = "2")]
    pub user_id: Option<u64>,
    /// Whether the user has copied, moved, imported or edited an object that existed, and not uploaded the data.
    #[prost(bool, tag = "3")]
    pub has_copied: bool,
}

/// A user's comment on a pull request.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Comment {
    /// Its id. Later comments have higher ids.
    #[prost(string, tag = "1")]
    pub id: String,
    /// The user.
    #[prost(string, tag = "2")]
    pub user: String,
    /// The text, in Markdown.
    #[prost(string, tag = "3")]
    pub text: String,
    /// In Unix seconds.
    #[prost(int64, tag = "4")]
    pub time: i64,
    /// Tells the user from others that had the name.
    #[prost(fixed64, optional, tag = "5")]
    pub user_id: Option<u64>,
}

impl Comment {
    /// Returns who wrote it.
    pub fn creator(&self) -> Creator<'_> {
        Creator { name: &self.user, id: self.user_id, time: Some(self.time) }
    }
}

/// What a user, such as a CI system, reports about a commit.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct CommitStatus {
    /// What was tested.
    #[prost(string, tag = "1")]
    pub name: String,
    /// `pending`, `success` or `failure`.
    #[prost(string, tag = "2")]
    pub state: String,
    /// Details, such as a link.
    #[prost(string, tag = "3")]
    pub description: String,
    /// The user.
    #[prost(string, tag = "4")]
    pub user: String,
    /// In Unix seconds.
    #[prost(int64, tag = "5")]
    pub time: i64,
    /// Tells the user from others that had the name.
    #[prost(fixed64, optional, tag = "6")]
    pub user_id: Option<u64>,
}

impl CommitStatus {
    /// Returns who reported it.
    pub fn creator(&self) -> Creator<'_> {
        Creator { name: &self.user, id: self.user_id, time: Some(self.time) }
    }
}

/// The processes that have changes of one branch to check. It is the turn of the first.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct CheckTurns {
    #[prost(message, repeated, tag = "1")]
    pub(crate) waiters: Vec<Waiter>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Waiter {
    #[prost(fixed64, tag = "1")]
    pub(crate) id: u64,
    /// In Unix seconds.
    #[prost(int64, tag = "2")]
    pub(crate) expires: i64,
}

macro_rules! rows {
    ($($row:ident: $what:literal,)*) => {$(
        impl Row for $row {
            const WHAT: &str = $what;
        }
    )*};
}

rows! {
    RequiredChecks: "setting of required checks",
    CheckedRepository: "record of a repository with checks",
    PreparedCommit: "prepared commit",
    CheckRun: "run of checks",
    RunLogs: "logs of checks",
    DueHooks: "record of due hooks",
    Approval: "approval",
    ScriptAuthor: "author of a script",
    Comment: "comment",
    CommitStatus: "status of a commit",
    CheckTurns: "record of turns for checks",
}
