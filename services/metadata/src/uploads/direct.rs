//! Uploads by clients that have credentials for the bucket, such as lakeFS's Hadoop file system.
//!
//! They write to the address that they get, and send back nothing but that address. So the intent waits in the key-value store.

use braid_types::{Error, RepositoryId, Time};
use braid_wire::{CreateUpload, Upload};

use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::FindIntent;
use crate::storage::address::issued_at;
use crate::uploads::Route;

/// The intent is kept like the note on a part, with a number that no part has.
const INTENT: (u32, &str) = (0, "");

impl Service {
    /// Returns an address without a URL. [`Self::find_intent`] returns its intent.
    pub fn create_direct_upload<'a>(
        &'a self,
        caller: &'a Caller,
        request: CreateUpload,
    ) -> Reply<'a, Upload> {
        let call = call!(CREATE_UPLOAD, request.repository);
        let handle = move |CreateUpload { repository, branch, target, .. }| async move {
            self.check_target(&target)?;
            let (record, token) = self.catalog.check_upload_to_layer(&repository, &branch).await?;
            let namespace = self.namespaces.open(&record.storage_namespace)?;
            let upload =
                self.new_upload(&record, (&branch, token), &namespace, target, Route::Direct, false).await?;
            let address = &upload.physical_address;
            let expires = self.note_expiry(address).expect("it was just issued");
            self.catalog.note_part(&record.id, address, expires, INTENT, upload.intent.as_bytes()).await?;
            Ok(upload)
        };
        self.read(caller, call, request, handle)
    }

    /// Returns the intent of an address, if [`Self::create_direct_upload`] has issued it for this repository.
    pub fn find_intent<'a>(&'a self, caller: &'a Caller, request: FindIntent) -> Reply<'a, Option<String>> {
        let call = call!("grpc.object.find_intent", request.repository);
        let handle = move |request: FindIntent| async move {
            self.noted_intent(&self.catalog.repository(&request.repository).await?.id, &request.address).await
        };
        self.read(caller, call, request, handle)
    }

    async fn noted_intent(&self, repository: &RepositoryId, address: &str) -> Result<Option<String>, Error> {
        let Some(expires) = self.note_expiry(address) else { return Ok(None) };
        let note = self.catalog.noted_parts(repository, address, expires, &[INTENT]).await?.remove(0);
        Ok(String::from_utf8(note.into()).ok().filter(|intent| !intent.is_empty()))
    }

    fn note_expiry(&self, address: &str) -> Option<Time> {
        Some(issued_at(address)?.plus(self.settings.intent_ttl))
    }
}
