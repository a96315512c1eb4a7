//! Workloads. A workload defines requests and expected responses without doing any I/O. The same seed
//! produces the same calls.

mod heads;
mod mix;
mod params;
mod reading;
mod writing;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

use crate::call::Call;
use crate::target::Api;
pub(crate) use params::{MAIN, TurnParams};

/// The available workloads.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Workload {
    /// Lookups of committed objects anywhere in the lake
    Stat,
    /// Lookups of uncommitted objects
    StatStaged,
    /// Lookups of objects, half of them committed
    StatMixed,
    /// Uploads: through the server with REST and S3, by presigned URL with gRPC
    Put,
    /// Uploads by presigned URL
    PutPresigned,
    /// Pages of 1,000 objects, anywhere in the lake
    List,
    /// Listings of the whole lake
    ListFull,
    /// Directories of one month
    ListDirectories,
    /// Creation of branches from main
    Branch,
    /// Commits of --changes objects spread over the lake
    Commit,
    /// Merges of --changes objects into a branch that has not changed
    Merge,
    /// Merges of many small branches into one
    MergeTrain,
    /// Diffs of --changes objects, including all pages
    Diff,
    /// The same, but each is the first diff after its commit
    FirstDiff,
    /// Renames of directories of 100 objects
    Rename,
    /// The newest 100 commits of a branch
    Log,
    /// Imports of the bucket's folder that --import-from names
    Import,
    /// Lookups of objects not read since the server started: restart it first. One round, without a warm-up
    Cold,
    /// The mix of file system operations at Spotify, as reported in the HopsFS paper
    Spotify,
    /// The three operations in lakeFS's sizing guide, mixed as 90 % random reads, 9 % random writes and 1 % branch creations
    Lakefs,
}

/// The kind of ref by which reads name the lake.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ReadAt {
    Branch,
    Tag,
    Commit,
}

impl ReadAt {
    pub(crate) fn noun(self) -> &'static str {
        match self {
            Self::Branch => "branch",
            Self::Tag => "tag",
            Self::Commit => "commit id",
        }
    }
}

/// The calls of one client, in order.
pub(crate) type Stream = Box<dyn Iterator<Item = Call> + Send>;

/// The calls for one turn of a target.
pub(crate) struct Plan {
    /// Setup steps, run in order before the measurement. The calls within a step run concurrently.
    pub(crate) before: Vec<Vec<Call>>,
    /// The measured calls, one stream per client. Infinite streams stop when the turn ends.
    pub(crate) streams: Vec<Stream>,
    /// The location that must afterwards hold one object per successful call.
    pub(crate) written: Option<Written>,
}

/// Objects that a turn has written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Written {
    pub(crate) branches: Vec<String>,
    pub(crate) prefix: String,
}

impl Workload {
    /// Returns the name used on the command line.
    pub(crate) fn name(self) -> String {
        self.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
    }

    /// Returns a short description.
    pub(crate) fn description(self) -> String {
        let value = self.to_possible_value();
        value.and_then(|value| Some(value.get_help()?.to_string())).unwrap_or_default()
    }

    /// Returns the default number of clients.
    pub(crate) fn clients(self) -> usize {
        match self {
            Self::ListFull
            | Self::Commit
            | Self::Merge
            | Self::Diff
            | Self::FirstDiff
            | Self::Import
            | Self::Cold => 1,
            Self::MergeTrain | Self::Rename | Self::Log => 8,
            _ => 32,
        }
    }

    /// Returns whether the workload can be measured only once per server start.
    pub(crate) fn once(self) -> bool {
        self == Self::Cold
    }

    /// Returns whether the workload uploads objects of `--bytes`.
    pub(crate) fn uploads(self) -> bool {
        matches!(self, Self::Put | Self::PutPresigned | Self::Spotify | Self::Lakefs)
    }

    /// Returns whether the workload depends on `--changes`.
    pub(crate) fn uses_changes(self) -> bool {
        matches!(self, Self::Commit | Self::Merge | Self::Diff | Self::FirstDiff)
    }

    /// Returns whether the workload depends on `--at`.
    pub(crate) fn uses_at(self) -> bool {
        matches!(self, Self::Stat | Self::Cold | Self::List | Self::ListFull | Self::ListDirectories)
    }

    /// Returns whether the workload depends on `--branches`.
    pub(crate) fn uses_branches(self) -> bool {
        matches!(
            self,
            Self::Put | Self::PutPresigned | Self::Rename | Self::MergeTrain | Self::Spotify | Self::Lakefs
        )
    }

    /// Returns whether the workload depends on `--calls`.
    pub(crate) fn uses_calls(self) -> bool {
        matches!(self, Self::Branch | Self::Commit | Self::Merge | Self::MergeTrain | Self::FirstDiff)
    }

    /// Returns whether this API supports all of the workload's requests.
    pub(crate) fn suits(self, api: Api) -> bool {
        let of_stores =
            [Self::Stat, Self::Put, Self::List, Self::ListFull, Self::ListDirectories, Self::Cold];
        api != Api::S3 || of_stores.contains(&self)
    }

    /// Returns the plan for a turn.
    pub(crate) fn plan(self, params: &TurnParams) -> Plan {
        match self {
            Self::Stat => reading::committed(params),
            Self::StatStaged => reading::staged(params),
            Self::StatMixed => reading::mixed(params),
            Self::Cold => reading::cold(params),
            Self::List => reading::pages(params),
            Self::ListFull => reading::all(params),
            Self::ListDirectories => reading::directories(params),
            Self::Put => writing::put(params, false),
            Self::PutPresigned => writing::put(params, true),
            Self::Branch => writing::branches(params),
            Self::Rename => writing::renames(params),
            Self::Import => writing::imports(params),
            Self::Commit => heads::commits(params),
            Self::Merge => heads::merges(params),
            Self::MergeTrain => heads::train(params),
            Self::Diff => heads::diffs(params),
            Self::FirstDiff => heads::first_diffs(params),
            Self::Log => heads::log(params),
            Self::Spotify => mix::spotify(params),
            Self::Lakefs => mix::lakefs(params),
        }
    }
}

impl Plan {
    /// Creates a plan without setup or final check.
    fn of(streams: Vec<Stream>) -> Self {
        Self { before: Vec::new(), streams, written: None }
    }

    fn after(self, before: Vec<Vec<Call>>) -> Self {
        Self { before, ..self }
    }

    fn writing(self, branches: Vec<String>, prefix: String) -> Self {
        Self { written: Some(Written { branches, prefix }), ..self }
    }
}

/// Distributes these calls round-robin among the clients.
fn dealt(params: &TurnParams, calls: Vec<Call>) -> Vec<Stream> {
    let mut hands: Vec<Vec<Call>> = (0..params.clients).map(|_| Vec::new()).collect();
    for (number, call) in calls.into_iter().enumerate() {
        hands[number % params.clients].push(call);
    }
    hands.into_iter().map(|hand| Box::new(hand.into_iter()) as Stream).collect()
}

#[cfg(test)]
mod tests;
