//! Implicit full access, which a user has until it is given something, and how an installation turns it off.

use braid_boxed::boxed;
use braid_kv::{ScanOptions, Transaction};
use braid_types::{Code, Error};
use bytes::Bytes;

use crate::access::{Edit, LOCK_WAIT, save_user};
use crate::loader::{Users, load_user};
use crate::record::{self, StoredRights, StoredUser};
use crate::{AuthError, Keys, MOST_LISTED};

/// The users with implicit full access.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnrestrictedUsers {
    /// The first [`MOST_LISTED`] names, in order.
    pub names: Vec<String>,
    /// Whether there are more.
    pub more: bool,
    /// Whether any user has only what it was given.
    pub are_roles_in_use: bool,
    /// Whether new users get no implicit full access.
    pub are_roles_required: bool,
}

/// What became of the users with implicit full access. Each list is ordered by name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RoleChanges {
    /// Those that now have the role admin.
    pub administrators: Vec<String>,
    /// Those that now have no permissions.
    pub restricted: Vec<String>,
}

impl Keys {
    /// Returns who has implicit full access. It reads all users.
    #[boxed]
    pub async fn unrestricted_users(&self) -> Result<UnrestrictedUsers, AuthError> {
        let txn = self.reads().await?;
        let (users, are_roles_in_use) = find_unrestricted(&*txn).await?;
        let are_roles_required = txn.get(record::ROLES_REQUIRED).await?.is_some();
        let more = users.len() > MOST_LISTED;
        let names = users.into_iter().take(MOST_LISTED).map(|(name, _)| name).collect();
        Ok(UnrestrictedUsers { names, more, are_roles_in_use, are_roles_required })
    }

    /// Ends implicit full access, for present and future users. Of those who have it, `caller` and the users in `keep` get
    /// the role admin.
    ///
    /// # Errors
    /// A refusal if no administrator would be left, or if a user in `keep` has neither full access nor that role.
    #[boxed]
    pub async fn require_roles(&self, caller: &str, keep: &[String]) -> Result<RoleChanges, AuthError> {
        self.revise("required roles", &RequireRoles { caller, keep }).await
    }

    /// Lets new users have implicit full access again. No present user changes.
    #[boxed]
    pub async fn stop_requiring_roles(&self) -> Result<(), AuthError> {
        self.revise("required roles", &StopRequiringRoles).await
    }
}

/// Returns whether a new user needs a role. The transaction commits only if that stays so.
pub(crate) async fn are_roles_required(txn: &mut dyn Transaction) -> Result<bool, AuthError> {
    let is_required = txn.get(record::ROLES_REQUIRED).await?.is_some();
    txn.lock(Bytes::from_static(record::ROLES_REQUIRED));
    Ok(is_required)
}

/// Returns the users with implicit full access, and whether there are others.
async fn find_unrestricted(txn: &dyn Transaction) -> Result<(Users, bool), AuthError> {
    let (mut rest, mut users, mut has_others) = (record::user_range(""), Users::new(), false);
    loop {
        let page = txn.scan(&rest, ScanOptions::first(MOST_LISTED)).await?;
        let Some((last, _)) = page.last() else { return Ok((users, has_others)) };
        rest = rest.after(last);
        for (key, value) in &page {
            let name = record::parse_user(key)?;
            let user = StoredUser::decode_value(&name, value)?;
            if user.rights.is_none() {
                users.push((name, user));
            } else {
                has_others = true;
            }
        }
    }
}

struct RequireRoles<'a> {
    caller: &'a str,
    keep: &'a [String],
}

#[boxed]
impl Edit for RequireRoles<'_> {
    type Outcome = RoleChanges;

    async fn write(&self, _: &Keys, txn: &mut dyn Transaction) -> Result<RoleChanges, AuthError> {
        // A user that is being created is either found below, or finds the marker.
        txn.lock_for_update(record::ROLES_REQUIRED, LOCK_WAIT).await?;
        txn.put(Bytes::from_static(record::ROLES_REQUIRED), Bytes::from_static(record::NOTHING));
        let admin = StoredRights::of_administrator();
        for name in self.keep {
            let rights = load_user(txn, name).await?.rights;
            if rights.is_some_and(|rights| !rights.grants.contains(&admin.grants[0])) {
                let message = format!("user '{name}' has no implicit full access to keep: use `braid grant`");
                return Err(Error::new(Code::PreconditionFailed, name, message).into());
            }
        }
        let ((users, _), mut changes) = (find_unrestricted(txn).await?, RoleChanges::default());
        for (name, before) in users {
            let (is_kept, mut user) = (name == self.caller || self.keep.contains(&name), before.clone());
            user.rights = is_kept.then(|| admin.clone());
            save_user(txn, &name, &before, user);
            let list = if is_kept { &mut changes.administrators } else { &mut changes.restricted };
            list.push(name);
        }
        Ok(changes)
    }
}

struct StopRequiringRoles;

#[boxed]
impl Edit for StopRequiringRoles {
    type Outcome = ();

    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(&self, _: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        txn.delete(Bytes::from_static(record::ROLES_REQUIRED));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use braid_types::Reason;

    use crate::tests::{Installation, owner, reads, reason};

    #[tokio::test]
    async fn no_user_has_or_gets_implicit_full_access_on_any_node() {
        let (fixture, keys, key) = Installation::with_users().await;
        let (other, kept) = (fixture.open().await.unwrap(), keys.create("ci").await.unwrap());
        let before = keys.unrestricted_users().await.unwrap();
        assert_eq!(before.names, ["ada", "ci", "root"]);
        assert!(!before.are_roles_in_use && !before.are_roles_required);

        let changes = keys.require_roles("root", &["ci".to_owned()]).await.unwrap();
        assert_eq!(changes.administrators, ["ci", "root"]);
        assert_eq!(changes.restricted, ["ada"]);
        assert!(!reads(&owner(&other, &key).await.unwrap()));
        assert!(owner(&other, &kept).await.unwrap().rights.is_full());
        assert!(!other.create_user("bo", None).await.unwrap().is_unrestricted);
        let rescue = other.create("rescue").await.unwrap();
        assert!(owner(&other, &rescue).await.unwrap().rights.is_full());
        let after = other.unrestricted_users().await.unwrap();
        assert!(after.names.is_empty() && after.are_roles_in_use && after.are_roles_required);

        keys.require_roles("root", &["ci".to_owned()]).await.unwrap();
        keys.require_roles("root", &["ada".to_owned()]).await.unwrap_err();
        keys.stop_requiring_roles().await.unwrap();
        other.create_user("cy", None).await.unwrap();
        assert_eq!(other.unrestricted_users().await.unwrap().names, ["cy"]);
    }

    #[tokio::test]
    async fn the_last_administrator_is_not_locked_out() {
        let (_, keys, _) = Installation::with_users().await;
        keys.create_user("without-a-key", None).await.unwrap();
        assert_eq!(reason(keys.require_roles("without-a-key", &[]).await), Some(Reason::LastAdministrator));
        assert!(!keys.unrestricted_users().await.unwrap().are_roles_required);
    }
}
