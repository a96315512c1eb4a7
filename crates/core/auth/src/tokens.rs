//! Tokens: JSON Web Tokens signed with HS256. The audience says what a token is for.
//!
//! | audience | what |
//! |---|---|
//! | `login` | a session of an access key, in lakeFS's format |
//! | `braid` | a session of an OIDC user, or the bearer token of a job |
//! | `s3` | the session token of a temporary access key. It appears in presigned URLs, so it is worth nothing without the secret |
//! | `state` | what a browser carries through a sign-in |
//!
//! A token names its user and the access key that it was made from, and becomes invalid when either is deleted. It also has
//! the ids of itself and of the tokens that it was made from, and ends when any of them is revoked.

mod issued;
mod revocation;
#[cfg(test)]
mod tests;

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use braid_boxed::boxed;
use braid_policy::{Grant, Role};
use braid_types::{Code, Error, Reason, Time};
use hmac::{Hmac, KeyInit, Mac};
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey, Header, Validation};
use serde::{Deserialize, Serialize};
use sha2::Sha256;

pub use self::issued::TokenInfo;
pub(crate) use self::revocation::{end_all_tokens, end_tokens_on};
use crate::machine_expiry::MachineExpiry;
use crate::{AuthError, DerivedKeys, Freshness, Keys, NewKey, Principal, Secret, record};

const ISSUER: &str = "auth";
const LOGIN: &str = "login";
const BEARER: &str = "braid";
const S3: &str = "s3";
const STATE: &str = "state";

/// Lifetime of the session of an access key.
const LOGIN_LIFETIME: Duration = Duration::from_secs(7 * 24 * 3600);
/// Default and maximum lifetime of temporary credentials.
const DEFAULT_LIFETIME: Duration = Duration::from_secs(3600);
const MAX_LIFETIME: Duration = Duration::from_secs(7 * 24 * 3600);
/// Time within which a browser must return from the issuer.
const STATE_LIFETIME: Duration = Duration::from_secs(600);

/// Maximum number of times that credentials are narrowed.
const MAX_SCOPES: usize = 4;

/// Number of bytes that tell the ids of one second apart.
const ID_BYTES: usize = 6;

/// A token and its expiry time.
#[derive(Clone)]
pub struct Session {
    /// The token. Its bearer is authenticated as the user.
    pub token: String,
    /// The user.
    pub user: String,
    /// Expiry time.
    pub expires: Time,
}

/// Short-lived credentials, in two forms with the same rights.
#[derive(Clone)]
pub struct TemporaryCredentials {
    /// As a bearer token.
    pub bearer: Session,
    /// As an access key for S3.
    pub key: NewKey,
    /// The session token that goes with the key.
    pub session_token: String,
}

#[derive(Default, Serialize, Deserialize)]
struct Claims {
    sub: String,
    aud: String,
    iss: String,
    iat: i64,
    exp: i64,
    key: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    uid: Option<u64>,
    /// Role, repository, ref and path of each.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    scopes: Vec<[String; 4]>,
    /// The id of the temporary access key.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    sid: String,
    /// The ids of the tokens that it was made from, and then its own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    ids: Vec<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    epoch: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    machine: Option<MachineExpiry>,
}

impl Claims {
    /// Returns the id of a token that has none, such as one of an older version.
    fn derived_id(&self) -> String {
        let numbers = format!("{} {} {}", self.iat, self.exp, self.uid.unwrap_or_default());
        let mut texts = vec![self.sub.as_str(), self.key.as_str(), numbers.as_str()];
        texts.extend(self.scopes.iter().flatten().map(String::as_str));
        token_id(self.iat, &record::digest(&texts)[..ID_BYTES])
    }
}

/// Returns the role, repository, ref and path of each scope.
pub(crate) fn scope_fields(scopes: &[Grant]) -> Vec<[String; 4]> {
    let fields = |scope: &Grant| {
        [scope.role.name(), &scope.repository, &scope.reference, &scope.path].map(str::to_owned)
    };
    scopes.iter().map(fields).collect()
}

/// Reads what [`scope_fields`] has returned.
pub(crate) fn read_scopes(fields: &[[String; 4]]) -> Result<Vec<Grant>, Error> {
    fields
        .iter()
        .map(|[role, repository, reference, path]| Grant::new(role, repository, reference, path))
        .collect()
}

