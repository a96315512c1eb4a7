//! Users and their keys.

#[cfg(test)]
mod tests;

use braid_boxed::boxed;
use braid_kv::{ScanOptions, Snapshot, Transaction};
use braid_policy::Grant;
use braid_types::{Code, Error, Time};
use bytes::Bytes;

use crate::access::{Edit, MAX_LINKS};
use crate::change::{Change, carry_out};
use crate::identities::unindex;
use crate::keys::{Keys, check_new_user};
use crate::record::{self, StoredGrant, StoredKey, StoredRights, StoredUser};
use crate::{AuthError, NewKey, last_use, loader};

/// Maximum number of users or keys per page.
pub const MAX_LISTED: usize = 1000;

/// Maximum number of keys per user.
const MAX_KEYS: usize = 100;

/// A user of the service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct User {
    /// 1 to 255 bytes without control characters.
    pub name: String,
    /// Creation time.
    pub created: Time,
    /// Whether it is suspended.
    pub is_suspended: bool,
}

impl User {
    pub(crate) fn new(name: String, stored: &StoredUser) -> Self {
        Self { name, created: stored.created(), is_suspended: stored.is_suspended }
    }
}

/// An access key without its secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyInfo {
    /// Its id.
    pub id: String,
    /// Its owner.
    pub user: String,
    /// Creation time.
    pub created: Time,
    /// The time from which it is refused.
    pub expires: Option<Time>,
    /// Its last use. Other processes report theirs with a delay.
    pub last_used: Option<Time>,
}

/// Selects a page of a list.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Span<'a> {
    /// Only names that begin with it.
    pub prefix: &'a str,
    /// Only names after it.
    pub after: &'a str,
    /// Maximum number of items, capped at [`MAX_LISTED`].
    pub limit: usize,
}

/// A page of a list, ordered by name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Part<T> {
    /// The items.
    pub items: Vec<T>,
    /// Whether more follow.
    pub more: bool,
}

impl Keys {
    /// Creates a user without a key. It has these grants, and no other permissions.
    ///
    /// # Errors
    /// [`AuthError::UserExists`].
    #[boxed]
    pub async fn create_user(&self, name: &str, grants: &[Grant]) -> Result<User, AuthError> {
        check_new_user(name)?;
        if grants.len() > MAX_LINKS {
            return Err(
                Error::new(Code::LimitExceeded, name, format!("a user can have {MAX_LINKS} grants")).into()
            );
        }
        let user = self.new_user(StoredRights {
            policies: Vec::new(),
            grants: grants.iter().map(StoredGrant::new).collect(),
        });
        let create = CreateUser(name, &user);
        match grants.is_empty() {
            true => carry_out(&self.kv, name, &create).await?,
            // Grants are cached by the revision.
            false => self.revise(name, &create).await?,
        }
        Ok(User::new(name.to_owned(), &user))
    }

    /// Creates a user of another system, without any permission. It keeps its age, and so stays the author of what it made there.
    ///
    /// # Errors
    /// [`AuthError::UserExists`].
    #[boxed]
    pub async fn import_user(&self, name: &str, created: Time) -> Result<(), AuthError> {
        check_new_user(name)?;
        let mut user = StoredUser::new(created);
        (user.id, user.rights) = (self.new_id(), Some(StoredRights::default()));
        carry_out(&self.kv, name, &CreateUser(name, &user)).await
    }

    /// Returns the user with this name.
    ///
    /// # Errors
    /// [`AuthError::UserNotFound`].
    #[boxed]
    pub async fn user(&self, name: &str) -> Result<User, AuthError> {
        load_user(&*self.kv.snapshot().await?, name).await
    }

    /// Lists users, ordered by name.
    #[boxed]
    pub async fn users(&self, span: Span<'_>) -> Result<Part<User>, AuthError> {
        let all = record::user_range(span.prefix).after(&record::user(span.after));
        let rows = self.rows(&all, span.limit).await?;
        part(rows, span.limit, |key, value| {
            let name = record::parse_user(key)?;
            let stored = StoredUser::decode_value(&name, value)?;
            Ok(User::new(name, &stored))
        })
    }

