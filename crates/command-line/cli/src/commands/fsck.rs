//! `fsck`: checking stored data.

use braid_client::{Fsck as FsckRequest, FsckEvent, FsckProgress};
use clap::Args;
use futures::TryStreamExt;

use crate::address::{NamedRef, RepositoryAddress};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::view::{FaultView, FsckSummary};

/// Arguments of `fsck`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid fsck lake                    all branches and tags
  braid fsck lake main~3             one commit
  braid fsck lake main --history     a commit and its ancestors
  braid fsck lake --data             also the data of all objects
  braid fsck lake --history -o json

Reads the commits and their stored trees, verifies all checksums, hashes and entries, and reports each fault with its file and
offset. Then it looks for the files that Iceberg tables name, and for the versions and files that Delta tables need. Nothing is
changed. Only --data checks uncommitted objects and the data of objects, with one request to the object store for each address.
The exit code is 0 if no fault was found, 4 if there are faults, and 1 if the check could not be completed.")]
pub struct Fsck {
    /// braid://repository, or just its name
    repository: RepositoryAddress,

    /// Ref of the only commit to check [default: all branches and tags]
    #[arg(value_name = "REF")]
    reference: Option<NamedRef>,

    /// Check all ancestors as well
    #[arg(long)]
    history: bool,

    /// Check that the data of each object exists and has its recorded size
    #[arg(long)]
    data: bool,
}

impl Fsck {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let reference = NamedRef::optional(self.reference, &self.repository.0)?;
        let request =
            FsckRequest { repository: self.repository.0, reference, history: self.history, data: self.data };
        let mut reports = session.client.fsck(request);
        let spinner = Spinner::start(session.console);
        let (mut progress, mut objects, mut faults) = (FsckProgress::default(), None, 0);
        while let Some(report) = reports.try_next().await? {
            objects = report.checked_objects;
            match report.event {
                FsckEvent::Progress(further) => progress = further,
                FsckEvent::Fault(fault) => {
                    faults += 1;
                    session.console.show(&FaultView::from(fault)).await?;
                    session.console.flush().await?;
                }
            }
            spinner.set_message(&FsckSummary::new(progress, objects, faults));
        }
        session.console.bar.finish_and_clear();
        session.console.report(&FsckSummary::new(progress, objects, faults)).await?;
        Ok(if faults == 0 { Exit::Done } else { Exit::Faulty })
    }
}
