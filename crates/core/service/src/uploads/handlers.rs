//! The handlers of uploads in one piece: issuing an address, and linking what was put there.

use std::sync::Arc;

use braid_catalog::RequestContext;
use braid_stopwatch::RequestNames;
use braid_types::{Error, limits};
use braid_wire as wire;
use tracing::Span;

use crate::call::detached::run_detached;
use crate::call::{Reply, call};
use crate::data::{BucketLocation, PendingUpload, Staging};
use crate::operation::objects::{LINK_UPLOAD, take_only_result};
use crate::operation::spelling::respell_address;
use crate::permissions::Permissions;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::outcome::log;
use crate::service::requests::{BeginUpload, LinkEach};
use crate::uploads::foreign_links::link_foreign;
use crate::uploads::written::{issue_own_address, link_written};
use crate::uploads::{UploadRoute, check_count, issue_uploads, link_all, link_apart};

impl Service {
    /// Stages an upload whose data is written, and returns the object with generation 0. This goes on if the reply is dropped, so
    /// the data is either staged or removed.
    pub fn finish_upload(
        self: &Arc<Self>,
        caller: &Caller,
        upload: PendingUpload,
        staging: Staging,
    ) -> Reply<'static, wire::Object> {
        let (service, caller) = (Arc::clone(self), caller.clone());
        run_detached(async move {
            let (written, location) = upload.into_link(staging);
            let call = call!(LINK_UPLOAD, written.request.repository);
            let (service, caller) = (&*service, &caller);
            let handle = move |written, by: RequestContext| async move {
                link_written(service, caller, written, &by).await
            };
            discard_unless_staged(service.write(caller, call, written, handle).await, location).await
        })
    }
}

/// Returns a new address for an object's data. Write the data, then call [`Service::finish_upload`].
pub(crate) async fn begin_upload(
    service: &Service,
    caller: &Caller,
    mut request: BeginUpload,
) -> Result<PendingUpload, Error> {
    // The limit of presigned uploads does not apply here.
    request.target.size.take_if(|size| *size > limits::INLINE_BYTES as u64);
    let stored =
        match issue_own_address(service, &request.repository, &request.branch, &request.target).await? {
            Some(ticket) => {
                Some((ticket.intent, BucketLocation::at(&*service.stores, &ticket.physical_address)?))
            }
            None => None,
        };
    let names = RequestNames {
        request: "data.write",
        id: "",
        user: &caller.principal.user,
        repository: request.repository.as_str(),
        reference: request.branch.as_str(),
    };
    let timing = service.prepare_transfer_timing(names).await;
    Ok(PendingUpload::new(request, stored, timing))
}

/// Removes written data if it is certainly not staged.
pub async fn discard_unless_staged<T>(
    staged: Result<T, Error>,
    location: Option<BucketLocation>,
) -> Result<T, Error> {
    if let (Err(error), Some(location)) = (&staged, location)
        && !error.may_have_happened()
    {
        location.discard().await;
    }
    staged
}

/// Returns a presigned URL for uploading one object. Stages nothing.
pub(crate) async fn create_upload(
    service: &Service,
    caller: &Caller,
    request: wire::CreateUpload,
) -> Result<wire::Upload, Error> {
    let route = if request.without_headers { UploadRoute::BareUrl } else { UploadRoute::Url };
    let targets = vec![request.target];
    let uploads =
        issue_uploads(service, &request.repository, &request.branch, targets, route, caller.accepts_inline)
            .await?;
    Ok(take_only_result(uploads))
}

/// Returns presigned URLs for uploading several objects.
pub(crate) async fn create_uploads(
    service: &Service,
    caller: &Caller,
    request: wire::CreateUploads,
) -> Result<Vec<wire::Upload>, Error> {
    issue_uploads(
        service,
        &request.repository,
        &request.branch,
        request.targets,
        UploadRoute::Url,
        caller.accepts_inline,
    )
    .await
}

/// Stages an uploaded object.
pub(crate) async fn link_upload(
    service: &Service,
    caller: &Caller,
    request: wire::LinkUpload,
    by: RequestContext,
) -> Result<wire::Object, Error> {
    Ok(take_only_result(
        link_all(service, caller, &request.repository, &request.branch, vec![request.link], &by).await?,
    ))
}

/// Stages uploaded objects: all or none.
pub(crate) async fn link_uploads(
    service: &Service,
    caller: &Caller,
    request: wire::LinkUploads,
    by: RequestContext,
) -> Result<Vec<wire::Object>, Error> {
    link_all(service, caller, &request.repository, &request.branch, request.links, &by).await
}

/// Stages uploaded objects independently, each under its own request id. Results are in the same order.
pub(crate) async fn link_each(
    service: &Service,
    caller: &Caller,
    LinkEach(links): LinkEach,
) -> Result<Vec<wire::LinkAnswer>, Error> {
    check_count("calls", links.len(), limits::LINK_EACH_CALLS)?;
    let (principal, mut entries) = (&caller.principal, Vec::new());
    let mut admit = |link: Result<(wire::LinkUpload, _), Error>| {
        entries.push(None);
        let (link, id) = link?;
        let (by, needed) = (service.request_context(caller, id), link.permissions());
        service.require(principal, LINK_UPLOAD, &needed)?;
        let details = |record: &mut braid_audit::Record| record.request_id = by.request.to_string();
        *entries.last_mut().expect("it was added") =
            service.audit_entry(principal, (LINK_UPLOAD, wire::Call::Write), &needed, details);
        Ok((link, by))
    };
    let links = links.into_iter().map(&mut admit).collect();
    if entries.iter().flatten().filter(|entry| entry.start()).count() > 0 {
        service.audit.flush().await?;
    }
    let results = link_apart(service, caller, links).await;
    for (entry, result) in entries.into_iter().zip(&results) {
        entry.into_iter().for_each(|entry| entry.end(result.as_ref().err()));
    }
    results.iter().filter_map(|result| result.as_ref().err()).for_each(|error| log(&Span::current(), error));
    Ok(results.into_iter().map(wire::LinkAnswer).collect())
}

/// Stages an object that is already in a bucket.
pub(crate) fn link_object<'a>(
    service: &'a Service,
    caller: &'a Caller,
    mut request: wire::LinkObject,
) -> Reply<'a, wire::Object> {
    respell_address(service, &mut request.physical_address);
    let call = call!(LINK_OBJECT, request.repository);
    let handle = move |request: wire::LinkObject, by: RequestContext| async move {
        link_foreign(service, caller, request, &by).await
    };
    service.write_self_confirming(caller, call, request, handle)
}
