//! The in-process server and its controls.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, HttpBody};
use braid_boxed::boxed;
use braid_objects::{InternalKey, LocalStore, ObjectError, OpenError, S3Config, S3Credentials};
use braid_s3_server::protocol::{Encryption, Front};
use braid_types::{Clock, Random, SeededRandom};
use http::header::{CONNECTION, EXPECT};
use http::{HeaderValue, Request, Response};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use parking_lot::RwLock;
use s3s::service::S3ServiceBuilder;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};

use crate::authentication::Authentication;
use crate::bucket::BucketName;
use crate::control;
use crate::counters::{Counters, Counts};
use crate::faults::Faults;
use crate::keys::Keys;
use crate::middleware::{LostReply, Middleware};
use crate::operations::{BucketsOnly, Operations};
use crate::registry::Registry;
use crate::sessions::Sessions;
use crate::settings::{InvalidSettings, Settings};

/// The id of the only access key.
pub const ACCESS_KEY_ID: &str = "dev-s3";

/// The secret of the access key. It is public, as the server listens on loopback only.
pub const SECRET_ACCESS_KEY: &str = "dev-s3-secret";

/// Startup options of a server.
#[derive(Debug, Clone)]
pub struct Options {
    /// A loopback address to listen on; port 0 picks a free port.
    pub listen: SocketAddr,
    /// Folder for the data; without one, it is kept in memory.
    pub data: Option<PathBuf>,
    /// Buckets to create if they do not exist.
    pub buckets: Vec<BucketName>,
    /// Settings that can be changed at run time.
    pub settings: Settings,
    /// Seed that determines which requests are slow or fail.
    pub seed: u64,
}

impl Default for Options {
    fn default() -> Self {
        let (listen, settings) = (SocketAddr::from(([127, 0, 0, 1], 0)), Settings::default());
        Self { listen, data: None, buckets: Vec::new(), settings, seed: 0 }
    }
}

