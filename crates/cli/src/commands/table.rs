//! `table`: the tables and views of the Iceberg catalog.

use braid_client::{ListItem, StreamObjects};
use braid_tables::iceberg::Metadata;
use braid_tables::{Namespace, TableName, TableSummary};
use braid_types::{Code, Error, PathPrefix};
use clap::{Args, Subcommand};
use futures::TryStreamExt;

use crate::address::RefAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{SnapshotLine, TableLine, TableView};

/// Arguments of `table`.
#[derive(Debug, Args)]
pub struct Table {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List tables and views, with their rows and files
    #[command(after_help = "Examples:
  braid table list braid://lake/main
  braid table list braid://lake/v1.0 sales")]
    List {
        /// braid://repository/ref
        at: RefAddress,
        /// Only this namespace and those in it
        namespace: Option<Namespace>,
    },
    /// Show the columns, partitioning and properties of a table or a view
    #[command(after_help = "Example:
  braid table show braid://lake/main sales.orders")]
    Show(Named),
    /// Show the snapshots of a table, newest first
    #[command(after_help = "Example:
  braid table log braid://lake/main sales.orders")]
    Log(Named),
}

#[derive(Debug, Args)]
struct Named {
    /// braid://repository/ref
    at: RefAddress,
    /// NAMESPACE.NAME, or the path of its entry if a name has a dot
    name: TableName,
}

impl Table {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::List { at: RefAddress { repository, reference, .. }, namespace } => {
                let prefix = PathPrefix::new(namespace.unwrap_or_default().path().as_str())?;
                let mut items = session.client.stream_objects(StreamObjects {
                    repository,
                    reference,
                    prefix,
                    delimiter: None,
                    after: None,
                });
                while let Some(item) = items.try_next().await? {
                    if let ListItem::Object(object) = item
                        && let Some(table) = TableSummary::of(object.path.as_str(), &object.entry)
                    {
                        session.console.show(&TableLine(table)).await?;
                    }
                }
            }
            Action::Show(named) => {
                let (summary, metadata) = named.load(&session).await?;
                session.console.show(&TableView::new(summary, &metadata)).await?;
            }
            Action::Log(named) => {
                let (_, metadata) = named.load(&session).await?;
                let table = metadata.table().ok_or_else(|| {
                    Failure::Usage(format!("'{}' is a view, which has no snapshots", named.name))
                })?;
                for snapshot in table.history() {
                    session.console.show(&SnapshotLine::from(snapshot)).await?;
                }
            }
        }
        Ok(Exit::Done)
    }
}

impl Named {
    async fn load(&self, session: &Session<'_>) -> Result<(TableSummary, Metadata), Failure> {
        let (RefAddress { repository, reference, .. }, path) = (&self.at, self.name.path());
        let missing = || {
            Error::new(
                Code::ObjectNotFound,
                path.as_str(),
                format!("there is no table '{}' at '{reference}'", self.name),
            )
        };
        let summary =
            |object: braid_client::Object| TableSummary::of(path.as_str(), &object.entry).ok_or_else(missing);
        // Any other object at the path could be large.
        match session.client.stat_object(repository, reference, path).await {
            Err(error) if error.code() == Code::ObjectNotFound => return Err(missing().into()),
            found => summary(found?)?,
        };
        let mut file = Vec::new();
        let summary = summary(session.client.download(repository, reference, path, &mut file, None).await?)?;
        let metadata = Metadata::parse(summary.kind, &file)?;
        Ok((summary, metadata))
    }
}
