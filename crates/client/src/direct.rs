//! Calls to in-process services, without encoding or a connection.

mod checksums;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use braid_types::Error;
use braid_wire::proto::commit_service_server::CommitService;
use braid_wire::proto::object_service_server::ObjectService;
use braid_wire::proto::ref_service_server::RefService;
use braid_wire::rpc::{DirectChecksums, Unary};
use braid_wire::{Call, DirectLists, proto};
use futures::future::BoxFuture;
use prost::Message;
use tonic::{Request, Response, Status};

use crate::call::within;
use crate::client::Client;

type Reply<'a, A> = BoxFuture<'a, Result<Response<A>, Status>>;

macro_rules! direct_calls {
    ($name:ident of $service:ident { $($method:ident: $request:ident -> $response:ident,)* }) => {
        /// The most frequent calls of a service.
        pub(crate) trait $name: Send + Sync {$(
            fn $method(&self, request: Request<proto::$request>) -> Reply<'_, proto::$response>;
        )*}

        impl<T: $service> $name for T {$(
            fn $method(&self, request: Request<proto::$request>) -> Reply<'_, proto::$response> {
                $service::$method(self, request)
            }
        )*}
    };
}

direct_calls!(ObjectCalls of ObjectService {
    stat_object: StatObjectRequest -> Object,
    list_objects: ListObjectsRequest -> ListObjectsResponse,
    get_download_url: GetDownloadUrlRequest -> Download,
    create_upload: CreateUploadRequest -> Upload,
    link_upload: LinkUploadRequest -> Object,
});

direct_calls!(CommitCalls of CommitService {
    list_diff: ListDiffRequest -> ListDiffResponse,
    merge: MergeRequest -> Commit,
});

direct_calls!(RefCalls of RefService {
    create_branch: CreateBranchRequest -> Branch,
});

/// The services in this process that a client calls directly.
#[derive(Clone, Default)]
pub(crate) struct Direct {
    pub(crate) objects: Option<Arc<dyn ObjectCalls>>,
    pub(crate) commits: Option<Arc<dyn CommitCalls>>,
    pub(crate) refs: Option<Arc<dyn RefCalls>>,
    pub(crate) lists: Option<Arc<dyn DirectLists>>,
    pub(crate) checksums: Option<Arc<dyn DirectChecksums>>,
}

impl fmt::Debug for Direct {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Direct").finish_non_exhaustive()
    }
}

impl Client {
    /// Returns a client that sends its most frequent calls directly to `services`. They must be those that
    /// [`Client::over`] was given, or equivalent ones.
    #[must_use]
    pub fn calling_directly(
        mut self,
        services: Arc<impl ObjectService + CommitService + RefService + DirectLists>,
    ) -> Self {
        let direct = Arc::make_mut(&mut self.direct);
        direct.refs = Some(services.clone());
        direct.lists = Some(services.clone());
        self.reading_from(Arc::clone(&services)).merging_by(services)
    }

    /// As [`calling_directly`](Self::calling_directly), for calls about objects only.
    #[must_use]
    pub fn reading_from(mut self, objects: Arc<impl ObjectService>) -> Self {
        Arc::make_mut(&mut self.direct).objects = Some(objects);
        self
    }

    /// As [`calling_directly`](Self::calling_directly), for merges and pages of diffs only.
    #[must_use]
    pub fn merging_by(mut self, commits: Arc<impl CommitService>) -> Self {
        Arc::make_mut(&mut self.direct).commits = Some(commits);
        self
    }

    /// Sends a read-only call of the object service: by `direct` if the service is in this process.
    pub(crate) async fn read_object<M: Message + Clone, A: Message + Default>(
        &self,
        message: M,
        method: Unary<M, A>,
        direct: for<'a> fn(&'a (dyn ObjectCalls + 'static), Request<M>) -> Reply<'a, A>,
    ) -> Result<A, Error> {
        match self.direct.objects.as_deref() {
            Some(objects) => {
                self.call_direct(message, Call::Read, self.timeouts().call, |request| {
                    direct(objects, request)
                })
                .await
            }
            None => self.read(message, method).await,
        }
    }

    /// Calls an in-process service, with retries. The timeout is that of each attempt; the request does not carry it,
    /// because dropping the reply ends the call.
    pub(crate) async fn call_direct<'a, M: Clone, A>(
        &self,
        message: M,
        kind: Call,
        timeout: Duration,
        call: impl Fn(Request<M>) -> Reply<'a, A>,
    ) -> Result<A, Error> {
        let attempt = || within(timeout, kind, call(self.request(message.clone())));
        Ok(self.received(self.retries().run(attempt).await?))
    }
}
