//! Verification of an issuer's tokens. The library checks the signature. Claims are checked here, by type and against this
//! process's clock.

use braid_types::Error;
use jsonwebtoken::jwk::Jwk;
use jsonwebtoken::{Algorithm, DecodingKey, Header, Validation};
use serde_json::Value;

use crate::config::IssuerConfig;
use crate::issuer::{Identity, Issuer, refused};

/// Allowed difference between the clocks of the issuer and of this process, in seconds.
const LEEWAY: f64 = 60.0;

impl Issuer {
    pub(crate) async fn verify(
        &self,
        token: &str,
        audience: &str,
        nonce: Option<&str>,
    ) -> Result<Identity, Error> {
        let header = jsonwebtoken::decode_header(token).ok();
        let header = header
            .filter(|header| ![Algorithm::HS256, Algorithm::HS384, Algorithm::HS512].contains(&header.alg));
        let header = header.ok_or_else(|| refused("the token is not signed with a public-key algorithm"))?;
        let discovered = self.discover(|known| known.keys.iter().any(|key| is_named(key, &header))).await?;
        let mut keys = discovered.keys.iter().filter(|key| is_named(key, &header)).peekable();
        keys.peek().ok_or_else(|| {
            refused(format!("the issuer {} does not have the token's key", self.config.url))
        })?;
        let claims = keys.find_map(|key| signed_claims(token, key, header.alg));
        let claims = claims.ok_or_else(|| refused("the token's signature is wrong"))?;
        if nonce.is_some_and(|nonce| claims["nonce"] != nonce) {
            return Err(refused("the token belongs to another sign-in"));
        }
        self.config.check(&claims, audience, self.clock.now().seconds as f64).map_err(refused)?;
        self.config.identity(&claims).map_err(refused)
    }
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

/// Returns a claim by its name, or else by the names of nested objects, joined by dots.
fn claim<'a>(claims: &'a Value, name: &str) -> &'a Value {
    claims.get(name).unwrap_or_else(|| name.split('.').fold(claims, |value, part| &value[part]))
}

/// Returns the texts of a claim that is one text or a list.
fn texts(value: &Value) -> Option<Vec<&str>> {
    match value {
        Value::Null => Some(Vec::new()),
        Value::Array(items) => items.iter().map(Value::as_str).collect(),
        one => Some(vec![one.as_str()?]),
    }
}

impl IssuerConfig {
    fn check(&self, claims: &Value, audience: &str, now: f64) -> Result<(), String> {
        if claims["iss"] != self.url.as_str() {
            return Err(format!("the token is not from {}", self.url));
        }
        if !texts(&claims["aud"]).is_some_and(|audiences| audiences.contains(&audience)) {
            return Err(format!("the token is not for the audience '{audience}'"));
        }
        if now >= claims["exp"].as_f64().ok_or("the token has no time of expiry")? + LEEWAY {
            return Err("the token has expired".to_owned());
        }
        if claims.get("nbf").is_some_and(|start| start.as_f64().is_none_or(|start| now < start - LEEWAY)) {
            return Err("the token is not valid yet".to_owned());
        }
        for (name, wanted) in &self.required {
            let is_wanted = |value: &&str| {
                wanted.strip_suffix('*').map_or(value == wanted, |prefix| value.starts_with(prefix))
            };
            if !texts(claim(claims, name)).is_some_and(|values| values.iter().any(is_wanted)) {
                return Err(format!(
                    "the token's claim '{name}' does not have the value that the server requires"
                ));
            }
        }
        Ok(())
    }

    fn identity(&self, claims: &Value) -> Result<Identity, String> {
        let text = |name: &str| {
            claim(claims, name)
                .as_str()
                .filter(|text| !text.is_empty())
                .ok_or(format!("the token has no text in the claim '{name}'"))
        };
        let username_claim = self.username_claim.as_deref().unwrap_or("sub");
        if username_claim == "email"
            && claims.get("email_verified").is_some_and(|verified| *verified != true && *verified != "true")
        {
            return Err("the issuer has not verified the email address".to_owned());
        }
        let groups = match &self.groups_claim {
            None => Vec::new(),
            // A group that is left out may be one with a deny.
            Some(name) if claims["_claim_names"].get(name).is_some() => {
                return Err(format!(
                    "the issuer left the claim '{name}' out of the token, because it is too long"
                ));
            }
            Some(name) => texts(claim(claims, name))
                .ok_or(format!("the token's claim '{name}' is not a list of names"))?,
        };
        Ok(Identity {
            name: format!("{}:{}", self.name, text(username_claim)?),
            origin: format!("{} {}", self.url, text("sub")?),
            // Keycloak writes groups as paths.
            groups: groups
                .into_iter()
                .map(|group| group.strip_prefix('/').unwrap_or(group).to_owned())
                .collect(),
        })
    }
}
