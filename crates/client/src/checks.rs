//! The runs of required checks and hooks.

use braid_wire::{CheckRun, ListCheckRuns, rpc};

use crate::{Client, Entries};

impl Client {
    /// Streams runs without their logs, the newest first.
    pub fn check_runs(&self, request: ListCheckRuns) -> Entries<CheckRun> {
        self.pages(
            |run: &CheckRun| run.id.clone(),
            move |client, token| {
                let mut request = request.clone();
                request.page_token = token.or(request.page_token);
                async move { client.call(rpc::LIST_CHECK_RUNS, request).await }
            },
        )
    }
}
