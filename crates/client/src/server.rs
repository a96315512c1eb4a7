//! Calls about the server itself.

use braid_types::Error;
use braid_wire::rpc::server_service;
use braid_wire::{Identity, ServerInfo, proto};

use crate::call::answer;
use crate::client::Client;

impl Client {
    /// Returns the server's version, storage and limits.
    pub async fn server_info(&self) -> Result<ServerInfo, Error> {
        answer(self.read(proto::GetServerInfoRequest {}, server_service::GET_SERVER_INFO).await?)
    }

    /// Returns the authenticated identity of this client.
    pub async fn who_am_i(&self) -> Result<Identity, Error> {
        answer(self.read(proto::WhoAmIRequest {}, server_service::WHO_AM_I).await?)
    }
}
