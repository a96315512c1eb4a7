//! `repo delete`: deleting a repository and, with `--data`, its data in the storage namespace.

use braid_client::{Client, DeleteRepository, DeleteRepositoryData, Entries, GetJob, RepositoryDataProgress};
use braid_types::{Code, Error, RepositoryName};
use futures::StreamExt;

use crate::address::RepositoryAddress;
use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::Plain;
use crate::view::{DataView, DeletedDataView, DeletedView};

/// Deletes a repository; its data stays.
pub(super) async fn delete(
    repository: &RepositoryAddress,
    force: bool,
    yes: bool,
    mut session: Session<'_>,
) -> Result<Exit, Failure> {
    confirm(&mut session, yes, format_args!("delete {repository} with all its history")).await?;
    let request = DeleteRepository { force, ..DeleteRepository::new(repository.0.clone()) };
    session.client.delete_repository(request).await?;
    session.console.report(&DeletedView { deleted: repository.to_string() }).await?;
    Ok(Exit::Done)
}

/// Deletes a repository and its data.
pub(super) async fn delete_with_data(
    repository: &RepositoryAddress,
    force: bool,
    yes: bool,
    mut session: Session<'_>,
) -> Result<Exit, Failure> {
    if !yes && !session.may_ask {
        // Skip the slow count: there is no terminal to confirm on.
        confirm(&mut session, yes, format_args!("delete {repository} with its data")).await?;
    }
    let counting = session.client.measure_repository_data(&repository.0);
    let found = last(&mut session, counting, |progress| DataView::new("found", progress)).await?;
    let what = format!("{repository} with all its history and {}", DataView::new("", found));
    if yes {
        session.console.note(format_args!("deleting {}", Plain(&what)));
    }
    confirm(&mut session, yes, format_args!("delete {what}")).await?;
    let request = DeleteRepositoryData { repository: repository.0.clone(), force };
    let deletion = session.client.delete_repository_data(request);
    let deleted = last(&mut session, deletion, |progress| DataView::new("deleted", progress)).await;
    let emptied = DeleteRepository { repository: repository.0.clone(), only_if_data_deleted: true, force };
    let ended = match &deleted {
        Ok(_) => session.client.delete_repository(emptied).await,
        Err(error) => Err(error.clone()),
    };
    if let Err(error) = ended
        && !is_deleted_by_another(&session.client, &repository.0, &error).await
    {
        return Err(error.into());
    }
    let deleted = deleted.unwrap_or_default();
    session.console.report(&DeletedDataView::new(repository.to_string(), deleted)).await?;
    Ok(Exit::Done)
}

/// Returns whether a step has failed only because the repository is gone. One that is still marked is not found either, but
/// has its job.
async fn is_deleted_by_another(client: &Client, repository: &RepositoryName, error: &Error) -> bool {
    if error.code() != Code::RepositoryNotFound {
        return false;
    }
    let job = client.get_job(GetJob::new(format!("delete:{repository}"))).await;
    job.is_err_and(|error| matches!(error.code(), Code::RepositoryNotFound | Code::SettingNotFound))
}

/// Draws the progress and returns the last report.
async fn last(
    session: &mut Session<'_>,
    mut events: Entries<RepositoryDataProgress>,
    view: impl Fn(RepositoryDataProgress) -> DataView,
) -> Result<RepositoryDataProgress, Error> {
    let spinner = Spinner::start(session.console);
    let mut last = RepositoryDataProgress::default();
    while let Some(progress) = events.next().await {
        last = progress?;
        spinner.set_message(&view(last));
    }
    session.console.bar.finish_and_clear();
    Ok(last)
}
