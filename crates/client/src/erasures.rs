//! Calls about erasures.

use braid_types::RepositoryName;
use braid_wire::{ApproveErasure, Erasure, ErasureReport, ListErasures, StartErasure, proto, rpc};

use crate::call::Entries;
use crate::client::Client;
use crate::restart::{Restartable, restarting};

impl Client {
    /// Starts the erasure that [`plan_erasure`](Self::plan_erasure) has shown. Streams progress, and last the erasure, which goes
    /// on as a job. If the node is lost, the request is repeated and still starts one erasure.
    ///
    /// # Errors
    /// Those of the plan; the reason `plan_changed` if it now has another digest.
    pub fn start_erasure(&self, request: StartErasure) -> Entries<ErasureReport> {
        let message = self.named(proto::StartErasureRequest::from(request));
        let send = move |client: &Client| client.stream_message(rpc::START_ERASURE, &message);
        restarting(self, ErasureCall { send, is_done: false })
    }

    /// Approves and starts an erasure that another user has requested. Streams progress, and last the erasure. The same user can
    /// repeat it.
    pub fn approve_erasure(&self, request: ApproveErasure) -> Entries<ErasureReport> {
        let message = self.named(proto::ApproveErasureRequest::from(request));
        let send = move |client: &Client| client.stream_message(rpc::APPROVE_ERASURE, &message);
        restarting(self, ErasureCall { send, is_done: false })
    }

    /// Streams the erasures that were started in a repository, newest first.
    pub fn erasures(&self, repository: &RepositoryName) -> Entries<Erasure> {
        let request = ListErasures::new(repository.clone());
        self.pages(
            |erasure: &Erasure| erasure.id,
            move |client, page_token| {
                let mut request = request.clone();
                request.page_token = page_token;
                async move { client.list_erasures(request).await }
            },
        )
    }
}

/// A start or an approval. All its runs have one request id.
struct ErasureCall<F> {
    send: F,
    is_done: bool,
}

impl<F: Fn(&Client) -> Entries<ErasureReport> + Send + 'static> Restartable for ErasureCall<F> {
    type Item = ErasureReport;

    fn open(&mut self, client: &Client) -> Entries<ErasureReport> {
        (self.send)(client)
    }

    fn accept(&mut self, report: &ErasureReport) -> bool {
        self.is_done = report.erasure.is_some();
        true
    }

    fn is_complete(&self) -> bool {
        self.is_done
    }
}
