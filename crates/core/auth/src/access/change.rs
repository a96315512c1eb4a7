//! Changes of groups, policies and grants.

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions, Transaction};
use braid_policy::{Document, Grant};
use braid_types::{Code, Error, Reason};
use bytes::Bytes;

use super::{Edit, Subject, load, policy};
use crate::bindings::delete_bindings;
use crate::loader::{Named, find, live, load_user};
use crate::record::{self, Link, StoredGrant, StoredGroup, StoredPolicy, StoredRights, StoredUser};
use crate::{AuthError, Keys};

/// Maximum number of groups, of policies and of grants of one user or group.
pub(crate) const MAX_LINKS: usize = 1000;

pub(crate) const NAME_BYTES: usize = 255;
const DESCRIPTION_BYTES: usize = 4096;

/// Number of rows of members that go with their group. Any others are never read again.
const DELETED_MEMBERS: usize = 100_000;

/// A change of groups, policies or grants. To give what was given already changes nothing.
#[derive(Debug, Clone)]
pub enum AccessChange {
    /// Creates a group with a description.
    CreateGroup(String, String),
    /// Deletes a group.
    DeleteGroup(String),
    /// Adds a user, the second name, to a group.
    AddMember(String, String),
    /// Removes a user, the second name, from a group.
    RemoveMember(String, String),
    /// Creates a policy.
    CreatePolicy(String, Document),
    /// Replaces the statements of a policy.
    UpdatePolicy(String, Document),
    /// Deletes a policy, and so detaches it everywhere.
    DeletePolicy(String),
    /// Attaches a policy.
    Attach(Subject, String),
    /// Detaches a policy.
    Detach(Subject, String),
    /// Adds a grant.
    Grant(Subject, Grant),
    /// Adds a grant for the admin of a repository, who can change nothing outside of it.
    DelegatedGrant(Subject, Grant),
    /// Removes a grant.
    Revoke(Subject, Grant),
}

impl Keys {
    /// Makes a change. Other nodes follow it within 10 seconds.
    ///
    /// # Errors
    /// [`Reason::LastAdministrator`]; those for names that exist, do not exist or are built in.
    #[boxed]
    pub async fn change_access(&self, change: &AccessChange) -> Result<(), AuthError> {
        self.revise("rights", change).await
    }

    /// Does the same if the policy `name` has this revision.
    ///
    /// # Errors
    /// [`Reason::RevisionChanged`] if it has another.
    #[boxed]
    pub async fn change_access_if_policy_is(
        &self,
        name: &str,
        revision: &str,
        change: &AccessChange,
    ) -> Result<(), AuthError> {
        self.revise("rights", &IfPolicyIs { name, revision, change }).await
    }
}

struct IfPolicyIs<'a> {
    name: &'a str,
    revision: &'a str,
    change: &'a AccessChange,
}

#[boxed]
impl Edit for IfPolicyIs<'_> {
    type Outcome = ();

    async fn write(&self, keys: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        let name = self.name;
        if policy(name, &load::<StoredPolicy>(txn, name).await?).revision != self.revision {
            let message = format!("the policy '{name}' has changed since it was read");
            let error = Error::new(Code::PreconditionFailed, name, message);
            return Err(error.with_reason(Reason::RevisionChanged).into());
        }
        self.change.write(keys, txn).await
    }
}

#[boxed]
impl Edit for AccessChange {
    type Outcome = ();

