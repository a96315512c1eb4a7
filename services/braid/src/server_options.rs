//! The options that `up`, `metadata` and `gateway` share.

use clap::Args;

use crate::access_options::AccessOptions;
use crate::config::ServerConfig;
use crate::forwarding::ForwardingConfig;
use crate::memory_options::MemoryOptions;
use crate::operation_options::OperationOptions;
use crate::options::Listen;
use crate::tls_options::HttpOptions;
use crate::values::switch;

/// The options of every process that serves users' requests.
#[derive(Debug, Args)]
pub(crate) struct ServerOptions {
    /// Begin a new installation in an empty key-value store even if --storage holds another; needed only for the first start
    #[arg(long, env = "BRAID_NEW_INSTALLATION", value_parser = switch)]
    new_installation: bool,

    /// Give clients no presigned URLs of the bucket: all data passes through the gateway, which they reach at --public-url
    #[arg(long, env = "BRAID_NO_PRESIGN", value_parser = switch)]
    no_presign: bool,

    #[command(flatten)]
    web: HttpOptions,

    #[command(flatten)]
    access: AccessOptions,

    #[command(flatten)]
    operation: OperationOptions,

    #[command(flatten)]
    forwarding: ForwardingConfig,

    #[command(flatten)]
    pub(crate) memory: MemoryOptions,
}

impl ServerOptions {
    /// Adds these options to a configuration.
    pub(crate) fn config(&self, base: ServerConfig) -> anyhow::Result<ServerConfig> {
        let web = self.web.given(&self.access.clients())?;
        let access = self.access.given(web.tls.is_some() || base.tls.is_some())?;
        Ok(ServerConfig {
            new_installation: self.new_installation,
            presigns: !self.no_presign,
            web,
            access,
            operation: self.operation.given(),
            forwarding: self.forwarding.clone(),
            ..base
        })
    }

    /// Like [`config`](Self::config), for a process that also has a gRPC port.
    pub(crate) fn config_with_grpc(
        &self,
        listen: &Listen,
        base: ServerConfig,
    ) -> anyhow::Result<ServerConfig> {
        let tls = listen.tls(&self.access.clients())?;
        if self.no_presign && base.public_url.is_none() {
            anyhow::ensure!(
                base.gateway,
                "with --no-presign, clients of this node get their data from a gateway: give its URL with --public-url"
            );
            if listen.http.ip().is_unspecified() {
                tracing::warn!(
                    "with --no-presign, clients of gRPC on other machines get no data until --public-url is set"
                );
            }
        }
        self.config(ServerConfig { grpc: Some(listen.grpc), http: listen.http, tls, ..base })
    }
}
