//! `tag`: tags.

use braid_client::CreateTag;
use braid_types::{RefExpression, ShellWord, TagName};
use clap::{Args, Subcommand};
use futures::StreamExt;

use crate::address::{NamedRef, RepositoryAddress, TagAddress, new_ref};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{DeletedRefView, RefDetails, RefLine, RefView};

/// Arguments of `tag`.
#[derive(Debug, Args)]
pub struct Tag {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create a tag
    #[command(after_help = "Examples:
  braid tag create braid://lake/v1.0 main
  braid tag create braid://lake/v1.0 --from main
  braid tag create v1.0                         in a working copy")]
    Create {
        /// The new tag: braid://repository/name
        #[arg(value_parser = new_ref::<TagName>)]
        tag: TagAddress,
        /// Ref to tag
        #[arg(value_name = "REF", required_unless_present = "from")]
        reference: Option<NamedRef>,
        /// The same ref, as an option
        #[arg(long, value_name = "REF", conflicts_with = "reference")]
        from: Option<NamedRef>,
    },
    /// List tags
    #[command(after_help = "Example:
  braid tag list lake --prefix v1.")]
    List {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
        /// Only names that begin with this
        #[arg(long, default_value = "", hide_default_value = true, allow_hyphen_values = true)]
        prefix: String,
    },
    /// Show a tag
    #[command(after_help = "Example:
  braid tag show braid://lake/v1.0")]
    Show {
        /// braid://repository/tag
        tag: TagAddress,
    },
    /// Delete a tag
    #[command(after_help = "Example:
  braid tag delete braid://lake/v1.0

It prints the commit that the tag named. You can tag it again until garbage collection expires it.")]
    Delete {
        /// braid://repository/tag
        tag: TagAddress,
    },
}

impl Tag {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::Create { tag, reference, from } => {
                let reference = reference
                    .or(from)
                    .expect("the parser requires one of the two")
                    .within(&tag.repository)?;
                create(tag, reference, session).await
            }
            Action::List { repository, prefix } => list(&repository, &prefix, session).await,
            Action::Show { tag } => show(&tag, session).await,
            Action::Delete { tag } => delete(&tag, session).await,
        }
    }
}

async fn create(tag: TagAddress, reference: RefExpression, session: Session<'_>) -> Result<Exit, Failure> {
    let request = CreateTag { repository: tag.repository, name: tag.reference, reference };
    let tag = session.client.create_tag(request).await?;
    session.console.report(&RefView::from(tag)).await?;
    Ok(Exit::Done)
}

async fn list(repository: &RepositoryAddress, prefix: &str, session: Session<'_>) -> Result<Exit, Failure> {
    let mut tags = session.client.tags(&repository.0, prefix);
    while let Some(tag) = tags.next().await {
        session.console.show_row(&RefLine::from(tag?)).await?;
    }
    Ok(Exit::Done)
}

async fn show(tag: &TagAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let tag = session.client.get_tag(&tag.repository, &tag.reference).await?;
    session.console.show(&RefDetails(tag.into())).await?;
    Ok(Exit::Done)
}

async fn delete(tag: &TagAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let commit = session.client.delete_tag(&tag.repository, &tag.reference).await?;
    session.console.report(&DeletedRefView::new(tag, commit)).await?;
    if let Some(commit) = commit {
        session
            .console
            .note_undo(&format!("braid tag create {} {commit}", ShellWord(&tag.to_string())))
            .await?;
    }
    Ok(Exit::Done)
}