    /// Deletes a user with its keys and rights. Other nodes may accept these keys for a few more seconds.
    ///
    /// # Errors
    /// [`AuthError::UserNotFound`]; a refusal if it is the last administrator.
    #[boxed]
    pub async fn delete_user(&self, name: &str) -> Result<(), AuthError> {
        let keys = keys_of(&*self.reads().await?, name).await?;
        self.revise(name, &DeleteUser(name)).await?;
        keys.iter().for_each(|(id, _)| self.cache.remove(id));
        Ok(())
    }

    /// Gives a [new key](Self::new_key) to an existing user.
    ///
    /// # Errors
    /// [`AuthError::UserNotFound`]; [`AuthError::TooManyKeys`].
    #[boxed]
    pub async fn add_key(&self, user: &str, key: &NewKey, expires: Option<Time>) -> Result<(), AuthError> {
        carry_out(&self.kv, user, &CreateKey { keys: self, user, key, expires }).await
    }

    /// Returns one of a user's keys.
    ///
    /// # Errors
    /// [`AuthError::KeyNotFound`], [`AuthError::UserNotFound`].
    #[boxed]
    pub async fn key_of(&self, user: &str, id: &str) -> Result<KeyInfo, AuthError> {
        let found = self.keys_of(user, Span { prefix: id, after: "", limit: 1 }).await?;
        found.items.into_iter().find(|key| key.id == id).ok_or_else(|| no_key(user, id))
    }

    /// Lists a user's keys, ordered by id.
    ///
    /// # Errors
    /// [`AuthError::UserNotFound`].
    #[boxed]
    pub async fn keys_of(&self, user: &str, span: Span<'_>) -> Result<Part<KeyInfo>, AuthError> {
        let txn = self.reads().await?;
        loader::load_user(&*txn, user).await?;
        let mut keys = keys_of(&*txn, user).await?;
        keys.retain(|(id, _)| id.starts_with(span.prefix) && id.as_str() > span.after);
        let (more, mut items) = (keys.len() > span.limit, Vec::new());
        keys.truncate(span.limit);
        let uses = txn.get_many(&keys.iter().map(|(id, _)| record::last_use(id)).collect::<Vec<_>>()).await?;
        for ((id, key), used) in keys.into_iter().zip(uses) {
            let last_used = last_use::decode(&id, used.as_ref())?.max(self.uses.0.lock().get(&id).copied());
            items.push(KeyInfo {
                id,
                created: key.created(),
                expires: key.expires(),
                user: key.user,
                last_used,
            });
        }
        Ok(Part { items, more })
    }

    /// Deletes one of a user's keys. Other nodes may accept it for a few more seconds.
    ///
    /// # Errors
    /// [`AuthError::KeyNotFound`]; a refusal if the last administrator could no longer sign in.
    #[boxed]
    pub async fn delete_key(&self, user: &str, id: &str) -> Result<(), AuthError> {
        self.revise(id, &DeleteKey { user, id }).await?;
        self.cache.remove(id);
        Ok(())
    }

    async fn rows(&self, range: &braid_kv::KeyRange, limit: usize) -> Result<Vec<(Bytes, Bytes)>, AuthError> {
        let options = ScanOptions::first(limit.min(MAX_LISTED) + 1);
        Ok(self.kv.snapshot().await?.scan(range, options).await?)
    }
}

async fn load_user(snapshot: &dyn Snapshot, name: &str) -> Result<User, AuthError> {
    let value = snapshot.get(&record::user(name)).await?;
    let value = value.ok_or_else(|| AuthError::UserNotFound { name: name.to_owned() })?;
    Ok(User::new(name.to_owned(), &StoredUser::decode_value(name, &value)?))
}

/// Builds a page from the rows of a scan for `limit + 1` rows.
fn part<T>(
    mut rows: Vec<(Bytes, Bytes)>,
    limit: usize,
    read: impl Fn(&[u8], &[u8]) -> Result<T, AuthError>,
) -> Result<Part<T>, AuthError> {
    let limit = limit.min(MAX_LISTED);
    let more = rows.len() > limit;
    rows.truncate(limit);
    let items = rows.iter().map(|(key, value)| read(key, value)).collect::<Result<_, _>>()?;
    Ok(Part { items, more })
}

