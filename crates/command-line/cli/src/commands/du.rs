//! `du`: storage usage under a prefix, or of a whole repository.

use std::str::FromStr;

use braid_client::{GetUsage, MeasureSpace, PrefixUsage, RepositorySpace, StreamUsage};
use braid_types::RepositoryName;
use clap::Args;
use futures::{StreamExt, TryStreamExt};

use super::unmatched::{Shown, note_prefix};
use crate::address::{AddressError, RepositoryAddress, TreeAddress};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::Count;
use crate::view::{SpaceView, UsageLine};

/// Arguments of `du`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid du braid://lake/main
  braid du braid://lake/v1.0/data/2026/ --directories
  braid du braid://lake/main@ --bytes -o json
  braid du braid://lake

Shows total size and number of the objects whose paths begin with the given prefix; end it in a slash for a directory. Data
that several paths share is counted for each of them. `main` includes uncommitted changes; `main@` is the branch's last commit.
An Iceberg table is one object, whose size includes the data and delete files of its current snapshot.

Without a ref, it shows what takes the repository's space in the bucket: current data, history, uncommitted data, and what waits
for GC. Each stored object then counts once. That reads the whole repository, and needs the role maintainer.")]
pub struct Du {
    /// braid://repository/ref/prefix, or braid://repository
    address: MeasuredAddress,

    /// Show each subdirectory as well
    #[arg(long, short)]
    directories: bool,

    /// Show sizes in bytes
    #[arg(long)]
    bytes: bool,
}

/// A bare name is no repository here, because in a working copy it is a folder.
#[derive(Debug, Clone)]
enum MeasuredAddress {
    Tree(TreeAddress),
    Repository(RepositoryName),
}

impl FromStr for MeasuredAddress {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        match (text.parse::<TreeAddress>(), text.parse::<RepositoryAddress>()) {
            (Err(AddressError::NoReference { .. }), Ok(repository)) => Ok(Self::Repository(repository.0)),
            (tree, _) => tree.map(Self::Tree),
        }
    }
}

impl Du {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        match &self.address {
            MeasuredAddress::Repository(repository) => {
                Box::pin(self.show_space(repository, &mut session)).await?;
            }
            MeasuredAddress::Tree(tree) => {
                let objects = match self.directories {
                    true => self.show_directories(tree, &mut session).await?,
                    false => self.show_total(tree, &mut session).await?,
                };
                Box::pin(note_prefix(tree, Shown::contents_of(objects), &mut session)).await;
            }
        }
        Ok(Exit::Done)
    }

    async fn show_space(
        &self,
        repository: &RepositoryName,
        session: &mut Session<'_>,
    ) -> Result<(), Failure> {
        if self.directories {
            let message = format!("--directories needs a ref: try braid://{repository}/main");
            return Err(Failure::Usage(message));
        }
        let mut reports = session.client.measure_space(MeasureSpace { repository: repository.clone() });
        let spinner = Spinner::start(session.console);
        let mut space = RepositorySpace::default();
        while let Some(report) = reports.try_next().await? {
            spinner.set_message(&describe_progress(&report));
            space = report;
        }
        session.console.bar.finish_and_clear();
        session.console.show(&SpaceView::new(repository.clone(), &space, self.bytes)).await
    }

    /// Returns the number of objects.
    async fn show_total(&self, tree: &TreeAddress, session: &mut Session<'_>) -> Result<u64, Failure> {
        let TreeAddress { repository, reference, path: prefix } = tree.clone();
        let request = GetUsage { repository, reference, prefix: prefix.clone() };
        let usage = session.client.get_usage(request).await?;
        session.console.show(&self.line(tree, &PrefixUsage { prefix, usage })).await?;
        Ok(usage.objects)
    }

    /// Returns the number of objects.
    async fn show_directories(&self, tree: &TreeAddress, session: &mut Session<'_>) -> Result<u64, Failure> {
        let TreeAddress { repository, reference, path: prefix } = tree.clone();
        let request = StreamUsage { repository, reference, prefix, delimiter: Some("/".to_owned()) };
        let mut usages = session.client.stream_usage(request);
        let mut objects = 0;
        while let Some(found) = usages.next().await.transpose()? {
            session.console.show(&self.line(tree, &found)).await?;
            objects = objects.max(found.usage.objects);
        }
        Ok(objects)
    }

    fn line(&self, tree: &TreeAddress, usage: &PrefixUsage) -> UsageLine {
        let address = TreeAddress { path: usage.prefix.clone(), ..tree.clone() };
        UsageLine::new(usage, address.to_string(), self.bytes)
    }
}

fn describe_progress(report: &RepositorySpace) -> String {
    if report.is_waiting {
        return "waiting for another measurement on the server".to_owned();
    }
    format!("{} read, {} listed", Count(report.files_read, "file"), Count(report.objects_listed, "object"))
}