/// Returns an id. Ids are ordered by the second in which they were made.
fn token_id(seconds: i64, unique: &[u8]) -> String {
    format!("{seconds:08x}{}", hex::encode(unique))
}

/// Signs and verifies tokens.
pub(crate) struct Tokens {
    signing: EncodingKey,
    checking: Vec<DecodingKey>,
    /// For each master key: what the ids of its temporary keys begin with, and the key that derives their secrets.
    temporary: Vec<(String, [u8; 32])>,
}

fn digest(key: &[u8; 32], text: &str) -> [u8; 32] {
    let mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes a key of any length");
    mac.chain_update(text).finalize().into_bytes().into()
}

impl Tokens {
    pub(crate) fn new(sessions: &DerivedKeys, temporary: &DerivedKeys) -> Self {
        let prefix = |key| format!("ASIA{}", hex::encode_upper(&digest(key, "")[..2]));
        Self {
            signing: EncodingKey::from_secret(sessions.signing()).expect("a key has 32 bytes"),
            checking: sessions
                .accepted()
                .iter()
                .map(|key| DecodingKey::from_secret(key).expect("a key has 32 bytes"))
                .collect(),
            temporary: temporary.accepted().iter().map(|key| (prefix(key), *key)).collect(),
        }
    }

    pub(crate) fn is_temporary(&self, id: &str) -> bool {
        self.temporary.iter().any(|(prefix, _)| id.starts_with(prefix))
    }

    pub(crate) fn temporary_secret(&self, id: &str) -> Option<Secret> {
        let (_, key) = self.temporary.iter().find(|(prefix, _)| id.starts_with(prefix))?;
        Some(Secret::new(URL_SAFE_NO_PAD.encode(&digest(key, id)[..30])))
    }

    fn sign(&self, claims: &Claims) -> String {
        jsonwebtoken::encode(&Header::new(Algorithm::HS256), claims, &self.signing)
            .expect("HS256 signs what is JSON")
    }

    /// Checks everything but the expiry, which is compared with this process's clock.
    fn verify(&self, token: &str, audiences: &[&str]) -> Option<Claims> {
        let mut validation = Validation::new(Algorithm::HS256);
        validation.validate_exp = false;
        validation.set_audience(audiences);
        validation.set_issuer(&[ISSUER]);
        let decode = |key| jsonwebtoken::decode::<Claims>(token, key, &validation).ok();
        self.checking.iter().find_map(decode).map(|token| token.claims)
    }
}

fn refused(message: &str) -> AuthError {
    Error::new(Code::Unauthenticated, "authorization", message).with_reason(Reason::TokenRefused).into()
}

fn invalid(subject: &str, message: String) -> Error {
    Error::new(Code::InvalidArgument, subject, message)
}

impl Keys {
    /// Signs the token of a session, and stores nothing. For a caller that has a token, it is another form of that one.
    /// A sign-in uses [`Self::issue_session`].
    pub fn begin_session(&self, principal: &Principal) -> Session {
        let longest = self.clock.now().whole_seconds().plus(LOGIN_LIFETIME);
        let expires = principal.expires.map_or(longest, |expires| expires.min(longest));
        let audience =
            if principal.key_id.is_empty() || !principal.scopes.is_empty() { BEARER } else { LOGIN };
        let token = self.tokens.sign(&self.claims(principal, audience, expires));
        Session { token, user: principal.user.clone(), expires }
    }

