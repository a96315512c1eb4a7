//! A client of OpenID Connect issuers: their keys, their tokens, the device flow, and the code flow with PKCE.

mod claims;
mod config;
mod discovery;
mod flows;
mod http;
mod issuer;
mod verify;

#[cfg(test)]
mod tests;

pub use config::IssuerConfig;
pub use flows::{Authorization, DeviceAuthorization, DevicePoll};
pub use issuer::{Identity, Issuer, Issuers};
