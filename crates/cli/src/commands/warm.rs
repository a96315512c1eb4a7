//! `warm`: loading the committed entries under a prefix into the cache.

use std::fmt;

use braid_client::Warm as Request;
use clap::Args;
use serde::Serialize;

use crate::address::TreeAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::Count;

/// Arguments of `warm`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid warm braid://lake/main
  braid warm braid://lake/v1.0/images/2026/

Loads the metadata of all committed objects whose paths begin with the given prefix, so that the first job that reads them does not
wait for S3. It goes to the cluster's workers, or into the memory of a server without workers. The objects' data is not read.")]
pub struct Warm {
    /// braid://repository/ref/prefix
    tree: TreeAddress,
}

/// Summary of the cached data.
#[derive(Serialize)]
struct Warmed {
    ranges: u64,
}

impl fmt::Display for Warmed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in the cache", Count(self.ranges, "range"))
    }
}

impl Warm {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let TreeAddress { repository, reference, path: prefix } = self.tree;
        let warmed = session.client.warm(Request { repository, reference, prefix }).await?;
        session.console.show(&Warmed { ranges: warmed.ranges }).await?;
        Ok(Exit::Done)
    }
}
