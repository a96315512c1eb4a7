//! The parameters of a turn.

use rand::SeedableRng;
use rand::rngs::SmallRng;

use super::{Stream, dealt};
use crate::call::{Call, Request};
use crate::lake::{self, Lake, SEEDS};

/// The branch that holds the lake.
pub(crate) const MAIN: &str = "main";
/// Copies per setup call.
const COPIES: usize = 100;

/// The parameters of one target's turn in one round.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TurnParams {
    pub(crate) lake: Lake,
    /// Prefix of all branch names in this run.
    pub(crate) run: String,
    /// The round number; the warm-up is round 0.
    pub(crate) round: u32,
    /// Number of clients of all generators.
    pub(crate) clients: usize,
    /// The ref at which the lake is read.
    pub(crate) at: String,
    /// Number of branches among which the clients are divided; at most that of the clients.
    pub(crate) branches: usize,
    /// Calls per client, in place of a workload's own fixed number.
    pub(crate) calls: Option<usize>,
    pub(crate) seed: u64,
    /// Number of changed objects in a commit, merge or diff.
    pub(crate) changes: u64,
    /// Size of uploads.
    pub(crate) bytes: usize,
    /// The bucket folder to import.
    pub(crate) import_from: String,
}

impl TurnParams {
    /// Returns a branch name specific to this turn.
    pub(super) fn branch(&self, name: &str) -> String {
        format!("{}-{}-{name}", self.run, self.round)
    }

    /// Returns the names of the branches among which the clients are divided.
    pub(super) fn shared_branches(&self, name: &str) -> Vec<String> {
        (0..self.branches).map(|number| self.branch(&format!("{name}-{number}"))).collect()
    }

    /// Returns the number of a client's branch. Neighbors share one, so that it gets calls from several generators.
    pub(super) fn branch_of(&self, client: usize) -> usize {
        client * self.branches / self.clients
    }

    /// Returns the random number generator for one client.
    pub(super) fn random(&self, client: usize) -> SmallRng {
        let turn = u64::from(self.round) << 32 | client as u64;
        SmallRng::seed_from_u64(self.seed ^ turn.wrapping_mul(0x9e37_79b9_7f4a_7c15))
    }

    /// Creates a stream for each client by passing its number to `calls`.
    pub(super) fn streams<Calls>(&self, calls: impl Fn(usize) -> Calls) -> Vec<Stream>
    where
        Calls: Iterator<Item = Call> + Send + 'static,
    {
        (0..self.clients).map(|client| Box::new(calls(client)) as Stream).collect()
    }

    /// Distributes these calls among the clients so that each is made once.
    pub(super) fn each(&self, calls: Vec<Call>) -> Vec<Stream> {
        dealt(self, calls)
    }

    /// Returns the paths to change, spread over the lake.
    pub(super) fn changed(&self) -> Vec<String> {
        self.lake.spread(self.changes).map(lake::path).collect()
    }
}

/// Creates a branch.
pub(super) fn branch(name: &str, source: &str) -> Call {
    Call::preparing(Request::CreateBranch { name: name.to_owned(), source: source.to_owned() })
}

/// Creates branches from `main`.
pub(super) fn from_main(names: &[String]) -> Vec<Call> {
    names.iter().map(|name| branch(name, MAIN)).collect()
}

/// Copies a seed object to these paths of a branch.
pub(super) fn copies(branch: &str, seed: usize, paths: &[String]) -> Vec<Call> {
    let copy = |paths: &[String]| {
        let (branch, source) = (branch.to_owned(), SEEDS[seed].to_owned());
        Call::preparing(Request::Copy { branch, source, paths: paths.to_vec() })
    };
    paths.chunks(COPIES).map(copy).collect()
}

/// Commits a branch.
pub(super) fn commit(branch: &str) -> Call {
    Call::preparing(Request::Commit { branch: branch.to_owned() })
}
