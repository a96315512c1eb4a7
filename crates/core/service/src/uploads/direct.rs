//! Uploads by clients that have credentials for the bucket, such as lakeFS's Hadoop file system.
//!
//! They write to the address that they get, and send back nothing but that address. So the intent waits in the key-value store.

use braid_catalog::{check_upload_to_layer, get_repository, load_noted_parts, note_part};
use braid_types::{Error, RepositoryId, Time};
use braid_wire::{CreateUpload, Upload};

use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::FindIntent;
use crate::storage::address::parse_issue_time;
use crate::uploads::{UploadRoute, check_target, issue_upload};

/// The intent is kept like the note on a part, with a number that no part has.
const INTENT: (u32, &str) = (0, "");

/// Returns an address without a URL. [`Service::find_intent`] returns its intent.
pub(crate) async fn create_direct_upload(
    service: &Service,
    _: &Caller,
    CreateUpload { repository, branch, target, .. }: CreateUpload,
) -> Result<Upload, Error> {
    check_target(service, &target)?;
    let (record, token) = check_upload_to_layer(&service.catalog, &repository, &branch).await?;
    let namespace = service.namespaces.open(&record.storage_namespace)?;
    let upload =
        issue_upload(service, &record, (&branch, token), &namespace, target, UploadRoute::Direct, false)
            .await?;
    let address = &upload.physical_address;
    let expires = note_expiry(service, address).expect("it was just issued");
    note_part(&service.catalog, &record.id, address, expires, INTENT, upload.intent.as_bytes()).await?;
    Ok(upload)
}

/// Returns the intent of an address, if [`create_direct_upload`] has issued it for this repository.
pub(crate) async fn find_intent(
    service: &Service,
    _: &Caller,
    request: FindIntent,
) -> Result<Option<String>, Error> {
    find_noted_intent(
        service,
        &get_repository(&service.catalog, &request.repository).await?.id,
        &request.address,
    )
    .await
}

async fn find_noted_intent(
    service: &Service,
    repository: &RepositoryId,
    address: &str,
) -> Result<Option<String>, Error> {
    let Some(expires) = note_expiry(service, address) else { return Ok(None) };
    let note = load_noted_parts(&service.catalog, repository, address, expires, &[INTENT]).await?.remove(0);
    Ok(String::from_utf8(note.into()).ok().filter(|intent| !intent.is_empty()))
}

fn note_expiry(service: &Service, address: &str) -> Option<Time> {
    Some(parse_issue_time(address)?.plus(service.settings.intent_ttl))
}
