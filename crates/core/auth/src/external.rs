//! Users for whom an OIDC issuer or a certificate authority vouches. They are created at their first sign-in, without rights.

#[cfg(test)]
mod tests;

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Transaction;
use braid_types::{Code, Error, Reason, Time};

use crate::access::{Edit, MAX_LINKS, save_user};
use crate::bindings::claimed_groups;
use crate::cache::Account;
use crate::identities::{IndexUsers, users_of};
use crate::keys::{check_new_user, check_user};
use crate::loader::find_user;
use crate::record::{self, Link, StoredNames, StoredRevision, StoredRights, StoredUser};
use crate::users::keys_of;
use crate::{AuthError, Freshness, Keys, Principal, Proof};

/// A user whose credentials were verified elsewhere.
#[derive(Debug, Clone)]
pub struct ExternalUser {
    /// The name that it gets in Braid, unless its identity has a user already.
    pub name: String,
    /// Who it is.
    pub identity: ExternalIdentity,
    /// The end of the sign-in.
    pub expires: Time,
    /// Can revoke the sign-in earlier.
    pub proof: Option<Arc<dyn Proof>>,
}

/// Who vouches for whom.
#[derive(Debug, Clone)]
pub enum ExternalIdentity {
    /// What an OIDC issuer says in a token.
    Token {
        /// The issuer's URL.
        issuer: String,
        /// The token's `sub`.
        subject: String,
        /// The values of its claim of groups; `None` if that claim is absent.
        groups: Option<Vec<String>>,
        /// Its `iat`.
        issued: Option<Time>,
    },
    /// A description of a certificate's holder and CA, which is the same for all its renewals.
    Certificate(String),
}

/// The result of a sign-in.
#[derive(Debug, Clone)]
pub struct SignIn {
    /// The caller.
    pub principal: Principal,
    /// How its claims have changed its groups.
    pub changes: Vec<MembershipChange>,
}

/// A group that a user has joined or left.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MembershipChange {
    /// The group.
    pub group: String,
    /// The claims that made the user a member; empty if it is one no longer.
    pub claims: Vec<String>,
}

impl Keys {
    /// Returns the principal of an external user. [`Freshness::Cached`] is for credentials that come with every request.
    ///
    /// # Errors
    /// One with [`Code::Unauthenticated`] if the name belongs to somebody else, or the user is suspended.
    #[boxed]
    pub async fn sign_in(&self, external: ExternalUser, freshness: Freshness) -> Result<SignIn, AuthError> {
        check_user(&external.name).map_err(|error| external.refused(error.to_string()))?;
        let known = match freshness {
            Freshness::Cached => self.signed_in_before(&external).await?,
            Freshness::Latest => None,
        };
        let (name, account, changes) = match known {
            Some((name, account)) => (name, account, Vec::new()),
            None => {
                let (name, changes) = self.settle(&external, freshness).await?;
                let account = self.account(&name, Freshness::Latest).await?;
                let account = account.filter(|account| external.owns(account));
                (name, account.ok_or(AuthError::Unauthenticated)?, changes)
            }
        };
        account.check_active(&name)?;
        let principal = Principal {
            identity: account.identity.clone(),
            expires: Some(external.expires),
            proof: external.proof,
            ..Principal::of_account(&name, &account)
        };
        Ok(SignIn { principal, changes })
    }

    /// Returns the user, if the cache shows that the sign-in would change nothing.
    async fn signed_in_before(
        &self,
        external: &ExternalUser,
    ) -> Result<Option<(String, Arc<Account>)>, AuthError> {
        // A certificate claims no groups, so other changes of rights do not matter to it.
        let is_certificate = external.is_certificate();
        let (name, revision) = match self.cache.sign_in(&external.identity.digest()) {
            Some(known) => known,
            None if is_certificate => (external.name.clone(), 0),
            None => return Ok(None),
        };
        let account = self.account(&name, Freshness::Cached).await?;
        let account = account
            .filter(|account| external.owns(account) && (is_certificate || account.revision <= revision));
        Ok(account.map(|account| (name, account)))
    }

