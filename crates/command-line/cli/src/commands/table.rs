//! `table`: the tables and views of the Iceberg catalog, and Delta tables.

mod delta;

use std::str::FromStr;

use braid_client::{ListItem, StreamObjects};
use braid_tables::iceberg::Metadata;
use braid_tables::{ENTRIES, Namespace, TableName, TableSummary};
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
  braid table list braid://lake/v1.0 sales
  braid table list braid://lake/main warehouse/

Delta tables are in no catalog. To find them, name a directory, whose objects are then listed. `/` is the whole repository.")]
    List {
        /// braid://repository/ref
        at: RefAddress,
        /// Only this Iceberg namespace and those in it, or the Delta tables in a directory that ends in `/`
        #[arg(value_name = "NAMESPACE|DIRECTORY")]
        within: Option<TableTarget<Namespace>>,
    },
    /// Show the columns, partitioning and properties of a table or a view
    #[command(after_help = "Examples:
  braid table show braid://lake/main sales.orders
  braid table show braid://lake/main warehouse/events/")]
    Show(Named),
    /// Show the snapshots or versions of a table, newest first
    #[command(after_help = "Examples:
  braid table log braid://lake/main sales.orders
  braid table log braid://lake/main warehouse/events/")]
    Log(Named),
}

#[derive(Debug, Args)]
struct Named {
    /// braid://repository/ref
    at: RefAddress,
    /// NAMESPACE.NAME, or the path of its entry if a name has a dot; for a Delta table, its directory with a final `/`
    name: TableTarget<TableName>,
}

/// A name in the Iceberg catalog, or a directory outside of it.
#[derive(Debug, Clone)]
enum TableTarget<T> {
    Catalog(T),
    /// It is empty or ends in `/`.
    Directory(String),
}

impl<T: FromStr<Err = Error>> FromStr for TableTarget<T> {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "/" => Ok(Self::Directory(String::new())),
            _ if text.ends_with('/') && !text.starts_with(ENTRIES) => Ok(Self::Directory(text.to_owned())),
            _ => text
                .parse()
                .map(Self::Catalog)
                .map_err(|error| format!("{error}; the directory of a Delta table ends in '/'")),
        }
    }
}

impl Table {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        use TableTarget::{Catalog, Directory};
        match self.action {
            Action::List { at, within: None } => list(at, &Namespace::default(), session).await,
            Action::List { at, within: Some(Catalog(namespace)) } => list(at, &namespace, session).await,
            Action::List { at, within: Some(Directory(path)) } => delta::list(&at, &path, session).await,
            Action::Show(Named { at, name: Catalog(name) }) => show(&at, &name, session).await,
            Action::Show(Named { at, name: Directory(path) }) => delta::show(&at, &path, session).await,
            Action::Log(Named { at, name: Catalog(name) }) => log(&at, &name, session).await,
            Action::Log(Named { at, name: Directory(path) }) => delta::log(&at, &path, session).await,
        }?;
        Ok(Exit::Done)
    }
}

async fn list(at: RefAddress, namespace: &Namespace, session: Session<'_>) -> Result<(), Failure> {
    let (RefAddress { repository, reference, .. }, prefix) =
        (at, PathPrefix::new(namespace.path().as_str())?);
    let request = StreamObjects { repository, reference, prefix, delimiter: None, after: None };
    let mut items = session.client.stream_objects(request);
    while let Some(item) = items.try_next().await? {
        if let ListItem::Object(object) = item
            && let Some(table) = TableSummary::of(object.path.as_str(), &object.entry)
        {
            session.console.show_row(&TableLine(table)).await?;
        }
    }
    Ok(())
}

async fn show(at: &RefAddress, name: &TableName, session: Session<'_>) -> Result<(), Failure> {
    let (summary, metadata) = load(at, name, &session).await?;
    session.console.show(&TableView::new(summary, &metadata)).await
}

async fn log(at: &RefAddress, name: &TableName, session: Session<'_>) -> Result<(), Failure> {
    let (_, metadata) = load(at, name, &session).await?;
    let table = metadata
        .table()
        .ok_or_else(|| Failure::Usage(format!("'{name}' is a view, which has no snapshots")))?;
    for snapshot in table.history() {
        session.console.show_row(&SnapshotLine::from(snapshot)).await?;
    }
    Ok(())
}

async fn load(
    at: &RefAddress,
    name: &TableName,
    session: &Session<'_>,
) -> Result<(TableSummary, Metadata), Failure> {
    let (RefAddress { repository, reference, .. }, path) = (at, name.path());
    let missing = || {
        Error::new(
            Code::ObjectNotFound,
            path.as_str(),
            format!("there is no table '{name}' at '{reference}'"),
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
