//! `blame`: the commit that last changed each object.

use braid_client::{Blame as Request, BlameLine};
use braid_types::{Code, Error};
use clap::Args;
use futures::TryStreamExt;
use serde::Serialize;

use super::unmatched::{Shown, note_prefix};
use crate::address::TreeAddress;
use crate::columns::{TableCell, TableRow};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::{ShortId, WholeSeconds};

/// Arguments of `blame`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid blame braid://lake/main/images/2026/
  braid blame braid://lake/v1.0/labels.csv -o json

Shows all committed objects whose paths begin with the prefix. An object that came by a merge is shown with the commit that wrote it.")]
pub struct Blame {
    /// braid://repository/ref/prefix
    tree: TreeAddress,
}

#[derive(Serialize)]
struct Line {
    path: String,
    commit_id: String,
    committer: String,
    created_at: String,
    summary: String,
}

impl From<BlameLine> for Line {
    fn from(line: BlameLine) -> Self {
        Self {
            path: line.path.to_string(),
            commit_id: line.commit_id.to_hex(),
            committer: line.committer,
            created_at: line.created_at.to_string(),
            summary: line.summary,
        }
    }
}

impl TableRow for Line {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![
            TableCell::new("COMMIT", ShortId(&self.commit_id)),
            TableCell::new("DATE", WholeSeconds(&self.created_at)),
            TableCell::new("COMMITTER", &self.committer),
            TableCell::new("PATH", &self.path),
            TableCell::new("MESSAGE", &self.summary),
        ]
    }
}

impl Blame {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let TreeAddress { repository, reference, path: prefix } = self.tree.clone();
        let message = format!("no committed object at '{reference}' begins with '{prefix}'");
        let mut ended = Err(Error::new(Code::ObjectNotFound, prefix.as_str(), message));
        let mut lines = session.client.blame(Request { repository, reference, prefix });
        while let Some(line) = lines.try_next().await? {
            session.console.show_row(&Line::from(line)).await?;
            ended = Ok(Exit::Done);
        }
        let exit = ended?;
        Box::pin(note_prefix(&self.tree, Shown::Contents, &mut session)).await;
        Ok(exit)
    }
}
