//! The nodes' client for workers.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_cache::{TreeFile, Worker, Workers};
use braid_objects::ByteRange;
use braid_tls::peers::{InstallationKey, InvalidAddress, PeerChannel};
use braid_tree::Value;
use braid_types::{Code, Error};
use braid_wire::WorkerFigures;
use braid_wire::proto::worker_service_client::WorkerServiceClient;
use braid_wire::proto::{
    ComputePartRequest, DescribeWorkerRequest, DescribeWorkerResponse, FindRecordRequest, GetFiguresRequest,
    KeepFileRequest, MAX_MESSAGE_BYTES, ReadFileRequest,
};
use bytes::{Bytes, BytesMut};
use tokio::time::timeout;
use tonic::Status;

use crate::convert::{file_to_wire, part_to_wire};

/// Silence after which a computing worker is considered lost. It sends a heartbeat twice a second.
const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(2);

/// Connects to workers with the installation's key.
#[derive(Debug, Clone)]
pub struct WorkerConnector(InstallationKey);

impl WorkerConnector {
    /// Creates a connector with a key derived from the installation's master key.
    pub fn new(key: impl Into<InstallationKey>) -> Self {
        Self(key.into())
    }

    /// Returns the worker at `host:port`. Connects lazily.
    ///
    /// # Errors
    /// If the address is invalid.
    pub fn worker(&self, address: &str) -> Result<Arc<dyn Worker>, InvalidAddress> {
        Ok(Arc::new(RemoteWorker::new(address, &self.0)?))
    }

    /// Returns the statistics of the worker at `host:port`.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] if the address is invalid, [`Code::Unavailable`] if the worker does not
    /// respond in time.
    #[boxed]
    pub async fn figures(&self, address: &str) -> Result<WorkerFigures, Error> {
        let invalid = |error: InvalidAddress| Error::new(Code::InvalidArgument, address, error.to_string());
        let worker = RemoteWorker::new(address, &self.0).map_err(invalid)?;
        worker.heard(worker.client.clone().get_figures(GetFiguresRequest {})).await?.into_inner().try_into()
    }

    /// Asks a worker for its version, which is empty for release 0.6. Returns `None` if it does not respond in time.
    #[boxed]
    pub async fn describe(&self, address: &str) -> Option<DescribeWorkerResponse> {
        let mut client = RemoteWorker::new(address, &self.0).ok()?.client;
        match timeout(HEARTBEAT_TIMEOUT, client.describe_worker(DescribeWorkerRequest {})).await.ok()? {
            Ok(response) => Some(response.into_inner()),
            Err(status) => {
                (status.code() == tonic::Code::Unimplemented).then(DescribeWorkerResponse::default)
            }
        }
    }
}

/// Returns the workers at these addresses, each `host:port`. Connects lazily. `key` is derived from the
/// installation's master key.
///
/// # Errors
/// If an address is invalid.
pub fn connect(addresses: &[String], key: impl Into<InstallationKey>) -> Result<Workers, InvalidAddress> {
    let connector = WorkerConnector::new(key);
    let workers = addresses.iter().map(|address| Ok((address.clone(), connector.worker(address)?)));
    Ok(Workers::new(workers.collect::<Result<Vec<_>, _>>()?))
}

struct RemoteWorker {
    address: String,
    client: WorkerServiceClient<PeerChannel>,
}

impl RemoteWorker {
    fn new(address: &str, key: &InstallationKey) -> Result<Self, InvalidAddress> {
        let client = WorkerServiceClient::new(key.channel("worker", address)?)
            .max_decoding_message_size(MAX_MESSAGE_BYTES)
            .max_encoding_message_size(MAX_MESSAGE_BYTES);
        Ok(Self { address: address.to_owned(), client })
    }

    fn error(&self, status: &Status) -> Error {
        if status.code() == tonic::Code::Unauthenticated {
            tracing::warn!(worker = self.address, reason = status.message(), "a worker refuses this node");
        }
        let message = format!("worker '{}' failed: {}", self.address, status.message());
        Error::new(Code::Unavailable, self.address.as_str(), message)
    }
}

impl RemoteWorker {
    async fn read_file(&self, request: ReadFileRequest) -> Result<Option<Bytes>, Error> {
        match self.client.clone().read_file(request).await {
            Ok(answer) => Ok(Some(answer.into_inner().content)),
            Err(status) => match status.code() {
                tonic::Code::NotFound | tonic::Code::OutOfRange | tonic::Code::DataLoss => Ok(None),
                _ => Err(self.error(&status)),
            },
        }
    }

    /// Waits for a worker's next message, with a timeout.
    async fn heard<T>(&self, next: impl Future<Output = Result<T, Status>>) -> Result<T, Error> {
        let next = timeout(HEARTBEAT_TIMEOUT, next).await;
        next.unwrap_or_else(|_| Err(Status::deadline_exceeded("it is silent")))
            .map_err(|status| self.error(&status))
    }
}

impl std::fmt::Debug for RemoteWorker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("RemoteWorker").field(&self.address).finish()
    }
}

#[boxed]
impl Worker for RemoteWorker {
    async fn read(&self, file: &TreeFile, part: Option<ByteRange>) -> Result<Option<Bytes>, Error> {
        let part = part.map(part_to_wire);
        self.read_file(ReadFileRequest { file: Some(file_to_wire(file)), part, keep_all: false }).await
    }

    async fn fetch(&self, file: &TreeFile) -> Result<bool, Error> {
        // Read only one byte: the goal is for the worker to cache the whole file.
        let part = Some(part_to_wire(ByteRange::Last(1)));
        let request = ReadFileRequest { file: Some(file_to_wire(file)), part, keep_all: true };
        self.read_file(request).await.map(|content| content.is_some())
    }

    async fn find(&self, tree: &TreeFile, key: &[u8]) -> Result<Option<Value>, Error> {
        let request = FindRecordRequest { tree: Some(file_to_wire(tree)), path: key.to_vec() };
        let answer = self.client.clone().find_record(request).await.map_err(|status| self.error(&status))?;
        let value = answer.into_inner().value.map(Value::from_bytes).transpose();
        value.map_err(|reason| self.error(&Status::data_loss(reason.to_string())))
    }

    async fn keep(&self, file: &TreeFile, content: Bytes) -> Result<(), Error> {
        let request = KeepFileRequest { file: Some(file_to_wire(file)), content };
        let kept = self.client.clone().keep_file(request).await;
        kept.map(|_| ()).map_err(|status| self.error(&status))
    }

    async fn compute(&self, task: Bytes) -> Result<Bytes, Error> {
        let request = ComputePartRequest { task };
        let mut client = self.client.clone();
        let mut answer = self.heard(client.compute_part(request)).await?.into_inner();
        let mut part = BytesMut::new();
        while let Some(piece) = self.heard(answer.message()).await? {
            part.extend_from_slice(&piece.part);
        }
        Ok(part.freeze())
    }
}
