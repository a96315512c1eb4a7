//! `pack`: indexing history.

use std::fmt;

use braid_client::{Pack as Request, PackProgress};
use clap::Args;
use futures::TryStreamExt;
use serde::Serialize;

use crate::address::RepositoryAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::{Count, Size};

/// Arguments of `pack`.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  braid pack lake

Packs are Parquet files in the repository's storage. They speed up `log` by path, `blame`, `contains` and `merge-base`, and remember
what expired commits changed. Servers make them in the background; this command packs all commits now.")]
pub struct Pack {
    /// braid://repository, or just its name
    repository: RepositoryAddress,

    /// Drop the existing packs and rebuild them; what collected commits changed is then forgotten
    #[arg(long)]
    rebuild: bool,
}

#[derive(Default, Serialize)]
struct Packed {
    commits: u64,
    #[serde(skip)]
    commits_total: u64,
    changes: u64,
    bytes: u64,
}

impl fmt::Display for Packed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (total, changes) = (Count(self.commits_total, "commit"), Count(self.changes, "change"));
        write!(f, "{} of {total} packed: {changes}, {}", self.commits, Size(self.bytes))
    }
}

impl Pack {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let mut reports =
            session.client.pack(Request { repository: self.repository.0, rebuild: self.rebuild });
        let (spinner, mut packed) = (Spinner::start(session.console), Packed::default());
        while let Some(PackProgress { commits, commits_total, changes, bytes }) = reports.try_next().await? {
            packed = Packed { commits, commits_total, changes, bytes };
            spinner.set_message(&packed);
        }
        session.console.bar.finish_and_clear();
        session.console.report(&packed).await?;
        Ok(Exit::Done)
    }
}
