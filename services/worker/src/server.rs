//! The worker's server: serves files from its read-through cache.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_cache::{FileCache, FileCacheFigures};
use braid_meters::GrpcCalls;
use braid_objects::Stores;
use braid_tls::peers::InstallationKey;
use braid_tree::FileId;
use braid_wire::proto::data_cache_service_server::DataCacheServiceServer;
use braid_wire::proto::worker_service_server::{WorkerService, WorkerServiceServer};
use braid_wire::proto::{
    self, ComputePartRequest, DescribeWorkerRequest, DescribeWorkerResponse, FindRecordRequest,
    FindRecordResponse, GetFiguresRequest, KeepFileRequest, KeepFileResponse, MAX_MESSAGE_BYTES,
    ReadFileRequest, ReadFileResponse,
};
use futures::future::{BoxFuture, OptionFuture};
use tokio::net::TcpListener;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;
use tonic::codec::CompressionEncoding::Gzip;
use tonic::{Request, Response, Status, transport};

use crate::computing::{self, ComputedPart, Computer};
use crate::convert::{figures_to_wire, file_from_wire, part_from_wire};
use crate::data::{DataServer, DataService};
use crate::files::{Files, Trees};

/// Time that a node waits for a read from the object store, which it could also do itself.
const TIMEOUT: Duration = Duration::from_millis(300);

