//! `merge-base`: a best common ancestor.

use clap::Args;

use crate::address::{NamedRef, RefAddress};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::MergeBaseView;

/// Arguments of `merge-base`.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  braid merge-base braid://lake/main experiment")]
pub struct MergeBase {
    /// braid://repository/ref
    left: RefAddress,

    /// Another ref of the same repository
    right: NamedRef,
}

impl MergeBase {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let right = self.right.within(&self.left.repository)?;
        let base =
            session.client.find_merge_base(&self.left.repository, &self.left.reference, &right).await?;
        session.console.show(&MergeBaseView::from(base)).await?;
        Ok(Exit::Done)
    }
}
