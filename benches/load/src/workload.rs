//! What is measured. A workload only says what is to be asked and what must come back: it talks to nobody, and the same seed gives
//! the same calls.

mod heads;
mod mix;
mod reading;
mod scene;
mod writing;

use clap::ValueEnum;

use crate::call::Call;
use crate::target::Api;
pub(crate) use scene::Scene;

/// What can be measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Workload {
    /// Single committed objects, anywhere in the lake
    Stat,
    /// Single objects that are not committed
    StatStaged,
    /// Single objects, of which half are committed
    StatMixed,
    /// Uploads: through the server by REST and S3, by presigned URL by gRPC
    Put,
    /// Uploads by presigned URL
    PutPresigned,
    /// Pages of 1,000 objects, anywhere in the lake
    List,
    /// All of the lake, from its beginning to its end
    ListFull,
    /// Directories of one month
    ListDirectories,
    /// Creation of branches from main
    Branch,
    /// Commits of --changes objects all over the lake
    Commit,
    /// Merges of --changes objects into a branch that has not changed
    Merge,
    /// Merges of many small branches into one
    MergeTrain,
    /// Differences of --changes objects, with all of their pages
    Diff,
    /// Renames of directories of 100 objects
    Rename,
    /// The newest 100 commits of a branch
    Log,
    /// Imports of the bucket's folder that --import-from names
    Import,
    /// Single objects that nobody has read since the server started: restart it before. One round, without a warm-up
    Cold,
    /// A cluster's file system: the operations at Spotify, as the paper on HopsFS counts them
    Spotify,
    /// Random reads, random writes and creation of branches, as lakeFS's sizing guide measures them: 90, 9 and 1 of 100
    Lakefs,
}

/// The calls of one client, in their order.
pub(crate) type Stream = Box<dyn Iterator<Item = Call> + Send>;

/// One turn of a target.
pub(crate) struct Plan {
    /// What is done before anything is measured: the calls of a step together, the steps one after the other.
    pub(crate) before: Vec<Vec<Call>>,
    /// What is measured: a stream for each client. Those that do not end are ended by the clock.
    pub(crate) streams: Vec<Stream>,
    /// Where there must be an object afterwards for each call that succeeded.
    pub(crate) written: Option<Written>,
}

/// Objects that a turn has written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Written {
    pub(crate) branch: String,
    pub(crate) prefix: String,
}

impl Workload {
    /// What it is called on the command line.
    pub(crate) fn name(self) -> String {
        self.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
    }

    /// What it does, in a few words.
    pub(crate) fn description(self) -> String {
        let value = self.to_possible_value();
        value.and_then(|value| Some(value.get_help()?.to_string())).unwrap_or_default()
    }

    /// How many clients there are unless somebody says so.
    pub(crate) fn clients(self) -> usize {
        match self {
            Self::ListFull | Self::Commit | Self::Merge | Self::Diff | Self::Import | Self::Cold => 1,
            Self::MergeTrain | Self::Rename | Self::Log => 8,
            _ => 32,
        }
    }

    /// Whether it can be measured only once after each start of the server.
    pub(crate) fn once(self) -> bool {
        self == Self::Cold
    }

    /// Whether servers with this API have all that it asks for.
    pub(crate) fn suits(self, api: Api) -> bool {
        let of_stores =
            [Self::Stat, Self::Put, Self::List, Self::ListFull, Self::ListDirectories, Self::Cold];
        api != Api::S3 || of_stores.contains(&self)
    }

    /// What to do in a turn.
    pub(crate) fn plan(self, scene: &Scene) -> Plan {
        match self {
            Self::Stat => reading::committed(scene),
            Self::StatStaged => reading::staged(scene),
            Self::StatMixed => reading::mixed(scene),
            Self::Cold => reading::cold(scene),
            Self::List => reading::pages(scene),
            Self::ListFull => reading::all(scene),
            Self::ListDirectories => reading::directories(scene),
            Self::Put => writing::put(scene, false),
            Self::PutPresigned => writing::put(scene, true),
            Self::Branch => writing::branches(scene),
            Self::Rename => writing::renames(scene),
            Self::Import => writing::imports(scene),
            Self::Commit => heads::commits(scene),
            Self::Merge => heads::merges(scene),
            Self::MergeTrain => heads::train(scene),
            Self::Diff => heads::diffs(scene),
            Self::Log => heads::log(scene),
            Self::Spotify => mix::spotify(scene),
            Self::Lakefs => mix::lakefs(scene),
        }
    }
}

impl Plan {
    /// Streams alone.
    fn of(streams: Vec<Stream>) -> Self {
        Self { before: Vec::new(), streams, written: None }
    }

    fn after(self, before: Vec<Vec<Call>>) -> Self {
        Self { before, ..self }
    }

    fn writing(self, branch: String, prefix: String) -> Self {
        Self { written: Some(Written { branch, prefix }), ..self }
    }
}

/// These calls, dealt out to the clients one by one.
fn dealt(scene: &Scene, calls: Vec<Call>) -> Vec<Stream> {
    let mut hands: Vec<Vec<Call>> = (0..scene.clients).map(|_| Vec::new()).collect();
    for (number, call) in calls.into_iter().enumerate() {
        hands[number % scene.clients].push(call);
    }
    hands.into_iter().map(|hand| Box::new(hand.into_iter()) as Stream).collect()
}

#[cfg(test)]
mod tests;
