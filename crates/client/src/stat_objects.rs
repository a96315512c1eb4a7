//! Size and checksum of many objects at once.

use braid_types::{Error, ObjectPath, RefExpression, RepositoryName};
use braid_wire::{ObjectSummary, StatObjects, rpc};

use crate::call::as_many;
use crate::client::Client;

impl Client {
    /// Returns size and checksum of up to 1,000 objects, in the order of `paths`; `None` where there is no object.
    pub async fn stat_objects(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        paths: Vec<ObjectPath>,
    ) -> Result<Vec<Option<ObjectSummary>>, Error> {
        let asked = paths.len();
        let request = StatObjects { repository: repository.clone(), reference: reference.clone(), paths };
        let found: Vec<ObjectSummary> = as_many(asked, self.call(rpc::STAT_OBJECTS, request).await?)?;
        Ok(found.into_iter().map(|object| Some(object).filter(|object| object.generation != 0)).collect())
    }
}
