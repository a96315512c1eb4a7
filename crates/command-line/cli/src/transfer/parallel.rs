//! The option `--parallel` of all commands that transfer files.

use std::num::NonZeroUsize;

use braid_client::TransferLimit;
use clap::Args;
use rustix::process::{Resource, getrlimit};

/// Number of concurrent calls to the server that move no data, unless the user chooses it.
const CALLS: usize = 16;

/// The number of files that are transferred at once.
#[derive(Debug, Clone, Copy, Args)]
pub(crate) struct Parallel {
    /// Most files to transfer at once [default: from 16 large to 256 small ones]
    #[arg(long, value_name = "N")]
    parallel: Option<NonZeroUsize>,
}

impl Parallel {
    /// Creates the limit for a set of transfers.
    pub(crate) fn limit(self) -> TransferLimit {
        TransferLimit::new(self.parallel, getrlimit(Resource::Nofile).current)
    }

    /// Returns the number of concurrent calls for work that the server does alone, such as copies.
    pub(crate) fn calls(self) -> usize {
        self.parallel.map_or(CALLS, NonZeroUsize::get)
    }
}
