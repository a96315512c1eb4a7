//! The catalog's calls to other nodes and gateways, by gRPC.

use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::Peers;
use braid_resources::memory_cache::{Cache, CacheBuilder};
use braid_service::PeerSettings;
use braid_tls::peers::PeerChannel;
use braid_types::{Code, Error, Result};
use braid_wire::proto::peer_service_client::PeerServiceClient;
use braid_wire::proto::{ForwardRequest, MAX_MESSAGE_BYTES};
use braid_wire::{Call, error_from_status};
use bytes::Bytes;

pub(crate) struct RemotePeers {
    settings: PeerSettings,
    channels: Cache<String, PeerChannel>,
}

impl RemotePeers {
    pub(crate) fn new(settings: PeerSettings) -> Self {
        Self { settings, channels: CacheBuilder::new(256).time_to_idle(Duration::from_secs(600)).build() }
    }

    fn channel(&self, address: &str) -> Result<PeerChannel> {
        let invalid = |error| Error::new(Code::Unavailable, address, format!("{error}"));
        if let Some(channel) = self.channels.get(address) {
            return Ok(channel);
        }
        let channel = self.settings.key.channel_to_node(address).map_err(invalid)?;
        Ok(self.channels.get_with(&address.to_owned(), || channel))
    }
}

#[boxed]
impl Peers for RemotePeers {
    fn own_address(&self) -> Option<String> {
        self.settings.address.clone()
    }

    async fn call(&self, address: &str, message: Bytes) -> Result<Bytes> {
        let mut client =
            PeerServiceClient::new(self.channel(address)?).max_decoding_message_size(MAX_MESSAGE_BYTES);
        match client.forward(ForwardRequest { call: message.into() }).await {
            Ok(response) => Ok(response.into_inner().reply.into()),
            Err(status) => Err(error_from_status(&status, Call::Write)),
        }
    }
}
