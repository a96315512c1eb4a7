//! `du`: storage usage under a prefix.

use braid_client::{GetUsage, PrefixUsage, StreamUsage};
use clap::Args;
use futures::StreamExt;

use super::unmatched::{Shown, note_prefix};
use crate::address::TreeAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::UsageLine;

/// Arguments of `du`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid du braid://lake/main
  braid du braid://lake/v1.0/data/2026/ --directories
  braid du braid://lake/main@ --bytes -o json

Shows total size and number of the objects whose paths begin with the given prefix; end it in a slash for a directory. Data
that several paths share is counted for each of them. `main` includes uncommitted changes; `main@` is the branch's last commit.
An Iceberg table is one object, whose size includes the data and delete files of its current snapshot.")]
pub struct Du {
    /// braid://repository/ref/prefix
    tree: TreeAddress,

    /// Show each subdirectory as well
    #[arg(long, short)]
    directories: bool,

    /// Show sizes in bytes
    #[arg(long)]
    bytes: bool,
}

impl Du {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let objects = match self.directories {
            true => self.show_directories(&mut session).await?,
            false => self.show_total(&mut session).await?,
        };
        Box::pin(note_prefix(&self.tree, Shown::contents_of(objects), &mut session)).await;
        Ok(Exit::Done)
    }

    /// Returns the number of objects.
    async fn show_total(&self, session: &mut Session<'_>) -> Result<u64, Failure> {
        let TreeAddress { repository, reference, path: prefix } = self.tree.clone();
        let request = GetUsage { repository, reference, prefix: prefix.clone() };
        let usage = session.client.get_usage(request).await?;
        session.console.show(&self.line(&PrefixUsage { prefix, usage })).await?;
        Ok(usage.objects)
    }

    /// Returns the number of objects.
    async fn show_directories(&self, session: &mut Session<'_>) -> Result<u64, Failure> {
        let TreeAddress { repository, reference, path: prefix } = self.tree.clone();
        let request = StreamUsage { repository, reference, prefix, delimiter: Some("/".to_owned()) };
        let mut usages = session.client.stream_usage(request);
        let mut objects = 0;
        while let Some(found) = usages.next().await.transpose()? {
            session.console.show(&self.line(&found)).await?;
            objects = objects.max(found.usage.objects);
        }
        Ok(objects)
    }

    fn line(&self, usage: &PrefixUsage) -> UsageLine {
        let address = TreeAddress { path: usage.prefix.clone(), ..self.tree.clone() };
        UsageLine::new(usage, address.to_string(), self.bytes)
    }
}