    async fn write(&self, keys: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        let created_seconds = keys.clock.now().seconds;
        match self {
            Self::CreateGroup(name, description) => {
                if description.len() > DESCRIPTION_BYTES {
                    let message = format!("the description of a group can have {DESCRIPTION_BYTES} bytes");
                    return Err(Error::new(Code::LimitExceeded, name, message).into());
                }
                let (id, description) = (keys.new_id(), description.clone());
                let group = StoredGroup { id, created_seconds, description, rights: StoredRights::default() };
                create(txn, name, &group, Reason::GroupExists).await
            }
            Self::DeleteGroup(name) => {
                let link = Link::new(name, changeable::<StoredGroup>(txn, name).await?.id);
                let members = KeyRange::prefix(&record::member(&link, ""));
                for (key, _) in txn.scan(&members, ScanOptions::first(DELETED_MEMBERS).keys_only()).await? {
                    txn.delete(key);
                }
                txn.delete(record::group(name));
                delete_bindings(txn, name).await
            }
            Self::AddMember(group, user) => set_member(txn, group, user, true).await,
            Self::RemoveMember(group, user) => set_member(txn, group, user, false).await,
            Self::CreatePolicy(name, document) => {
                let policy = StoredPolicy { id: keys.new_id(), created_seconds, json: document.to_json() };
                create(txn, name, &policy, Reason::PolicyExists).await
            }
            Self::UpdatePolicy(name, document) => {
                let policy = StoredPolicy { json: document.to_json(), ..changeable(txn, name).await? };
                txn.put(record::policy(name), record::encode(&policy));
                Ok(())
            }
            Self::DeletePolicy(name) => {
                changeable::<StoredPolicy>(txn, name).await?;
                txn.delete(record::policy(name));
                Ok(())
            }
            Self::Attach(subject, name) | Self::Detach(subject, name) => {
                let link = Link::new(name, load::<StoredPolicy>(txn, name).await?.id);
                let (is_given, what) = (matches!(self, Self::Attach(..)), format!("policy '{name}'"));
                edit_rights(txn, subject, |rights| set(&mut rights.policies, link, is_given, subject, &what))
                    .await
            }
            Self::Grant(subject, grant)
            | Self::DelegatedGrant(subject, grant)
            | Self::Revoke(subject, grant) => {
                let (is_given, what) = (!matches!(self, Self::Revoke(..)), format!("role {grant}"));
                let mut grant = StoredGrant::new(grant);
                grant.is_delegated = matches!(self, Self::DelegatedGrant(..));
                edit_rights(txn, subject, |rights| {
                    set_grant(&mut rights.grants, grant, is_given, subject, &what)
                })
                .await
            }
        }
    }
}

async fn create<T: Named>(
    txn: &mut dyn Transaction,
    name: &str,
    stored: &T,
    exists: Reason,
) -> Result<(), AuthError> {
    let kind = T::KIND;
    if name.is_empty() || name.len() > NAME_BYTES || name.contains(|c: char| c == '/' || c.is_control()) {
        let message = format!(
            "'{}' is not the name of a {kind}: 1 to {NAME_BYTES} bytes without '/' and control characters",
            name.escape_debug()
        );
        return Err(Error::new(Code::InvalidName, name, message).into());
    }
    if find::<T>(txn, name).await?.is_some() {
        return Err(Error::new(Code::UserExists, name, format!("{kind} '{name}' already exists"))
            .with_reason(exists)
            .into());
    }
    txn.put(T::key(name), record::encode(stored));
    Ok(())
}

/// Loads a group or a policy that is not built in.
async fn changeable<T: Named>(txn: &dyn Transaction, name: &str) -> Result<T, AuthError> {
    if T::built_in(name).is_some() {
        let message = format!("the {} '{name}' is built in: it cannot be replaced or deleted", T::KIND);
        return Err(Error::new(Code::InvalidArgument, name, message).into());
    }
    load(txn, name).await
}

/// Adds a grant or removes it. The admins of each repository have a limit of their own, so that they use up nobody else's.
fn set_grant(
    all: &mut Vec<StoredGrant>,
    grant: StoredGrant,
    is_given: bool,
    subject: &Subject,
    what: &str,
) -> Result<(), Error> {
    if let Some(index) = all.iter().position(|known| known.is_same(&grant)) {
        match is_given {
            true => all[index].is_delegated &= grant.is_delegated,
            false => drop(all.remove(index)),
        }
        return Ok(());
    }
    let mut counted: Vec<_> = all.iter().filter(|known| known.counted_for() == grant.counted_for()).collect();
    set(&mut counted, &grant, is_given, subject, what)?;
    all.push(grant);
    Ok(())
}

