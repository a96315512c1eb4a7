//! Calls about jobs.

use braid_wire::{Job, ListJobs};

use crate::call::Entries;
use crate::client::Client;

impl Client {
    /// Streams the jobs that `request` selects, ordered by id, from its page on.
    pub fn jobs(&self, request: ListJobs) -> Entries<Job> {
        self.pages(
            |job: &Job| job.id.clone(),
            move |client, page_token| {
                let mut request = request.clone();
                request.page_token = page_token.or(request.page_token);
                async move { client.list_jobs(request).await }
            },
        )
    }
}
