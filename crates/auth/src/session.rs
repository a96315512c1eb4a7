//! Sessions: signed tokens that stand in for an access key after a login.
//!
//! A token is a JSON Web Token signed with HS256, in lakeFS's format: the user is the subject, `login` the
//! audience. It names the access key that it was issued for, and becomes invalid when that key is deleted.

use std::sync::Arc;
use std::time::Duration;

use braid_types::{Clock, Time};
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey, Header, Validation};
use serde::{Deserialize, Serialize};

use crate::{AuthError, DerivedKeys, Keys, Principal};

const AUDIENCE: &str = "login";
const ISSUER: &str = "auth";

/// Lifetime of a session.
const LIFETIME: Duration = Duration::from_secs(7 * 24 * 3600);

/// Issues and verifies tokens.
pub struct Sessions {
    keys: Arc<Keys>,
    clock: Arc<dyn Clock>,
    signing: EncodingKey,
    checking: Vec<DecodingKey>,
}

/// A token and its expiry time.
#[derive(Clone)]
pub struct Session {
    /// The token. Its bearer is authenticated as the user.
    pub token: String,
    /// Expiry time.
    pub expires: Time,
}

#[derive(Serialize, Deserialize)]
struct Claims {
    sub: String,
    aud: String,
    iss: String,
    iat: i64,
    exp: i64,
    key: String,
}

impl Sessions {
    /// Creates the session issuer for `keys`. Tokens are signed with `secret`, which must be the same on
    /// every node, such as [`MasterKey::derive_all("sessions")`](crate::MasterKey::derive_all).
    pub fn new(keys: Arc<Keys>, secret: &DerivedKeys, clock: Arc<dyn Clock>) -> Self {
        let signing = EncodingKey::from_secret(secret.signing());
        let checking = secret.accepted().iter().map(|key| DecodingKey::from_secret(key)).collect();
        Self { keys, clock, signing, checking }
    }

    /// Starts a session for the owner of this key.
    ///
    /// # Errors
    /// [`AuthError::Unauthenticated`].
    pub async fn begin(&self, key_id: &str, secret: &str) -> Result<Session, AuthError> {
        let principal = self.keys.authenticate(key_id, secret).await?;
        let now = self.clock.now().whole_seconds();
        let expires = now.plus(LIFETIME);
        let claims = Claims {
            sub: principal.user,
            aud: AUDIENCE.to_owned(),
            iss: ISSUER.to_owned(),
            iat: now.seconds,
            exp: expires.seconds,
            key: principal.key_id,
        };
        let token = jsonwebtoken::encode(&Header::new(Algorithm::HS256), &claims, &self.signing);
        Ok(Session { token: token.expect("HS256 signs what is JSON"), expires })
    }

    /// Verifies a token and returns its principal.
    ///
    /// # Errors
    /// [`AuthError::Unauthenticated`] if the token is forged or expired, or its key was deleted.
    pub async fn principal(&self, token: &str) -> Result<Principal, AuthError> {
        let mut validation = Validation::new(Algorithm::HS256);
        // Expiry is checked below, against this process's clock.
        validation.validate_exp = false;
        validation.set_audience(&[AUDIENCE]);
        validation.set_issuer(&[ISSUER]);
        let decode = |key| jsonwebtoken::decode::<Claims>(token, key, &validation).ok();
        let claims = self.checking.iter().find_map(decode).ok_or(AuthError::Unauthenticated)?.claims;
        if self.clock.now().seconds >= claims.exp {
            return Err(AuthError::Unauthenticated);
        }
        let principal = Principal { user: claims.sub, key_id: claims.key };
        self.keys.confirm(&principal).await?;
        Ok(principal)
    }
}

#[cfg(test)]
mod tests {
    use braid_kv::{Kv, Memory, MemorySettings};
    use braid_types::{ManualClock, SeededRandom};

    use super::*;
    use crate::MasterKey;

    async fn sessions(clock: &Arc<ManualClock>, secret: [u8; 32]) -> (Sessions, Arc<Keys>) {
        let random = Arc::new(SeededRandom::new(1));
        let kv: Arc<dyn Kv> = Arc::new(Memory::new(MemorySettings::default(), clock.clone()));
        let keys = Keys::open(kv, &MasterKey::generate(&*random), clock.clone(), random).await.unwrap();
        let keys = Arc::new(keys);
        (Sessions::new(Arc::clone(&keys), &secret.into(), clock.clone()), keys)
    }

    #[tokio::test]
    async fn a_session_lasts_a_week_and_no_longer_than_its_key() {
        let clock = Arc::new(ManualClock::at(Time::from_seconds(1_000)));
        let (sessions, keys) = sessions(&clock, [1; 32]).await;
        let key = keys.create("ada").await.unwrap();
        let session = sessions.begin(&key.id, key.secret.expose()).await.unwrap();
        let principal = sessions.principal(&session.token).await.unwrap();
        assert_eq!((principal.user.as_str(), &principal.key_id), ("ada", &key.id));
        clock.advance(LIFETIME - Duration::from_secs(1));
        assert!(sessions.principal(&session.token).await.is_ok());
        clock.advance(Duration::from_secs(1));
        assert!(sessions.principal(&session.token).await.is_err());
        let other = sessions.begin(&key.id, key.secret.expose()).await.unwrap();
        keys.delete_key("ada", &key.id).await.unwrap();
        assert!(sessions.principal(&other.token).await.is_err());
    }

    #[tokio::test]
    async fn a_session_lasts_while_its_master_key_is_accepted() {
        let clock = Arc::new(ManualClock::at(Time::from_seconds(1_000)));
        let both: MasterKey = format!("{} {}", "2".repeat(64), "1".repeat(64)).parse().unwrap();
        let both = both.derive_all("sessions");
        let (old, keys) = sessions(&clock, both.accepted()[1]).await;
        let key = keys.create("ada").await.unwrap();
        let session = old.begin(&key.id, key.secret.expose()).await.unwrap();
        assert!(Sessions::new(keys, &both, clock).principal(&session.token).await.is_ok());
    }

    #[tokio::test]
    async fn nobody_else_can_make_one() {
        let clock = Arc::new(ManualClock::at(Time::from_seconds(1_000)));
        let (ours, keys) = sessions(&clock, [1; 32]).await;
        let forged = Sessions::new(Arc::clone(&keys), &[2; 32].into(), clock.clone());
        let key = keys.create("ada").await.unwrap();
        assert!(ours.begin(&key.id, "wrong").await.is_err());
        let session = forged.begin(&key.id, key.secret.expose()).await.unwrap();
        assert!(ours.principal(&session.token).await.is_err());
        // An unsigned token.
        let unsigned = format!("eyJhbGciOiJub25lIn0.{}.", session.token.split('.').nth(1).unwrap());
        for wrong in ["", "a.b.c", &unsigned] {
            assert!(ours.principal(wrong).await.is_err(), "{wrong}");
        }
    }
}