/// Adds an item to a list, or removes it.
fn set<T: PartialEq>(
    list: &mut Vec<T>,
    item: T,
    is_given: bool,
    subject: &Subject,
    what: &str,
) -> Result<(), Error> {
    let (kind, name) = match subject {
        Subject::User(name) => ("user", name),
        Subject::Group(name) => ("group", name),
    };
    match (list.iter().position(|other| *other == item), is_given) {
        (Some(_), true) => {}
        (Some(index), false) => drop(list.remove(index)),
        (None, true) if list.len() < MAX_LINKS => list.push(item),
        (None, true) => {
            let message =
                format!("{kind} '{name}' cannot get the {what}: it has {MAX_LINKS}, which is the limit");
            return Err(Error::new(Code::LimitExceeded, name, message));
        }
        (None, false) => {
            return Err(Error::new(
                Code::SettingNotFound,
                name,
                format!("{kind} '{name}' does not have the {what}"),
            ));
        }
    }
    Ok(())
}

async fn edit_rights(
    txn: &mut dyn Transaction,
    subject: &Subject,
    edit: impl FnOnce(&mut StoredRights) -> Result<(), Error>,
) -> Result<(), AuthError> {
    match subject {
        Subject::Group(name) => {
            let mut group: StoredGroup = load(txn, name).await?;
            group.rights.policies = live::<StoredPolicy>(txn, &group.rights.policies).await?;
            edit(&mut group.rights)?;
            txn.put(record::group(name), record::encode(&group));
            Ok(())
        }
        Subject::User(name) => {
            let before = load_user(txn, name).await?;
            let mut rights = before.rights.clone().unwrap_or_default();
            rights.policies = live::<StoredPolicy>(txn, &rights.policies).await?;
            edit(&mut rights)?;
            let mut user = before.clone();
            user.rights = Some(rights);
            save_user(txn, name, &before, &user);
            Ok(())
        }
    }
}

async fn set_member(
    txn: &mut dyn Transaction,
    group: &str,
    name: &str,
    is_member: bool,
) -> Result<(), AuthError> {
    let link = Link::new(group, load::<StoredGroup>(txn, group).await?.id);
    let before = load_user(txn, name).await?;
    let mut user = before.clone();
    user.groups = live::<StoredGroup>(txn, &before.groups).await?;
    // An administrator's decision also settles an unconfirmed membership.
    let is_it = |known: &Link| known.name == group && known.id == link.id;
    if user.unconfirmed_groups.iter().any(is_it) && !user.groups.iter().any(is_it) {
        user.groups.push(link.clone());
    }
    user.unconfirmed_groups.retain(|known| !is_it(known));
    user.groups.iter_mut().filter(|known| known.name == group).for_each(|known| *known = link.clone());
    set(&mut user.groups, link, is_member, &Subject::User(name.to_owned()), &format!("group '{group}'"))?;
    save_user(txn, name, &before, &user);
    Ok(())
}

/// Writes a user with the rows of its groups.
pub(crate) fn save_user(txn: &mut dyn Transaction, name: &str, before: &StoredUser, user: &StoredUser) {
    for link in before.groups.iter().filter(|link| !user.groups.contains(link)) {
        txn.delete(record::member(link, name));
    }
    for link in user.groups.iter().filter(|link| !before.groups.contains(link)) {
        txn.put(record::member(link, name), Bytes::from_static(record::NOTHING));
    }
    txn.put(record::user(name), user.encode_value());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_admins_of_one_repository_use_up_no_other_grants() {
        let (mut all, group) = (Vec::new(), Subject::Group("finance".to_owned()));
        let mut give = |repository: &str, number: usize, is_delegated: bool| {
            let mut grant =
                StoredGrant::new(&Grant::new("reader", repository, "", &format!("{number}/")).unwrap());
            grant.is_delegated = is_delegated;
            set_grant(&mut all, grant, true, &group, "role").is_ok()
        };
        assert_eq!((0..=MAX_LINKS).filter(|number| give("sandbox", *number, true)).count(), MAX_LINKS);
        assert!(give("ledger", 0, true) && give("sandbox", MAX_LINKS, false));
    }
}
