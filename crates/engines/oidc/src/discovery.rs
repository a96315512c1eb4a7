//! The endpoints and the keys of an issuer.

use std::sync::Arc;
use std::time::Duration;

use braid_types::{Error, Time};
use jsonwebtoken::jwk::{AlgorithmParameters, Jwk, PublicKeyUse};
use serde::Deserialize;
use serde_json::Value;

use crate::http::SecretPlace;
use crate::issuer::Issuer;

/// Time for which keys are trusted without asking again.
pub(crate) const KEYS_LIFETIME: Duration = Duration::from_secs(300);

/// Minimum time between two requests for keys, so that unknown key ids cause no flood.
pub(crate) const PAUSE: Duration = Duration::from_secs(2);

/// RFC 7518 forbids shorter keys. A character of their Base64 has 6 bits.
const LEAST_RSA_BITS: usize = 2048;

#[derive(Default, Deserialize)]
pub(crate) struct Endpoints {
    issuer: String,
    jwks_uri: String,
    pub(crate) authorization_endpoint: Option<String>,
    pub(crate) token_endpoint: Option<String>,
    pub(crate) device_authorization_endpoint: Option<String>,
    pub(crate) userinfo_endpoint: Option<String>,
    code_challenge_methods_supported: Option<Vec<String>>,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
}

impl Endpoints {
    pub(crate) fn has_pkce(&self) -> bool {
        self.code_challenge_methods_supported.iter().flatten().any(|method| method == "S256")
    }

    /// Returns how the issuer takes a client's secret.
    pub(crate) fn secret_place(&self) -> SecretPlace {
        let has = |name: &str| {
            self.token_endpoint_auth_methods_supported.iter().flatten().any(|method| method == name)
        };
        if has("client_secret_post") && !has("client_secret_basic") {
            SecretPlace::Body
        } else {
            SecretPlace::Header
        }
    }
}

pub(crate) struct Discovered {
    pub(crate) endpoints: Endpoints,
    /// The public keys for signatures.
    pub(crate) keys: Vec<Jwk>,
}

/// The last success and the last attempt.
#[derive(Default)]
pub(crate) struct Known {
    valid: Option<(Time, Arc<Discovered>)>,
    attempt: Option<(Time, Result<Arc<Discovered>, Error>)>,
}

impl Issuer {
    /// Returns what is known of the issuer, and asks again if that is old or `suffices` rejects it.
    pub(crate) async fn discover(
        &self,
        suffices: impl Fn(&Discovered) -> bool,
    ) -> Result<Arc<Discovered>, Error> {
        let mut known = self.known.lock().await;
        let now = self.clock.now();
        let is_within = |time: &Time, age| *time <= now && now.since(*time) < age;
        if let Some((_, valid)) =
            known.valid.as_ref().filter(|(read, valid)| is_within(read, KEYS_LIFETIME) && suffices(valid))
        {
            return Ok(Arc::clone(valid));
        }
        if let Some((_, result)) = known.attempt.as_ref().filter(|(ended, _)| is_within(ended, PAUSE)) {
            return result.clone();
        }
        let result = Box::pin(self.fetch()).await.map(Arc::new);
        match &result {
            Ok(found) => known.valid = Some((now, Arc::clone(found))),
            Err(error) => tracing::warn!(%error, "cannot read the keys of an OIDC issuer"),
        }
        known.attempt = Some((self.clock.now(), result.clone()));
        result
    }

    async fn fetch(&self) -> Result<Discovered, Error> {
        #[derive(Deserialize)]
        struct KeySet {
            keys: Vec<Value>,
        }
        let endpoints = self.fetch_endpoints().await?;
        let url = self.config.keys_url.as_deref().unwrap_or(&endpoints.jwks_uri);
        // A key of an unknown kind does not spoil the others.
        let keys = self.get::<KeySet>(url).await?.keys.into_iter();
        let keys = keys.filter_map(|key| serde_json::from_value(key).ok()).filter(proves_signatures);
        Ok(Discovered { endpoints, keys: keys.collect() })
    }

    async fn fetch_endpoints(&self) -> Result<Endpoints, Error> {
        // Then nothing but the keys is needed, and the public address may be out of reach.
        if self.config.keys_url.is_some() && self.config.client_id.is_none() {
            return Ok(Endpoints::default());
        }
        let url = format!("{}/.well-known/openid-configuration", self.config.url.trim_end_matches('/'));
        let endpoints: Endpoints = self.get(&url).await?;
        if endpoints.issuer != self.config.url {
            return Err(self.unavailable(format!("it calls itself '{}'", endpoints.issuer.escape_debug())));
        }
        Ok(endpoints)
    }
}

/// Returns whether only the issuer can make a signature that this key accepts.
fn proves_signatures(key: &Jwk) -> bool {
    let is_safe = match &key.algorithm {
        AlgorithmParameters::OctetKey(_) => false,
        AlgorithmParameters::RSA(rsa) => rsa.n.len() * 6 >= LEAST_RSA_BITS,
        _ => true,
    };
    is_safe && key.common.public_key_use.as_ref().is_none_or(|usage| *usage == PublicKeyUse::Signature)
}

#[cfg(test)]
mod tests {
    use base64::Engine;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_short_rsa_key_is_left_out() {
        let is_used = |bits: usize| {
            let key = json!({"kty": "RSA", "e": "AQAB", "n": URL_SAFE_NO_PAD.encode(vec![0xff; bits / 8])});
            proves_signatures(&serde_json::from_value(key).unwrap())
        };
        assert_eq!([1024, 2040, 2048, 4096].map(is_used), [false, false, true, true]);
    }
}