    /// Creates credentials with those rights of `maker` that `scope` allows. They end with the maker's at the latest.
    /// They are not stored, and count as the maker's token if it has one. [`Self::issue_token`] gives them an id of their own.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] for a lifetime or a role that they cannot have.
    pub fn temporary_credentials(
        &self,
        maker: &Principal,
        scope: Grant,
        lifetime: Option<Duration>,
    ) -> Result<TemporaryCredentials, Error> {
        if scope.role > Role::Writer {
            return Err(invalid("role", "a token has the role reader or writer".to_owned()));
        }
        if maker.scopes.len() >= MAX_SCOPES {
            return Err(invalid("token", format!("a token can be narrowed {MAX_SCOPES} times")));
        }
        let now = self.clock.now().whole_seconds();
        let limit = maker.expires.map_or(now.plus(MAX_LIFETIME), |end| end.min(now.plus(MAX_LIFETIME)));
        let expires = lifetime.map_or(now.plus(DEFAULT_LIFETIME).min(limit), |lifetime| now.plus(lifetime));
        if expires > limit {
            let message = format!(
                "the token can last until {limit}: 7 days, and no longer than the credentials that make it"
            );
            return Err(invalid("lifetime", message));
        }
        let mut narrowed = maker.clone();
        narrowed.scopes.push(scope);
        let id = self.tokens.temporary[0].0.clone() + &hex::encode_upper(self.random.bytes::<6>());
        let secret = self.tokens.temporary_secret(&id).expect("the id has the prefix");
        let token = self.tokens.sign(&self.claims(&narrowed, BEARER, expires));
        let session_token =
            self.tokens.sign(&Claims { sid: id.clone(), ..self.claims(&narrowed, S3, expires) });
        let bearer = Session { token, user: narrowed.user, expires };
        Ok(TemporaryCredentials { bearer, key: NewKey { id, secret }, session_token })
    }

    /// Verifies a bearer token.
    ///
    /// # Errors
    /// One with [`Code::Unauthenticated`] if the token is forged, expired or revoked, or its key or user was deleted.
    #[boxed]
    pub async fn bearer(&self, token: &str) -> Result<Principal, AuthError> {
        let claims = self.tokens.verify(token, &[LOGIN, BEARER]);
        self.holder(claims.ok_or_else(|| refused("the token was not issued by this installation"))?).await
    }

    pub(crate) async fn temporary_signer(
        &self,
        id: &str,
        token: Option<&str>,
    ) -> Result<Principal, AuthError> {
        let claims =
            token.and_then(|token| self.tokens.verify(token, &[S3])).filter(|claims| claims.sid == id);
        self.holder(claims.ok_or_else(|| refused("a temporary access key needs its session token"))?).await
    }

    /// Signs text that a browser is to bring back within ten minutes. The browser can read it.
    pub fn sign_state(&self, state: String) -> String {
        let expires = self.clock.now().plus(STATE_LIFETIME);
        self.tokens.sign(&Claims {
            sub: state,
            aud: STATE.to_owned(),
            iss: ISSUER.to_owned(),
            exp: expires.seconds,
            machine: self.machine_expiry(expires, None),
            ..Claims::default()
        })
    }

    /// Returns the text of [`Self::sign_state`]; `None` if it is forged or expired.
    pub fn verify_state(&self, token: &str) -> Option<String> {
        let claims = self.tokens.verify(token, &[STATE])?;
        (self.clock.now().seconds < claims.exp && self.passed_by_machine(claims.machine).is_none())
            .then_some(claims.sub)
    }

    fn claims(&self, principal: &Principal, audience: &str, expires: Time) -> Claims {
        Claims {
            sub: principal.user.clone(),
            aud: audience.to_owned(),
            iss: ISSUER.to_owned(),
            iat: self.clock.now().seconds,
            exp: expires.seconds,
            key: principal.key_id.clone(),
            uid: principal.user_id,
            scopes: scope_fields(&principal.scopes),
            sid: String::new(),
            ids: principal.tokens.clone(),
            epoch: Some(principal.epoch).filter(|epoch| *epoch != 0),
            machine: self.machine_expiry(expires, principal.machine_expiry),
        }
    }

    async fn holder(&self, claims: Claims) -> Result<Principal, AuthError> {
        if claims.uid.is_none() && claims.key.is_empty() {
            return Err(AuthError::Unauthenticated);
        }
        let tokens = if claims.ids.is_empty() { vec![claims.derived_id()] } else { claims.ids };
        let claimed = Principal {
            key_id: claims.key,
            tokens,
            epoch: claims.epoch.unwrap_or_default(),
            expires: Some(Time::from_seconds(claims.exp)),
            machine_expiry: claims.machine,
            scopes: read_scopes(&claims.scopes)?,
            ..Principal::in_process(&claims.sub, self.no_rights.clone())
        };
        self.complete(claimed, claims.uid, Freshness::Cached).await
    }
}
