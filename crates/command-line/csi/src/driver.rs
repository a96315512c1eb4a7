//! The driver's settings, its start and its end.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_client::{ClientConfig, Credentials};
use braid_mount::{MountLimits, MountResources, describe_local_failure};
use braid_types::{Clock, Code, Error, Random, Result};
use tokio::net::UnixListener;
use tokio_stream::wrappers::UnixListenerStream;
use tonic::transport::Server;

use crate::grpc::Plugin;
use crate::proto::csi::identity_server::IdentityServer;
use crate::proto::csi::node_server::NodeServer;
use crate::proto::registration::registration_server::RegistrationServer;
use crate::records::Records;
use crate::volumes::Volumes;

/// What the operator decides. A pod can change none of it.
pub struct DriverConfig {
    /// The name by which pods ask for this driver.
    pub name: String,
    /// The name of this machine in the cluster.
    pub node: String,
    /// The kubelet's folder.
    pub kubelet_folder: PathBuf,
    /// The audience of the service accounts' tokens.
    pub audience: String,
    /// How to reach Braid, without credentials.
    pub client: ClientConfig,
    /// Whether to read from workers that cache data.
    pub prefers_cache: bool,
    /// The zone of this machine, whose workers are preferred.
    pub zone: Option<String>,
    /// The limits of all volumes together.
    pub limits: MountLimits,
    /// Randomness for the clients.
    pub random: Arc<dyn Random>,
    /// The clients' clock.
    pub clock: Arc<dyn Clock>,
}

impl DriverConfig {
    /// Returns a client that shares nothing with any other.
    pub(crate) fn connect(&self, credentials: Credentials) -> Result<braid_client::Client> {
        let config = ClientConfig { credentials: Some(credentials), ..self.client.clone() };
        let client =
            braid_client::Client::connect(&config, Arc::clone(&self.random), Arc::clone(&self.clock))?;
        let client = client.accepting_inline();
        let client = if self.prefers_cache { client.preferring_cache() } else { client };
        match &self.zone {
            Some(zone) => client.in_zone(zone),
            None => Ok(client),
        }
    }
}

/// A driver whose socket the kubelet can find.
pub struct Driver {
    plugin: Plugin,
    listener: UnixListener,
    socket: PathBuf,
}

impl Driver {
    /// Reads the records of earlier runs, and opens the socket.
    ///
    /// # Errors
    /// `invalid_argument` if a setting is wrong, or another driver of this name runs on the machine.
    pub fn start(config: DriverConfig) -> Result<Self> {
        if config.client.credentials.is_some() {
            let message = "the driver takes no credentials, because each pod signs in with its own: remove the key, token or certificate";
            return Err(Error::new(Code::InvalidArgument, "credentials", message));
        }
        // An endpoint that no volume could use is refused now. Nothing is sent.
        config.connect(Credentials::token("unused")?)?;
        let resources = MountResources::new(&config.limits)?;
        let registry = config.kubelet_folder.join("plugins_registry");
        if !registry.is_dir() {
            let registry = registry.display().to_string();
            let message =
                format!("there is no folder '{registry}': give the kubelet's folder in --kubelet-dir");
            return Err(Error::new(Code::InvalidArgument, registry, message));
        }
        let folder = config.kubelet_folder.join("plugins").join(&config.name);
        let (socket, config) = (registry.join(name_socket(&config.name)), Arc::new(config));
        let volumes = Records::open(&folder)
            .and_then(|records| Volumes::recover(Arc::clone(&config), resources, records))
            .map_err(|error| describe_local_failure(&folder, "keep records in", &error))?;
        let listener =
            listen(&socket).map_err(|error| describe_local_failure(&socket, "listen on", &error))?;
        Ok(Self { plugin: Plugin { config, volumes: Arc::new(volumes) }, listener, socket })
    }

    /// Returns the path of the socket.
    pub fn socket(&self) -> &Path {
        &self.socket
    }

    /// Answers the kubelet until `stop`. The mounts stay in place, and the next driver mounts over them.
    #[boxed]
    pub async fn serve(self, stop: Pin<Box<dyn Future<Output = ()> + Send>>) -> Result<()> {
        let plugin = Arc::new(self.plugin);
        let served = Server::builder()
            .add_service(RegistrationServer::from_arc(Arc::clone(&plugin)))
            .add_service(IdentityServer::from_arc(Arc::clone(&plugin)))
            .add_service(NodeServer::from_arc(Arc::clone(&plugin)))
            .serve_with_incoming(UnixListenerStream::new(self.listener));
        // A call that is cut off is repeated by the kubelet, as after a crash.
        let ended = tokio::select! {
            served = served => served.map_err(io::Error::other),
            () = stop => fs::remove_file(&self.socket),
        };
        ended.map_err(|error| describe_local_failure(&self.socket, "serve", &error))
    }
}

/// To register a driver, the kubelet sends the socket's percent-encoded path as the authority. `h2` refuses a `%` in a host, but not
/// in a user, and the `@` makes all of the path before it the user.
fn name_socket(driver: &str) -> String {
    format!("{driver}@node.sock")
}

/// The caller holds the lock of the records, so a socket that exists is that of a driver that was killed.
fn listen(socket: &Path) -> io::Result<UnixListener> {
    if socket.exists() {
        fs::remove_file(socket)?;
    }
    let listener = UnixListener::bind(socket)?;
    // Whoever can call it can mount anywhere.
    fs::set_permissions(socket, Permissions::from_mode(0o600))?;
    Ok(listener)
}
