//! Reading users, groups and policies in one transaction, and the rights that follow from them.

use std::collections::HashMap;
use std::sync::Arc;

use braid_kv::Transaction;
use braid_policy::{Document, Rights, Rules};
use bytes::Bytes;
use prost::Message;

use crate::AuthError;
use crate::cache::Cache;
use crate::record::{self, Link, StoredGroup, StoredPolicy, StoredRights, StoredUser};

/// Users with their names.
pub(crate) type Users = Vec<(String, StoredUser)>;

/// A group or a policy.
pub(crate) trait Named: Message + Default + Clone {
    const KIND: &str;

    fn key(name: &str) -> Bytes;
    fn built_in(name: &str) -> Option<Self>;
    fn id(&self) -> u64;
}

macro_rules! named {
    ($type:ty, $kind:ident) => {
        impl Named for $type {
            const KIND: &str = stringify!($kind);

            fn key(name: &str) -> Bytes {
                record::$kind(name)
            }

            fn built_in(name: &str) -> Option<Self> {
                <$type>::built_in(name)
            }

            fn id(&self) -> u64 {
                self.id
            }
        }
    };
}

named!(StoredGroup, group);
named!(StoredPolicy, policy);

/// Records that were read already, by name.
pub(crate) struct Known<T>(HashMap<String, Option<T>>);

impl<T> Default for Known<T> {
    fn default() -> Self {
        Self(HashMap::new())
    }
}

impl<T: Named> Known<T> {
    /// Reads those of the names that are not known, in one request.
    pub(crate) async fn load(
        &mut self,
        txn: &dyn Transaction,
        mut names: Vec<&str>,
    ) -> Result<(), AuthError> {
        names.retain(|name| !self.0.contains_key(*name));
        names.sort_unstable();
        names.dedup();
        if names.is_empty() {
            return Ok(());
        }
        let keys: Vec<Bytes> = names.iter().map(|name| T::key(name)).collect();
        for (name, value) in names.into_iter().zip(txn.get_many(&keys).await?) {
            let stored =
                value.map(|value| record::decode(&format!("{} {name}", T::KIND), &value)).transpose()?;
            self.0.insert(name.to_owned(), stored.or_else(|| T::built_in(name)));
        }
        Ok(())
    }

    pub(crate) fn get(&self, name: &str) -> Option<&T> {
        self.0.get(name)?.as_ref()
    }

    /// Returns the links that are not void, with their records.
    pub(crate) async fn follow<'a>(
        &'a mut self,
        txn: &dyn Transaction,
        links: &'a [Link],
    ) -> Result<Vec<(&'a Link, &'a T)>, AuthError> {
        self.load(txn, links.iter().map(|link| link.name.as_str()).collect()).await?;
        let follow = |link: &'a Link| {
            self.get(&link.name).filter(|found| found.id() == link.id).map(|found| (link, found))
        };
        Ok(links.iter().filter_map(follow).collect())
    }
}

/// Reads a group or a policy.
pub(crate) async fn find<T: Named>(txn: &dyn Transaction, name: &str) -> Result<Option<T>, AuthError> {
    let mut known = Known::<T>::default();
    known.load(txn, vec![name]).await?;
    Ok(known.get(name).cloned())
}

/// Returns the links that are not void.
pub(crate) async fn live<T: Named>(txn: &dyn Transaction, links: &[Link]) -> Result<Vec<Link>, AuthError> {
    Ok(Known::<T>::default().follow(txn, links).await?.into_iter().map(|(link, _)| link.clone()).collect())
}

pub(crate) async fn find_user(txn: &dyn Transaction, name: &str) -> Result<Option<StoredUser>, AuthError> {
    txn.get(&record::user(name)).await?.map(|value| StoredUser::decode_value(name, &value)).transpose()
}

/// Returns those of the users that exist, in one request.
pub(crate) async fn find_users(txn: &dyn Transaction, names: &[String]) -> Result<Users, AuthError> {
    if names.is_empty() {
        return Ok(Vec::new());
    }
    let keys: Vec<Bytes> = names.iter().map(|name| record::user(name)).collect();
    let (values, mut users) = (txn.get_many(&keys).await?, Vec::new());
    for (name, value) in names.iter().zip(values) {
        if let Some(value) = value {
            users.push((name.clone(), StoredUser::decode_value(name, &value)?));
        }
    }
    Ok(users)
}

pub(crate) async fn load_user(txn: &dyn Transaction, name: &str) -> Result<StoredUser, AuthError> {
    find_user(txn, name).await?.ok_or_else(|| AuthError::UserNotFound { name: name.to_owned() })
}

/// Computes the rights of users. Each group and policy is read once.
#[derive(Default)]
pub(crate) struct Loader {
    groups: Known<StoredGroup>,
    policies: Known<StoredPolicy>,
}

impl Loader {
    /// Returns all that a user was given, itself and through its groups.
    pub(crate) async fn given(
        &mut self,
        txn: &dyn Transaction,
        user: &StoredUser,
    ) -> Result<StoredRights, AuthError> {
        let mut all = user.rights.clone().unwrap_or_default();
        for (_, group) in self.groups.follow(txn, &user.groups).await? {
            all.policies.extend(group.rights.policies.iter().cloned());
            all.grants.extend(group.rights.grants.iter().cloned());
        }
        all.policies.sort_by(|one, other| (&one.name, one.id).cmp(&(&other.name, other.id)));
        all.policies.dedup();
        Ok(all)
    }

    pub(crate) async fn rights(
        &mut self,
        txn: &dyn Transaction,
        cache: &Cache,
        name: &str,
        user: &StoredUser,
    ) -> Result<Rights, AuthError> {
        if user.is_suspended {
            return Ok(Rights::new([]));
        }
        let (given, mut sources) = (self.given(txn, user).await?, Vec::new());
        for stored in &given.grants {
            let grant = stored.grant().map_err(|error| unreadable(name, &error))?;
            sources.push(Arc::new(if stored.is_delegated {
                grant.delegated_rules()
            } else {
                grant.rules(name)
            }));
        }
        for (link, policy) in self.policies.follow(txn, &given.policies).await? {
            sources.push(rules(cache, &link.name, &policy.json, name)?);
        }
        for (Link { name: group, .. }, stored) in self.groups.follow(txn, &user.unconfirmed_groups).await? {
            let reason = format!(
                "kept from the group '{group}' until a sign-in has the groups claim, or an administrator runs `braid group remove`"
            );
            for (link, policy) in self.policies.follow(txn, &stored.rights.policies).await? {
                sources.push(Arc::new(rules(cache, &link.name, &policy.json, name)?.denies(&reason)));
            }
        }
        sources.push(Arc::new(Rules::of_own_tokens(name)));
        Ok(Rights::new(sources))
    }
}

fn rules(cache: &Cache, policy: &str, json: &str, user: &str) -> Result<Arc<Rules>, AuthError> {
    if let Some(rules) = cache.rules(policy, json) {
        return Ok(rules);
    }
    let document = Document::parse(json).map_err(|error| unreadable(policy, &error))?;
    let rules = Arc::new(document.rules(policy, user));
    if !document.names_user() {
        cache.insert_rules(policy, json, Arc::clone(&rules));
    }
    Ok(rules)
}

/// What this version cannot read may deny, so its users are refused.
fn unreadable(name: &str, error: &braid_types::Error) -> AuthError {
    AuthError::Corrupt { record: format!("rights of {name}"), reason: error.to_string() }
}
