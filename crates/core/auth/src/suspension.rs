//! A suspended user keeps its permissions, keys and identity, but is refused whatever it presents.

use braid_boxed::boxed;
use braid_kv::Transaction;

use crate::access::Edit;
use crate::loader::load_user;
use crate::tokens::end_all_tokens;
use crate::{AuthError, Keys, record};

impl Keys {
    /// Suspends a user, or resumes it. A suspension ends its sessions and tokens for good.
    ///
    /// # Errors
    /// [`AuthError::UserNotFound`]; a refusal if it is the last administrator.
    #[boxed]
    pub async fn set_suspended(&self, name: &str, is_suspended: bool) -> Result<(), AuthError> {
        self.revise(name, &SetSuspended { name, is_suspended }).await
    }
}

struct SetSuspended<'a> {
    name: &'a str,
    is_suspended: bool,
}

#[boxed]
impl Edit for SetSuspended<'_> {
    type Outcome = ();

    async fn write(&self, keys: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        let mut user = load_user(txn, self.name).await?;
        if self.is_suspended {
            end_all_tokens(keys, txn, self.name, &user).await?;
        }
        user.is_suspended = self.is_suspended;
        txn.put(record::user(self.name), user.encode_value());
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use braid_types::Reason;

    use super::*;
    use crate::cache::TIME_TO_LIVE;
    use crate::tests::{Installation, on_lake, owner, reads, reason, sign_in, token};
    use crate::{ExternalIdentity, ExternalUser, Freshness};

    #[tokio::test]
    async fn a_suspended_user_is_refused_on_every_node_and_gets_back_all_but_its_tokens() {
        let (fixture, keys, key) = Installation::with_users().await;
        let other = fixture.open().await.unwrap();
        let ada = owner(&other, &key).await.unwrap();
        let job = other.temporary_credentials(&ada, on_lake("reader", "", ""), None).unwrap();
        let author = ada.author().unwrap();
        keys.set_suspended("ada", true).await.unwrap();
        fixture.clock.advance(TIME_TO_LIVE);
        for refused in [
            owner(&other, &key).await,
            other.signer(&key.id, None).await,
            other.bearer(&job.bearer.token).await,
            other.signer(&job.key.id, Some(&job.session_token)).await,
            other.refresh(&ada, Freshness::Cached).await,
            other.author(&author).await,
        ] {
            assert_eq!(refused.unwrap_err(), AuthError::Suspended { name: "ada".into() });
        }
        assert!(!other.rights_of("ada").await.unwrap().is_full());
        keys.create("ada").await.unwrap_err();

        keys.set_suspended("ada", false).await.unwrap();
        assert!(reads(&owner(&keys, &key).await.unwrap()) && reads(&keys.author(&author).await.unwrap()));
        keys.bearer(&job.bearer.token).await.unwrap_err();
    }

    #[tokio::test]
    async fn neither_an_issuer_nor_a_certificate_signs_in_a_suspended_user() {
        let (_, keys, _) = Installation::with_users().await;
        let identity = ExternalIdentity::Certificate("holder".into());
        let certified = ExternalUser { identity, ..token("cy", "", "", &[]) };
        for user in [token("bo", "https://one", "1", &[]), certified] {
            keys.sign_in(user.clone(), Freshness::Cached).await.unwrap();
            keys.set_suspended(&user.name, true).await.unwrap();
            for freshness in [Freshness::Cached, Freshness::Latest] {
                let refused = keys.sign_in(user.clone(), freshness).await.unwrap_err();
                assert_eq!(refused, AuthError::Suspended { name: user.name.clone() });
            }
            keys.set_suspended(&user.name, false).await.unwrap();
            sign_in(&keys, user).await.unwrap();
        }
    }

    #[tokio::test]
    async fn the_last_administrator_is_not_suspended() {
        let (_, keys, _) = Installation::with_users().await;
        keys.set_suspended("ada", true).await.unwrap();
        assert_eq!(reason(keys.set_suspended("root", true).await), Some(Reason::LastAdministrator));
    }
}