/// Error from starting a server.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The address is not a loopback address. That is required because the access key is public.
    #[error("{0} is not a loopback address: this server is for local use only")]
    NotLoopback(SocketAddr),
    /// The address cannot be bound.
    #[error("cannot listen on {0}")]
    Listen(SocketAddr, #[source] std::io::Error),
    /// The data cannot be opened.
    #[error("cannot open the data")]
    Open(#[from] OpenError),
    /// The buckets cannot be read or created.
    #[error("cannot open the buckets")]
    Buckets(#[from] ObjectError),
    /// The settings are invalid.
    #[error(transparent)]
    Settings(#[from] InvalidSettings),
}

/// A running server. It stops when dropped.
#[derive(Debug)]
pub struct DevS3 {
    address: SocketAddr,
    middleware: Arc<Middleware>,
    task: JoinHandle<()>,
}

impl DevS3 {
    /// Starts a server. `clock` must agree with the clients' clocks, because signatures contain the time.
    ///
    /// # Errors
    /// [`StartError`].
    #[boxed]
    pub async fn start(
        options: Options,
        clock: Arc<dyn Clock>,
        random: Arc<dyn Random>,
    ) -> Result<Self, StartError> {
        options.settings.check()?;
        if !options.listen.ip().is_loopback() {
            return Err(StartError::NotLoopback(options.listen));
        }
        let listener = TcpListener::bind(options.listen).await;
        let listener = listener.map_err(|error| StartError::Listen(options.listen, error))?;
        let address = listener.local_addr().map_err(|error| StartError::Listen(options.listen, error))?;
        let middleware = Arc::new(middleware(options, clock, random).await?);
        let task = tokio::spawn(serve(listener, Arc::clone(&middleware)));
        Ok(Self { address, middleware, task })
    }

    /// Returns the listening address.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the endpoint URL for clients.
    #[must_use]
    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Returns the configuration with which Braid connects, using the access key.
    #[must_use]
    pub fn config(&self) -> S3Config {
        let credentials = S3Credentials {
            access_key_id: ACCESS_KEY_ID.to_owned(),
            secret_access_key: SECRET_ACCESS_KEY.to_owned(),
            session_token: None,
        };
        S3Config { endpoint_url: Some(self.url()), ..S3Config::aws("us-east-1", credentials) }
    }

    /// Returns the counts so far.
    #[must_use]
    pub fn counts(&self) -> Counts {
        self.middleware.counters.counts()
    }

    /// Resets the counts to 0.
    pub fn reset_counts(&self) {
        self.middleware.counters.reset();
    }

    /// Returns the current settings.
    #[must_use]
    pub fn settings(&self) -> Settings {
        self.middleware.settings.read().clone()
    }

    /// Replaces the settings for subsequent requests.
    ///
    /// # Errors
    /// [`InvalidSettings`]; the settings are then unchanged.
    pub fn set(&self, settings: Settings) -> Result<(), InvalidSettings> {
        settings.check()?;
        *self.middleware.settings.write() = settings;
        Ok(())
    }

    /// Removes all objects and uploads of a bucket.
    ///
    /// # Errors
    /// Any error from the store.
    #[boxed]
    pub async fn empty(&self, bucket: &BucketName) -> Result<(), ObjectError> {
        self.middleware.buckets.empty(bucket.as_str()).await
    }

    /// Stops the server and cancels requests in flight.
    #[boxed]
    pub async fn stop(mut self) {
        self.task.abort();
        // The task was told to stop.
        let _ = (&mut self.task).await;
    }
}

impl Drop for DevS3 {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn middleware(
    options: Options,
    clock: Arc<dyn Clock>,
    random: Arc<dyn Random>,
) -> Result<Middleware, StartError> {
    let key = InternalKey { access_key_id: ACCESS_KEY_ID.to_owned(), secret: SECRET_ACCESS_KEY.to_owned() };
    let store = match &options.data {
        Some(folder) => LocalStore::open_with_files_only(folder, Arc::clone(&clock))?,
        None => LocalStore::in_memory(Arc::clone(&clock))?,
    };
    let buckets = Arc::new(Registry::open(Arc::clone(&store), &key, Arc::clone(&random)).await?);
    // Versions do not outlive the process.
    buckets.empty(crate::operations::CONTENTS).await?;
    for bucket in &options.buckets {
        buckets.create(bucket).await?;
    }
    let settings = Arc::new(RwLock::new(options.settings));
    let operations = Operations::new(store, Arc::clone(&buckets), Arc::clone(&settings), &random);
    let keys = Keys { lasting: key, clock: Arc::clone(&clock) };
    let mut service = S3ServiceBuilder::new(operations);
    service.set_auth(keys.clone());
    service.set_access(BucketsOnly(Arc::clone(&buckets)));
    Ok(Middleware {
        front: Front::new(service, keys.clone(), Encryption::Always, Arc::clone(&random))
            .with_tags()
            .with_versions(),
        authentication: Authentication { keys, sessions: Sessions::new(clock, random) },
        settings,
        counters: Counters::default(),
        buckets,
        faults: Faults::new(options.seed),
        latency_random: SeededRandom::new(options.seed),
    })
}

async fn serve(listener: TcpListener, middleware: Arc<Middleware>) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) => drop(connections.spawn(talk(stream, Arc::clone(&middleware)))),
                Err(error) => {
                    tracing::warn!(%error, "connection not accepted");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            },
            Some(_) = connections.join_next() => {}
        }
    }
}

async fn talk(stream: TcpStream, middleware: Arc<Middleware>) {
    // The connection still works without this option.
    let _ = stream.set_nodelay(true);
    let service =
        service_fn(move |request: Request<Incoming>| answer(Arc::clone(&middleware), request.map(Body::new)));
    if let Err(error) = http1::Builder::new().serve_connection(TokioIo::new(stream), service).await {
        tracing::debug!(%error, "connection ended");
    }
}

async fn answer(
    middleware: Arc<Middleware>,
    mut request: Request<Body>,
) -> Result<Response<Body>, LostReply> {
    // The HTTP library sends no `100 Continue` for an empty body, after which botocore misreads the connection's next response.
    let misses_continue =
        request.headers().contains_key(EXPECT) && request.body().size_hint().exact() == Some(0);
    let mut response = match control::answer(&middleware, &mut request).await {
        Some(response) => response,
        None => middleware.answer(request).await?,
    };
    if misses_continue {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
    Ok(response)
}
