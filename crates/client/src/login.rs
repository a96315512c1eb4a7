//! Calls that return, list and end tokens. Use one with [`Credentials::token`](crate::Credentials::token).

use braid_types::Error;
use braid_wire::rpc::{login_service, token_service};
use braid_wire::{
    CreateToken, DeviceLogin, DeviceLoginState, ExchangeToken, ListTokens, Login, PollDeviceLogin,
    RevokeAllTokens, RevokeToken, SignOut, StartDeviceLogin, TemporaryCredentials, TokenInfos, proto,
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

    /// Ends a session or a bearer token, and all that was made from it. Returns whether it was valid. Needs no credentials.
    pub async fn sign_out(&self, request: SignOut) -> Result<bool, Error> {
        self.check_private()?;
        Ok(self.once(proto::SignOutRequest::from(request), login_service::SIGN_OUT).await?.ended)
    }

    /// Lists a page of a user's valid sessions and tokens, oldest first.
    pub async fn list_tokens(&self, request: ListTokens) -> Result<TokenInfos, Error> {
        answer(self.read(proto::ListTokensRequest::from(request), token_service::LIST_TOKENS).await?)
    }

    /// Ends a session or a token, and all that was made from it.
    ///
    /// # Errors
    /// `key_not_found`.
    pub async fn revoke_token(&self, request: RevokeToken) -> Result<(), Error> {
        self.once(proto::RevokeTokenRequest::from(request), token_service::REVOKE_TOKEN).await.map(drop)
    }

    /// Ends all sessions and tokens of a user. Its access keys stay.
    pub async fn revoke_all_tokens(&self, request: RevokeAllTokens) -> Result<(), Error> {
        self.once(proto::RevokeAllTokensRequest::from(request), token_service::REVOKE_ALL_TOKENS)
            .await
            .map(drop)
    }
}