    /// Brings the records in line with a sign-in. Returns the user's name.
    #[boxed]
    async fn settle(
        &self,
        external: &ExternalUser,
        freshness: Freshness,
    ) -> Result<(String, Vec<MembershipChange>), AuthError> {
        let mut txn = self.reads().await?;
        let value = txn.get(record::REVISION).await?;
        let revision = StoredRevision::decode_value(value.as_deref())?;
        if !revision.is_indexed {
            // On its own, because a refused sign-in would take the index back.
            self.revise("identities", &IndexUsers).await?;
            txn = self.reads().await?;
        }
        let plan = external.plan(self, &*txn).await?;
        drop(txn);
        if plan.row.is_some() || plan.before != plan.after {
            return self.revise(&plan.name, external).await;
        }
        if freshness == Freshness::Cached {
            self.cache.insert_sign_in(&external.identity.digest(), &plan.name, revision.number);
        }
        Ok((plan.name, Vec::new()))
    }
}

impl ExternalIdentity {
    /// Returns it as [`StoredUser::identity`] does.
    fn text(&self) -> String {
        match self {
            Self::Token { issuer, subject, .. } => format!("{issuer} {subject}"),
            Self::Certificate(holder) => format!("a certificate {holder}"),
        }
    }

    /// Returns a digest of all that decides about a known user's record.
    fn digest(&self) -> String {
        hex::encode(match self {
            Self::Token { issuer, subject, groups, issued } => {
                let issued = issued.map(|time| time.seconds.to_string()).unwrap_or_default();
                let claim = if groups.is_some() { "present" } else { "absent" };
                let mut texts = vec![issuer.as_str(), subject.as_str(), issued.as_str(), claim];
                texts.extend(groups.iter().flatten().map(String::as_str));
                record::digest(&texts)
            }
            Self::Certificate(holder) => record::digest(&[holder.as_str()]),
        })
    }
}

/// What a sign-in makes of the records.
struct Plan {
    name: String,
    before: StoredUser,
    after: StoredUser,
    /// The identity's row of the index, if it changes.
    row: Option<StoredNames>,
}

impl ExternalUser {
    fn is_certificate(&self) -> bool {
        matches!(self.identity, ExternalIdentity::Certificate(_))
    }

    fn owns(&self, account: &Account) -> bool {
        account.identity.as_deref() == Some(self.identity.text().as_str())
    }

    async fn plan(&self, keys: &Keys, txn: &dyn Transaction) -> Result<Plan, AuthError> {
        let identity = self.identity.text();
        let (stored, mut users) = users_of(txn, &identity).await?;
        let mut row = StoredNames {
            names: users.iter().map(|(name, _)| name.clone()).collect(),
            chosen: String::new(),
        };
        let (name, before) = match self.choose(&row.names, &stored.chosen)? {
            Some(index) => users.swap_remove(index),
            None => (self.name.clone(), self.free_user(keys, txn).await?),
        };
        if before.is_suspended {
            return Err(AuthError::Suspended { name });
        }
        row.add(&name);
        row.chosen.clone_from(&name);

        let mut after = before.clone();
        match &self.identity {
            ExternalIdentity::Certificate(_) => {
                (after.origin, after.certificate) = (record::CERTIFICATE.to_owned(), identity);
                set_claimed_groups(&name, &mut after, Vec::new())?;
            }
            // An older token does not undo what a newer one has said.
            ExternalIdentity::Token { issued: Some(issued), .. }
                if before.origin == identity && issued.seconds < before.claimed_seconds => {}
            ExternalIdentity::Token { issuer, groups, issued, .. } => {
                after.origin = identity;
                match groups {
                    Some(groups) => {
                        let claimed = claimed_groups(txn, issuer, groups).await?;
                        set_claimed_groups(&name, &mut after, claimed)?;
                    }
                    None => keep_only_denies(&mut after),
                }
                if after != before {
                    after.claimed_seconds = issued.unwrap_or_default().min(keys.clock.now()).seconds;
                }
            }
        }
        Ok(Plan { name, before, after, row: (row != stored).then_some(row) })
    }

