//! Size and checksum of many objects at once.

use braid_types::{Code, Error, ObjectPath, RefExpression, RepositoryName};
use braid_wire::{ObjectSummary, ObjectSummaryDetails, StatObjects, rpc};
use futures::{StreamExt, TryStreamExt, stream};

use crate::call::as_many;
use crate::client::Client;

/// Number of concurrent calls to a server that takes only one path per call.
const PARALLEL: usize = 32;

impl Client {
    /// Returns size and checksum of up to 1,000 objects, in the order of `paths`; `None` where there is no object.
    pub async fn stat_objects(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        paths: Vec<ObjectPath>,
    ) -> Result<Vec<Option<ObjectSummary>>, Error> {
        let found = self.stat_objects_with_details(repository, reference, paths).await?;
        Ok(found.into_iter().map(|object| Some(object?.summary)).collect())
    }

    /// Like [`stat_objects`](Self::stat_objects), and tells which objects were erased.
    pub async fn stat_objects_with_details(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        paths: Vec<ObjectPath>,
    ) -> Result<Vec<Option<ObjectSummaryDetails>>, Error> {
        let (repository, reference) = (repository.clone(), reference.clone());
        let request = StatObjects { repository, reference, paths };
        let found: Vec<ObjectSummaryDetails> = match self.call(rpc::STAT_OBJECTS, request.clone()).await {
            Ok(found) => found,
            Err(error) if error.code() == Code::Unimplemented => {
                return self.without_lookup_batching().stat_each(&request).await;
            }
            Err(error) => return Err(error),
        };
        let found = as_many(request.paths.len(), found)?.into_iter();
        Ok(found.map(|object| Some(object).filter(|object| object.summary.generation != 0)).collect())
    }

    /// Fallback for servers that predate this call: one call per path.
    async fn stat_each(&self, request: &StatObjects) -> Result<Vec<Option<ObjectSummaryDetails>>, Error> {
        let mut lookups = Vec::with_capacity(request.paths.len());
        for path in &request.paths {
            lookups.push(async move {
                match self.stat_object(&request.repository, &request.reference, path).await {
                    Ok(object) => Ok(Some(object.into())),
                    Err(error) if error.code() == Code::ObjectNotFound => Ok(None),
                    Err(error) => Err(error),
                }
            });
        }
        stream::iter(lookups).buffered(PARALLEL).try_collect().await
    }
}
