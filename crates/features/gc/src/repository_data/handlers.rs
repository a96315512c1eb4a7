//! The handlers that measure and delete the data of a repository.

use braid_catalog::RequestContext;
use braid_service::extend::warn_of_versions;
use braid_service::{Caller, Service};
use braid_types::Error;
use braid_wire as wire;
use futures::{Stream, TryStreamExt};

use crate::repository_data::deletion::delete_data;
use crate::repository_data::{DataProgress, measure_data};

pub(crate) fn data_progress(progress: DataProgress) -> wire::RepositoryDataProgress {
    let DataProgress { searched, objects, bytes } = progress;
    wire::RepositoryDataProgress { searched_files: searched, objects, bytes }
}

/// Counts the data that would be deleted with a repository.
pub(crate) async fn measure_repository_data(
    service: &Service,
    _: &Caller,
    request: wire::MeasureRepositoryData,
) -> Result<impl Stream<Item = Result<wire::RepositoryDataProgress, Error>> + Send + use<>, Error> {
    let progress = measure_data(&service.catalog, request.repository, service.namespaces.clone());
    Ok(progress.map_ok(data_progress))
}

/// Deletes a repository with its data.
pub(crate) async fn delete_repository_data(
    service: &Service,
    caller: &Caller,
    request: wire::DeleteRepositoryData,
    by: RequestContext,
) -> Result<impl Stream<Item = Result<wire::RepositoryDataProgress, Error>> + Send + use<>, Error> {
    warn_of_versions(service, caller, &request.repository).await;
    let progress = delete_data(
        &service.catalog,
        caller,
        request.repository,
        request.force,
        service.namespaces.clone(),
        by,
    );
    Ok(progress.map_ok(data_progress))
}
