//! Calls that return tokens. Use one with [`Credentials::token`](crate::Credentials::token).

use braid_types::Error;
use braid_wire::rpc::{login_service, token_service};
use braid_wire::{
    CreateToken, DeviceLogin, DeviceLoginState, ExchangeToken, Login, PollDeviceLogin, StartDeviceLogin,
    TemporaryCredentials, proto,
};

use crate::Client;
use crate::call::answer;

impl Client {
    /// Trades the token of an OIDC issuer for a session. Needs no credentials.
    pub async fn exchange_token(&self, request: ExchangeToken) -> Result<Login, Error> {
        self.check_private()?;
        answer(self.read(proto::ExchangeTokenRequest::from(request), login_service::EXCHANGE_TOKEN).await?)
    }

    /// Begins a sign-in in a browser. Needs no credentials.
    pub async fn start_device_login(&self, request: StartDeviceLogin) -> Result<DeviceLogin, Error> {
        self.check_private()?;
        answer(
            self.read(proto::StartDeviceLoginRequest::from(request), login_service::START_DEVICE_LOGIN)
                .await?,
        )
    }

    /// Asks once whether the user has finished it.
    pub async fn poll_device_login(&self, request: PollDeviceLogin) -> Result<DeviceLoginState, Error> {
        self.check_private()?;
        answer(
            self.read(proto::PollDeviceLoginRequest::from(request), login_service::POLL_DEVICE_LOGIN).await?,
        )
    }

    /// Creates short-lived credentials with a part of the caller's rights.
    pub async fn create_token(&self, request: CreateToken) -> Result<TemporaryCredentials, Error> {
        answer(self.read(proto::CreateTokenRequest::from(request), token_service::CREATE_TOKEN).await?)
    }
}