/// An error that ended serving.
#[derive(Debug, thiserror::Error)]
#[error("the gRPC server failed: {0}")]
pub struct ServeError(#[from] transport::Error);

/// A worker. Clones share the same state.
#[derive(Clone)]
pub struct WorkerServer(Arc<Core>);

struct Core {
    started: Instant,
    patience: Duration,
    files: Arc<Files>,
    trees: Trees,
    key: InstallationKey,
    computer: Option<Arc<dyn Computer>>,
}

impl WorkerServer {
    /// Creates a worker that reads cache misses from `stores` and computes parts of trees with `computer`.
    /// `key` is derived from the installation's master key.
    pub fn new(
        stores: Arc<dyn Stores>,
        cache: FileCache,
        key: impl Into<InstallationKey>,
        computer: Option<Arc<dyn Computer>>,
    ) -> Self {
        Self::waiting(stores, cache, key, computer, TIMEOUT)
    }

    /// Like `new`, with a custom time for which nodes wait.
    pub(crate) fn waiting(
        stores: Arc<dyn Stores>,
        cache: FileCache,
        key: impl Into<InstallationKey>,
        computer: Option<Arc<dyn Computer>>,
        patience: Duration,
    ) -> Self {
        let files = Arc::new(Files::new(stores, cache));
        let (trees, key) = (Trees::new(&files), key.into());
        Self(Arc::new(Core { started: Instant::now(), patience, files, trees, key, computer }))
    }

    /// Returns the cache's size and request statistics.
    #[boxed]
    pub async fn figures(&self) -> FileCacheFigures {
        self.0.files.figures().await
    }

    /// Serves until `shutdown` completes and calls in flight have ended, then flushes the cache to disk.
    ///
    /// # Errors
    /// If the server fails.
    pub async fn serve(
        self,
        listener: TcpListener,
        shutdown: impl Future<Output = ()> + Send,
    ) -> Result<(), ServeError> {
        self.serve_with_data(listener, None, shutdown).await
    }

    /// Like [`serve`](Self::serve), with a cache of objects' data if one is given.
    ///
    /// # Errors
    /// If the server fails.
    pub async fn serve_with_data(
        self,
        listener: TcpListener,
        data: Option<DataServer>,
        shutdown: impl Future<Output = ()> + Send,
    ) -> Result<(), ServeError> {
        self.serve_until(listener, data, Box::pin(shutdown)).await
    }

    #[boxed]
    async fn serve_until(
        self,
        listener: TcpListener,
        data: Option<DataServer>,
        shutdown: BoxFuture<'_, ()>,
    ) -> Result<(), ServeError> {
        let core = Arc::clone(&self.0);
        let service = WorkerServiceServer::new(self)
            .accept_compressed(Gzip)
            .max_decoding_message_size(MAX_MESSAGE_BYTES)
            .max_encoding_message_size(MAX_MESSAGE_BYTES);
        let stop = CancellationToken::new();
        let data_service = DataService::new(data.as_ref(), core.key.clone(), stop.clone());
        let data_service = DataCacheServiceServer::new(data_service).accept_compressed(Gzip);
        let incoming = core.key.incoming(listener);
        let mut server = core.key.server().layer(GrpcCalls::new("worker", braid_wire::methods()));
        let server = server.add_service(service).add_service(data_service);
        let on_any_end = stop.clone().drop_guard();
        let stopping = async {
            shutdown.await;
            drop(on_any_end);
        };
        let data = OptionFuture::from(data.map(|data| Box::pin(data.serve(stop.clone()))));
        let (served, _) =
            tokio::join!(Box::pin(server.serve_with_incoming_shutdown(incoming, stopping)), data);
        core.files.close().await;
        Ok(served?)
    }
}

#[tonic::async_trait]
impl WorkerService for WorkerServer {
    type ComputePartStream = ComputedPart;

    async fn read_file(
        &self,
        request: Request<ReadFileRequest>,
    ) -> Result<Response<ReadFileResponse>, Status> {
        let ReadFileRequest { file, part, keep_all } = request.into_inner();
        let (file, part) = (file_from_wire(file)?, part.map(part_from_wire));
        let read = async {
            if keep_all {
                self.0.files.fetch(&file).await?;
            }
            self.0.files.read(&file, part).await
        };
        let read = timeout(self.0.patience, read).await;
        // The read continues, for later requests.
        let content = read.map_err(|_| Status::not_found(format!("{} is still being read", file.id)))??;
        Ok(Response::new(ReadFileResponse { content }))
    }

    async fn find_record(
        &self,
        request: Request<FindRecordRequest>,
    ) -> Result<Response<FindRecordResponse>, Status> {
        let FindRecordRequest { tree, path } = request.into_inner();
        let tree = file_from_wire(tree)?;
        let FileId::Metarange(id) = tree.id else {
            return Err(Status::invalid_argument("a tree needs a valid metarange id"));
        };
        let found = timeout(self.0.patience, self.0.trees.find(&tree.namespace, id, &path)).await;
        let value = found.map_err(|_| Status::not_found(format!("{} is still being read", tree.id)))??;
        Ok(Response::new(FindRecordResponse { value: value.map(|value| value.as_bytes().clone()) }))
    }

    async fn keep_file(
        &self,
        request: Request<KeepFileRequest>,
    ) -> Result<Response<KeepFileResponse>, Status> {
        let KeepFileRequest { file, content } = request.into_inner();
        self.0.files.keep(file_from_wire(file)?.id, content).await?;
        Ok(Response::new(KeepFileResponse {}))
    }

    async fn compute_part(
        &self,
        request: Request<ComputePartRequest>,
    ) -> Result<Response<ComputedPart>, Status> {
        let computer = self.0.computer.clone().ok_or_else(|| {
            Status::unimplemented("this worker has no key-value store to compute from: give it --kv")
        })?;
        Ok(Response::new(computing::answer(computer, request.into_inner().task)))
    }

    async fn describe_worker(
        &self,
        _: Request<DescribeWorkerRequest>,
    ) -> Result<Response<DescribeWorkerResponse>, Status> {
        let uptime_millis = self.0.started.elapsed().as_millis() as u64;
        Ok(Response::new(DescribeWorkerResponse {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            uptime_millis,
        }))
    }

    async fn get_figures(
        &self,
        _: Request<GetFiguresRequest>,
    ) -> Result<Response<proto::WorkerFigures>, Status> {
        let figures = self.0.files.figures().await;
        Ok(Response::new(figures_to_wire(&figures, self.0.computer.is_some())))
    }
}