    /// Returns which of its identity's users signs in; `None` if it has none.
    fn choose(&self, names: &[String], chosen: &str) -> Result<Option<usize>, AuthError> {
        let position = |wanted: &str| names.iter().position(|name| name == wanted);
        match (position(chosen).or_else(|| position(&self.name)), names.len()) {
            (Some(index), _) => Ok(Some(index)),
            (None, 0) => Ok(None),
            (None, 1) => Ok(Some(0)),
            // Any of them may lack a deny of the others.
            (None, _) => Err(self.refused(format!(
                "this identity has several users, '{}': an administrator can delete all but one",
                names.join("', '")
            ))),
        }
    }

    /// Returns the record of the name, for an identity that has no user.
    async fn free_user(&self, keys: &Keys, txn: &dyn Transaction) -> Result<StoredUser, AuthError> {
        let name = &self.name;
        let Some(user) = find_user(txn, name).await? else {
            check_new_user(name).map_err(|error| self.refused(error.to_string()))?;
            return Ok(keys.new_user(StoredRights::default()));
        };
        // An administrator may create the user beforehand, to give it rights.
        if user.origin.is_empty() {
            if keys_of(txn, name).await?.is_empty() {
                return Ok(user);
            }
            let message = format!(
                "the user '{name}' exists, and signs in with access keys: an administrator can delete them"
            );
            return Err(self.refused(message));
        }
        // Older versions did not store a certificate's CA and subject.
        let is_free = user.origin == record::UNBOUND || (self.is_certificate() && user.identity().is_none());
        if is_free || user.identity() == Some(self.identity.text().as_str()) {
            return Ok(user);
        }
        let other = if self.is_certificate() { "another CA or subject" } else { "another issuer or 'sub'" };
        Err(self.refused(format!(
            "the user '{name}' belongs to {other}: an administrator can hand it over with `braid user unbind`, or delete it"
        )))
    }

    fn refused(&self, message: String) -> AuthError {
        let reason = if self.is_certificate() { Reason::CertificateRefused } else { Reason::TokenRefused };
        Error::new(Code::Unauthenticated, &self.name, message).with_reason(reason).into()
    }
}

/// Replaces the memberships that claims gave. Those that an administrator gave stay.
pub(crate) fn set_claimed_groups(name: &str, user: &mut StoredUser, claimed: Vec<Link>) -> Result<(), Error> {
    user.groups.retain(|link| !link.is_claimed);
    user.unconfirmed_groups.clear();
    for link in claimed {
        if !is_among(&link, &user.groups) {
            user.groups.push(link);
        }
    }
    // To leave a group out could lift a deny.
    if user.groups.len() > MAX_LINKS {
        let message = format!("user '{name}' would be in more than {MAX_LINKS} groups");
        return Err(Error::new(Code::Unauthenticated, name, message).with_reason(Reason::TokenRefused));
    }
    Ok(())
}

/// Ends the memberships that claims gave, but not their denies. Some issuers omit the claim for a user without groups, and
/// others from a whole kind of token, so its absence must neither keep an allow nor lift a deny.
fn keep_only_denies(user: &mut StoredUser) {
    user.unconfirmed_groups.extend(user.groups.extract_if(.., |link| link.is_claimed));
}

fn is_among(group: &Link, groups: &[Link]) -> bool {
    groups.iter().any(|other| other.name == group.name && other.id == group.id)
}

fn membership_changes(before: &[Link], after: &[Link]) -> Vec<MembershipChange> {
    let left = before.iter().filter(|link| !is_among(link, after));
    let joined = after.iter().filter(|link| !is_among(link, before));
    left.map(|link| MembershipChange { group: link.name.clone(), claims: Vec::new() })
        .chain(joined.map(|link| MembershipChange { group: link.name.clone(), claims: link.claims.clone() }))
        .collect()
}

#[boxed]
impl Edit for ExternalUser {
    type Outcome = (String, Vec<MembershipChange>);

    const NEEDS_INDEX: bool = true;
    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(
        &self,
        keys: &Keys,
        txn: &mut dyn Transaction,
    ) -> Result<(String, Vec<MembershipChange>), AuthError> {
        let Plan { name, before, after, row } = self.plan(keys, txn).await?;
        if let Some(row) = row {
            row.save(txn, record::identity(&self.identity.text()));
        }
        let changes = membership_changes(&before.groups, &after.groups);
        save_user(txn, &name, &before, &after);
        Ok((name, changes))
    }
}
