//! Verification of an issuer's tokens. The library checks the signature. Kind, issuer and times are checked here, by type and
//! against this process's clock.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use braid_types::Error;
use jsonwebtoken::jwk::Jwk;
use jsonwebtoken::{Algorithm, DecodingKey, Header, Validation};
use serde_json::Value;

use crate::config::IssuerConfig;
use crate::issuer::{Issuer, refused};

/// Allowed difference between the clocks of the issuer and of this process, in seconds.
pub(crate) const LEEWAY: f64 = 60.0;

/// Maximum size of a token, in bytes.
const TOKEN_BYTES: usize = 64 << 10;

impl Issuer {
    /// Returns the claims of a valid token of this issuer, whoever it is for.
    pub(crate) async fn verify(&self, token: &str) -> Result<Value, Error> {
        let header = jsonwebtoken::decode_header(token).ok();
        let header = header
            .filter(|header| ![Algorithm::HS256, Algorithm::HS384, Algorithm::HS512].contains(&header.alg));
        let header = header.ok_or_else(|| refused("the token is not signed with a public-key algorithm"))?;
        if unverified(token, 0).ok_or_else(|| refused(not_a_jwt()))?.get("crit").is_some() {
            return Err(refused("the token needs an extension of JWT ('crit') that Braid does not know"));
        }
        let discovered = self.discover(|known| known.keys.iter().any(|key| is_named(key, &header))).await?;
        let mut keys = discovered.keys.iter().filter(|key| is_named(key, &header)).peekable();
        keys.peek().ok_or_else(|| {
            refused(format!("the issuer {} does not have the token's key", self.config.url))
        })?;
        let claims = keys.find_map(|key| signed_claims(token, key, header.alg));
        let claims = claims.ok_or_else(|| refused("the token's signature is wrong"))?;
        check_kind(&header, &claims).map_err(refused)?;
        self.config.check(&claims, self.clock.now().seconds as f64).map_err(refused)?;
        Ok(claims)
    }
}

/// Returns the header (0) or the claims (1) of a token, without verifying it.
pub(crate) fn unverified(token: &str, part: usize) -> Option<Value> {
    let part = token.split('.').nth(part).filter(|_| token.len() <= TOKEN_BYTES)?;
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(part).ok()?).ok()
}

/// Refuses what an issuer signs for other purposes, such as telling of a logout.
fn check_kind(header: &Header, claims: &Value) -> Result<(), String> {
    let kind = header.typ.as_deref().unwrap_or_default().to_ascii_lowercase();
    let purpose = kind.trim_start_matches("application/").strip_suffix("+jwt");
    if purpose.is_some_and(|purpose| !matches!(purpose, "at" | "id_token")) || claims["events"].is_object() {
        return Err("the token is neither an ID token nor an access token".to_owned());
    }
    Ok(())
}

pub(crate) fn not_a_jwt() -> String {
    format!("the token is not a JWT of up to {TOKEN_BYTES} bytes")
}

fn is_named(key: &Jwk, header: &Header) -> bool {
    header.kid.is_none() || key.common.key_id == header.kid
}

fn signed_claims(token: &str, key: &Jwk, algorithm: Algorithm) -> Option<Value> {
    if key.common.key_algorithm.is_some_and(|only| only.to_string().parse().ok() != Some(algorithm)) {
        return None;
    }
    let mut validation = Validation::new(algorithm);
    (validation.validate_exp, validation.validate_aud) = (false, false);
    validation.required_spec_claims.clear();
    jsonwebtoken::decode(token, &DecodingKey::from_jwk(key).ok()?, &validation).ok().map(|token| token.claims)
}

impl IssuerConfig {
    /// Returns whether claims name this issuer. Google may leave the scheme out.
    pub(crate) fn is_named_in(&self, claims: &Value) -> bool {
        let without_scheme = self.url.split_once("://").map(|(_, rest)| rest);
        claims["iss"].as_str().is_some_and(|named| named == self.url || Some(named) == without_scheme)
    }

    fn check(&self, claims: &Value, now: f64) -> Result<(), String> {
        if !self.is_named_in(claims) {
            return Err(format!("the token is not from {}", self.url));
        }
        if now >= claims["exp"].as_f64().ok_or("the token has no time of expiry")? + LEEWAY {
            return Err("the token has expired".to_owned());
        }
        if claims.get("nbf").is_some_and(|start| start.as_f64().is_none_or(|start| now < start - LEEWAY)) {
            return Err("the token is not valid yet".to_owned());
        }
        Ok(())
    }
}
