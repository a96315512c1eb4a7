//! Attributes of objects, directories, branches and commits. Those of an object are its metadata.

use braid_catalog::RequestContext;
use braid_types::Error;
use braid_wire as wire;

use crate::service::Service;
use crate::service::caller::Caller;
use crate::uploads::apply::apply_all;

/// Runs a transaction that may also change attributes and depend on them.
pub(crate) async fn apply_with_attributes(
    service: &Service,
    caller: &Caller,
    request: wire::ApplyWithAttributes,
    by: RequestContext,
) -> Result<Vec<wire::ApplyResult>, Error> {
    apply_all(service, caller, request, &by).await
}

/// Returns the attributes of a branch or a commit.
pub(crate) async fn get_ref_attributes(
    service: &Service,
    caller: &Caller,
    request: wire::GetRefAttributes,
) -> Result<wire::ObjectMetadata, Error> {
    Ok(wire::ObjectMetadata {
        entries: braid_catalog::get_ref_attributes(
            &service.catalog,
            caller,
            &request.repository,
            &request.reference,
        )
        .await?,
    })
}

/// Changes the attributes of a branch or a commit.
pub(crate) async fn edit_ref_attributes(
    service: &Service,
    caller: &Caller,
    request: wire::EditRefAttributes,
    by: RequestContext,
) -> Result<wire::ObjectMetadata, Error> {
    Ok(wire::ObjectMetadata {
        entries: braid_catalog::edit_ref_attributes(
            &service.catalog,
            caller,
            &request.repository,
            &request.reference,
            &request.edit,
            &by,
        )
        .await?,
    })
}
