//! Calls about repositories.

use braid_types::{Error, RepositoryName};
use braid_wire::{
    DeleteRepositoryData, DumpEvent, DumpRefs, Fsck, FsckReport, GetRepository, ListRepositories,
    MeasureRepositoryData, Repository, RepositoryDataProgress, RestoreEvent, RestoreRefs, rpc,
};
use futures::{StreamExt, stream};

use crate::call::Entries;
use crate::client::Client;
use crate::restart::{DumpCall, FsckCall, restarting};

impl Client {
    /// Returns a repository.
    ///
    /// # Errors
    /// `repository_not_found`, like all calls that name a repository.
    pub async fn get_repository(&self, repository: &RepositoryName) -> Result<Repository, Error> {
        let request = GetRepository { repository: repository.clone() };
        self.call(rpc::GET_REPOSITORY, request).await
    }

    /// Streams all repositories whose names begin with `prefix`, ordered by name.
    pub fn repositories(&self, prefix: &str) -> Entries<Repository> {
        let prefix = prefix.to_owned();
        self.pages(
            |repository: &Repository| repository.id,
            move |client, page_token| {
                let request =
                    ListRepositories { prefix: prefix.clone(), page_size: None, page_token, after: None };
                async move { client.list_repositories(request).await }
            },
        )
    }

    /// Counts a repository's objects in its storage namespace. Streams progress; the last item has the
    /// totals.
    pub fn measure_repository_data(&self, repository: &RepositoryName) -> Entries<RepositoryDataProgress> {
        let request = MeasureRepositoryData { repository: repository.clone() };
        self.stream(rpc::MEASURE_REPOSITORY_DATA, request)
    }

    /// Permanently deletes a repository's objects in its storage namespace. Streams progress; the last item
    /// has the totals. Call [`delete_repository`](Self::delete_repository) with `only_if_data_deleted` afterwards;
    /// until then the repository exists but is unusable. If the stream is dropped or fails, another call resumes the
    /// deletion.
    ///
    /// # Errors
    /// `precondition_failed` if another repository uses any of the data, and `read_only` for a read-only repository without `force`.
    /// Nothing is deleted then.
    pub fn delete_repository_data(&self, request: DeleteRepositoryData) -> Entries<RepositoryDataProgress> {
        self.stream(rpc::DELETE_REPOSITORY_DATA, request)
    }

    /// Checks the stored data of a repository. Streams faults and progress; the last item has the totals.
    ///
    /// If its node is lost, the check and its progress start again at another. No fault is reported twice.
    pub fn fsck(&self, request: Fsck) -> Entries<FsckReport> {
        restarting(self, FsckCall::new(request.into()))
    }

    /// Dumps a repository's references next to its trees, in lakeFS's format. Streams progress; the last item
    /// is the result. If its node is lost, the dump and its progress start again at another.
    pub fn dump_refs(&self, request: DumpRefs) -> Entries<DumpEvent> {
        restarting(self, DumpCall::new(request.into()))
    }

    /// Restores references from a dump. Streams progress; the last item is the result. Dropping the stream
    /// earlier aborts the restore, unless it has just completed.
    ///
    /// # Errors
    /// `repository_not_empty`, `dump_not_found`, `invalid_dump`, and `corrupt` for a damaged one.
    pub fn restore_refs(&self, request: RestoreRefs) -> Entries<RestoreEvent> {
        let events = self.stream(rpc::RESTORE_REFS, request);
        Box::pin(stream::unfold(events.fuse(), async |mut events| {
            let event = events.next().await?;
            // Warnings follow the result, at which callers stop reading.
            if matches!(event, Ok(RestoreEvent::Done(_))) {
                events.next().await;
            }
            Some((event, events))
        }))
    }
}
