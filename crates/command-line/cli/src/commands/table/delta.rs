//! `table` for Delta tables, which are read from their logs.

use braid_client::{Client, ListItem, StreamObjects};
use braid_tables::delta::{LOG, Log, LogFile, table_name};
use braid_types::{Code, Error, PathPrefix};
use futures::TryStreamExt;

use crate::address::RefAddress;
use crate::failure::Failure;
use crate::remote_tree::RemoteTree;
use crate::session::Session;
use crate::view::{SnapshotLine, TableLine, TableView};

/// Lists the tables in and below a directory. One that cannot be read does not hide the others, but fails the command.
pub(super) async fn list(at: &RefAddress, directory: &str, session: Session<'_>) -> Result<(), Failure> {
    let pinned = &pin(at, directory, &session.client).await?;
    let tree = RemoteTree::new(&session.client, &at.repository, &pinned.reference);
    let (mut after, mut failure) = (None, None);
    while let Some(table) = next_table(&session.client, pinned, directory, after).await? {
        match tree.summary(&table).await.map_err(|error| unreadable(&table, &error)) {
            Ok(Some(summary)) => session.console.show_row(&TableLine(summary)).await?,
            Ok(None) => {}
            Err(error) => {
                if let Some(earlier) = failure.replace(error) {
                    session.console.note(earlier);
                }
            }
        }
        after =
            Some(PathPrefix::new(format!("{}{}", if table.is_empty() { LOG } else { &table }, char::MAX))?);
    }
    failure.map_or(Ok(()), |error| Err(error.into()))
}

/// Returns the address at which all files of a log are read.
async fn pin(at: &RefAddress, directory: &str, client: &Client) -> Result<RefAddress, Error> {
    let reference = client.pin(&at.repository, &at.reference, &PathPrefix::new(directory)?).await?;
    Ok(RefAddress { reference, ..at.clone() })
}

async fn next_table(
    client: &Client,
    at: &RefAddress,
    directory: &str,
    after: Option<PathPrefix>,
) -> Result<Option<String>, Error> {
    let (repository, reference, prefix) =
        (at.repository.clone(), at.reference.clone(), PathPrefix::new(directory)?);
    let mut items = client.stream_objects(StreamObjects {
        repository,
        reference,
        prefix,
        delimiter: None,
        after: after.clone(),
    });
    while let Some(item) = items.try_next().await? {
        if let ListItem::Object(object) = item
            && after.as_ref().is_none_or(|after| !object.path.as_str().starts_with(after.as_str()))
            && let Some(file) = LogFile::at(object.path.as_str())
        {
            return Ok(Some(file.table.to_owned()));
        }
    }
    Ok(None)
}

pub(super) async fn show(at: &RefAddress, directory: &str, session: Session<'_>) -> Result<(), Failure> {
    let pinned = &pin(at, directory, &session.client).await?;
    let tree = RemoteTree::new(&session.client, &at.repository, &pinned.reference);
    let log = open(&tree, at, directory).await?;
    let state = log.state().await.map_err(|error| unreadable(directory, &error))?;
    let location = format!("s3://{}/{}/{directory}", at.repository, at.reference);
    session.console.show(&TableView::of_delta(log.summary(&state), &state.definition, &location)).await
}

pub(super) async fn log(at: &RefAddress, directory: &str, session: Session<'_>) -> Result<(), Failure> {
    let pinned = &pin(at, directory, &session.client).await?;
    let tree = RemoteTree::new(&session.client, &at.repository, &pinned.reference);
    let log = open(&tree, at, directory).await?;
    let mut next = Some(log.last);
    while let Some(newest) = next.take() {
        for version in log.summaries_until(newest).await? {
            session.console.show_row(&SnapshotLine::from(&version)).await?;
            next = version.version.checked_sub(1);
        }
    }
    Ok(())
}

async fn open<'a>(tree: &'a RemoteTree<'_>, at: &RefAddress, directory: &str) -> Result<Log<'a>, Error> {
    Log::open(tree, directory).await?.ok_or_else(|| {
        let message = format!("there is no Delta table '{}' at '{}'", table_name(directory), at.reference);
        Error::new(Code::ObjectNotFound, directory, message)
    })
}

fn unreadable(directory: &str, error: &Error) -> Error {
    Error::new(
        error.code(),
        error.subject(),
        format!("the table '{}' cannot be read: {error}", table_name(directory)),
    )
}
