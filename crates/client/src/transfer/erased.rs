//! Downloads of erased data.

use braid_types::erasure::Tombstone;
use braid_types::{Code, Error, Reason, RefExpression, RepositoryName};
use braid_wire::{Object, Retries};

use super::store::{Next, Refusal};
use crate::client::Client;

/// Refuses an object that a listing has shown as erased.
pub(super) fn refuse_erased(object: &Object) -> Result<(), Error> {
    Tombstone::of_address(&object.entry.address)
        .map_or(Ok(()), |tombstone| Err(tombstone.error(object.path.as_str())))
}

impl Client {
    /// Like [`Refusal::recover`]. The object store cannot tell erased data from lost data, so the server is asked about missing data.
    pub(super) async fn recover_download(
        &self,
        (repository, reference): (&RepositoryName, &RefExpression),
        object: &Object,
        refusal: Refusal,
        retries: &mut Retries,
    ) -> Result<Next, Error> {
        match refusal.recover(retries).await {
            Err(missing) if missing.code() == Code::DataNotFound => {
                let asked =
                    self.accepting_inline().get_download_url(repository, reference, &object.path).await;
                Err(asked.err().filter(|error| error.reason() == Some(Reason::Erased)).unwrap_or(missing))
            }
            next => next,
        }
    }
}
