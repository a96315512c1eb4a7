//! A pool with one connection per address, opened on demand and reopened after a failure.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use dashmap::DashMap;
use tokio::sync::OnceCell;
use tonic::transport::{Channel, Endpoint};

use super::command_stream::{CommandStream, StreamKind};
use super::reason::root_cause;
use super::{Address, tls};
use crate::Settings;
use crate::settings::Security;

/// The connections of a client.
#[derive(Debug)]
pub(crate) struct Channels {
    security: Option<Security>,
    connect_timeout: Duration,
    keep_alive_interval: Duration,
    keep_alive_timeout: Duration,
    pings_idle: bool,
    open: DashMap<Address, Arc<Slot>>,
    #[cfg(any(test, feature = "testing"))]
    dialer: Option<super::Dialer>,
}

#[derive(Debug, Default)]
struct Slot {
    channel: OnceCell<Channel>,
    streams: [OnceLock<CommandStream>; StreamKind::COUNT],
}

/// An established connection.
#[derive(Clone, Debug)]
pub(crate) struct Connection {
    pub(crate) address: Address,
    slot: Arc<Slot>,
}

impl Connection {
    pub(crate) fn channel(&self) -> Channel {
        self.slot.channel.get().expect("the connection is established").clone()
    }

    /// Returns a stream to the store, which the first call opens.
    pub(crate) fn stream(&self, kind: StreamKind, answer_bytes: usize) -> &CommandStream {
        self.slot.streams[kind as usize].get_or_init(|| CommandStream::open(self.channel(), answer_bytes))
    }
}

impl Channels {
    pub(crate) fn new(settings: &Settings) -> Self {
        Self {
            security: settings.security.clone(),
            connect_timeout: settings.connect_timeout,
            keep_alive_interval: settings.keep_alive_interval,
            keep_alive_timeout: settings.keep_alive_timeout,
            pings_idle: true,
            open: DashMap::default(),
            #[cfg(any(test, feature = "testing"))]
            dialer: None,
        }
    }

    /// Returns an empty pool that sends no idle pings. PD closes connections that are pinged while no call is
    /// in flight.
    pub(crate) fn without_idle_pings(&self) -> Self {
        Self {
            security: self.security.clone(),
            pings_idle: false,
            open: DashMap::default(),
            #[cfg(any(test, feature = "testing"))]
            dialer: self.dialer.clone(),
            ..*self
        }
    }

    /// Creates a pool that connects through `dialer`.
    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn over(settings: &Settings, dialer: super::Dialer) -> Self {
        Self { dialer: Some(dialer), ..Self::new(settings) }
    }

    /// Returns the connection to an address; concurrent callers share one. An error means that nothing was
    /// sent.
    pub(crate) async fn get(&self, address: &Address) -> Result<Connection, String> {
        let known = self.open.get(address).map(|slot| Arc::clone(&slot));
        let slot = known.unwrap_or_else(|| Arc::clone(&self.open.entry(address.clone()).or_default()));
        // Boxed, so that the future of every call does not have the size of a handshake.
        slot.channel.get_or_try_init(|| Box::pin(self.connect(address))).await?;
        Ok(Connection { address: address.clone(), slot })
    }

    /// Discards a connection, unless it was already replaced. The next call reconnects and rereads the
    /// certificates. Calls in flight go on.
    pub(crate) fn forget(&self, connection: &Connection) {
        self.open.remove_if(&connection.address, |_, slot| Arc::ptr_eq(slot, &connection.slot));
    }

    async fn connect(&self, address: &Address) -> Result<Channel, String> {
        let endpoint = self.endpoint(address).await?;
        let connecting = tokio::time::timeout(self.connect_timeout, self.dial(&endpoint));
        match connecting.await {
            Ok(Ok(channel)) => Ok(channel),
            Ok(Err(error)) => Err(format!("cannot connect to '{address}': {}", root_cause(&error))),
            Err(_) => Err(format!("cannot connect to '{address}' within {:?}", self.connect_timeout)),
        }
    }

    async fn dial(&self, endpoint: &Endpoint) -> Result<Channel, tonic::transport::Error> {
        #[cfg(any(test, feature = "testing"))]
        if let Some(dialer) = &self.dialer {
            return endpoint.connect_with_connector(dialer.clone()).await;
        }
        endpoint.connect().await
    }

    async fn endpoint(&self, address: &Address) -> Result<Endpoint, String> {
        let scheme = if self.security.is_some() { "https" } else { "http" };
        let endpoint = Endpoint::from_shared(format!("{scheme}://{address}"))
            .map_err(|error| format!("'{address}' is not a valid address: {error}"))?
            .connect_timeout(self.connect_timeout)
            .tcp_nodelay(true)
            .http2_keep_alive_interval(self.keep_alive_interval)
            .keep_alive_timeout(self.keep_alive_timeout)
            .keep_alive_while_idle(self.pings_idle);
        let Some(security) = &self.security else {
            return Ok(endpoint);
        };
        let config = tls::config(security).await?;
        endpoint
            .tls_config(config)
            .map_err(|error| format!("the certificates cannot be used: {}", root_cause(&error)))
    }
}