/// Reads all keys of a user, ordered by id.
pub(crate) async fn keys_of(
    txn: &dyn Transaction,
    user: &str,
) -> Result<Vec<(String, StoredKey)>, AuthError> {
    // Keys that are created without a server are not counted against the limit.
    let rows =
        txn.scan(&record::owned_range(user, ""), ScanOptions::first(100 * MAX_KEYS).keys_only()).await?;
    let ids = rows.iter().map(|(row, _)| record::parse_owned(user, row)).collect::<Result<Vec<_>, _>>()?;
    let values = txn.get_many(&ids.iter().map(|id| record::key(id)).collect::<Vec<_>>()).await?;
    let found = ids.into_iter().zip(values).filter_map(|(id, value)| Some((id, value?)));
    found.map(|(id, value)| StoredKey::decode_value(&id, &value).map(|key| (id, key))).collect()
}

struct CreateUser<'a>(&'a str, &'a StoredUser);

#[boxed]
impl Edit for CreateUser<'_> {
    type Outcome = ();

    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(&self, _: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        self.attempt(txn, false).await
    }
}

#[boxed]
impl Change for CreateUser<'_> {
    type Answer = ();

    async fn attempt(&self, txn: &mut dyn Transaction, again: bool) -> Result<(), AuthError> {
        let Self(name, user) = *self;
        match loader::find_user(txn, name).await? {
            Some(found) if again && found.id == user.id => {}
            Some(_) => return Err(AuthError::UserExists { name: name.to_owned() }),
            None => txn.insert(record::user(name), user.encode_value()),
        }
        Ok(())
    }
}

struct DeleteUser<'a>(&'a str);

#[boxed]
impl Edit for DeleteUser<'_> {
    type Outcome = ();

    async fn write(&self, _: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        remove_user(txn, self.0).await
    }
}

/// Deletes the records of a user. Those of its tokens are void, and go when they expire.
pub(crate) async fn remove_user(txn: &mut dyn Transaction, name: &str) -> Result<(), AuthError> {
    let user = loader::load_user(txn, name).await?;
    for group in &user.groups {
        txn.delete(record::member(group, name));
    }
    for (id, _) in keys_of(txn, name).await? {
        delete_key(txn, name, &id);
    }
    txn.delete(record::user(name));
    txn.delete(record::revocations(name));
    unindex(txn, name, &user).await
}

struct CreateKey<'a> {
    user: &'a str,
    key: &'a NewKey,
    expires: Option<Time>,
    keys: &'a Keys,
}

#[boxed]
impl Change for CreateKey<'_> {
    type Answer = ();

    async fn attempt(&self, txn: &mut dyn Transaction, _: bool) -> Result<(), AuthError> {
        loader::load_user(txn, self.user).await?;
        // A concurrent deletion of the user would leave the key without an owner.
        txn.lock(record::user(self.user));
        let owned = record::owned_range(self.user, "");
        if txn.scan(&owned, ScanOptions::first(MAX_KEYS)).await?.len() == MAX_KEYS {
            return Err(AuthError::TooManyKeys { user: self.user.to_owned(), limit: MAX_KEYS });
        }
        self.keys.put(txn, self.user, self.key, self.expires).await
    }
}

pub(crate) struct DeleteKey<'a> {
    pub(crate) user: &'a str,
    pub(crate) id: &'a str,
}

#[boxed]
impl Edit for DeleteKey<'_> {
    type Outcome = ();

    async fn write(&self, _: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        txn.get(&record::owned(self.user, self.id)).await?.ok_or_else(|| no_key(self.user, self.id))?;
        delete_key(txn, self.user, self.id);
        Ok(())
    }
}

fn delete_key(txn: &mut dyn Transaction, user: &str, id: &str) {
    [record::owned(user, id), record::key(id), record::last_use(id)]
        .into_iter()
        .for_each(|key| txn.delete(key));
}

fn no_key(user: &str, id: &str) -> AuthError {
    AuthError::KeyNotFound { user: user.to_owned(), id: id.to_owned() }
}
