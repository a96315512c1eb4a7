//! `ls`: objects by path.

use braid_client::StreamObjects;
use clap::Args;
use futures::StreamExt;

use super::unmatched::{Shown, note_prefix};
use crate::address::TreeAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::ListLine;

/// Arguments of `ls`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid ls braid://lake/main/
  braid ls -r braid://lake/v1.0/data/ --limit 100
  braid ls -r braid://lake/main -o json

Lists the objects whose paths begin with the given prefix. Without -r, paths are grouped at the next slash. `main` includes
uncommitted changes; `main@` is the branch's last commit.")]
pub struct Ls {
    /// braid://repository/ref/prefix
    tree: TreeAddress,

    /// List all levels instead of one
    #[arg(long, short)]
    recursive: bool,

    /// Maximum number of lines
    #[arg(long, short = 'n', value_name = "N")]
    limit: Option<usize>,

    /// Show sizes in bytes
    #[arg(long)]
    bytes: bool,
}

impl Ls {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let request = StreamObjects {
            repository: self.tree.repository.clone(),
            reference: self.tree.reference.clone(),
            prefix: self.tree.path.clone(),
            delimiter: (!self.recursive).then(|| "/".to_owned()),
            after: None,
        };
        let mut items = session.client.stream_objects(request).take(self.limit.unwrap_or(usize::MAX));
        let mut shown = Shown::Nothing;
        while let Some(item) = items.next().await {
            session.console.show_row(&ListLine::new(item?, self.bytes)).await?;
            shown = if self.recursive { Shown::Contents } else { Shown::Names };
        }
        Box::pin(note_prefix(&self.tree, shown, &mut session)).await;
        Ok(Exit::Done)
    }
}
