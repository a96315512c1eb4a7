//! Groups, policies and grants.

mod change;
mod ending;
mod rehearsal;
mod revision;
#[cfg(test)]
mod tests;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Mode, ScanOptions, Transaction};
use braid_policy::{BUILT_IN_GROUPS, Grant, built_in_policies};
use braid_types::{Code, Error, Reason, RepositoryName, Time};

pub use self::change::AccessChange;
pub(crate) use self::change::{MAX_LINKS, NAME_BYTES, save_user};
pub(crate) use self::revision::Edit;
use crate::cache::Grants;
use crate::loader::{Known, Loader, Named, find, load_user};
use crate::record::{
    self, Link, StoredGrant, StoredGroup, StoredPolicy, StoredRevision, StoredRights, StoredUser,
};
use crate::users::{MAX_LISTED, Part, Span, User};
use crate::{AuthError, Keys};

/// Who is given a policy or a grant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Subject {
    /// A user.
    User(String),
    /// A group.
    Group(String),
}

/// A group of users.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Group {
    /// 1 to 255 bytes without `/` and control characters.
    pub name: String,
    /// May be empty.
    pub description: String,
    /// Creation time; the epoch if it is built in.
    pub created: Time,
}

/// A policy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Policy {
    /// As that of a group.
    pub name: String,
    /// Its statements, as [`Document::parse`](braid_policy::Document::parse) reads them.
    pub json: String,
    /// Creation time; the epoch if it is built in.
    pub created: Time,
    /// It changes with the statements, and differs from that of a deleted policy of the same name.
    pub revision: String,
}

/// What a user or a group was given. Each list is ordered by name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Access {
    /// Tells the user or the group from deleted ones of its name.
    pub id: u64,
    /// Whether it is a suspended user.
    pub is_suspended: bool,
    /// The identity of a user from OIDC or a certificate; otherwise empty.
    pub origin: String,
    /// The groups of a user.
    pub groups: Vec<Group>,
    /// The policies.
    pub policies: Vec<Policy>,
    /// The grants, oldest first.
    pub grants: Vec<Grant>,
}

fn group(name: &str, stored: &StoredGroup) -> Group {
    let created = Time::from_seconds(stored.created_seconds);
    Group { name: name.to_owned(), description: stored.description.clone(), created }
}

fn policy(name: &str, stored: &StoredPolicy) -> Policy {
    Policy {
        name: name.to_owned(),
        json: stored.json.clone(),
        created: Time::from_seconds(stored.created_seconds),
        revision: hex::encode(&record::digest(&[&stored.id.to_string(), &stored.json])[..8]),
    }
}

impl Keys {
    /// Returns a group.
    #[boxed]
    pub async fn group(&self, name: &str) -> Result<Group, AuthError> {
        Ok(group(name, &load(&*self.reads().await?, name).await?))
    }

    /// Lists groups, ordered by name.
    #[boxed]
    pub async fn groups(&self, span: Span<'_>) -> Result<Part<Group>, AuthError> {
        self.list(span, &BUILT_IN_GROUPS.map(|(name, _)| name), group).await
    }

    /// Returns a policy.
    #[boxed]
    pub async fn policy(&self, name: &str) -> Result<Policy, AuthError> {
        Ok(policy(name, &load(&*self.reads().await?, name).await?))
    }

    /// Lists policies, ordered by name.
    #[boxed]
    pub async fn policies(&self, span: Span<'_>) -> Result<Part<Policy>, AuthError> {
        self.list(span, &built_in_policies().collect::<Vec<_>>(), policy).await
    }

    /// Lists the members of a group, ordered by name.
    #[boxed]
    pub async fn members(&self, name: &str, span: Span<'_>) -> Result<Part<User>, AuthError> {
        let txn = self.reads().await?;
        let link = Link::new(name, load::<StoredGroup>(&*txn, name).await?.id);
        let mut names = names(&*txn, span, |user| record::member(&link, user)).await?;
        let more = cut(&mut names, span);
        let keys: Vec<_> = names.iter().map(|name| record::user(name)).collect();
        let mut items = Vec::new();
        for (name, value) in names.into_iter().zip(txn.get_many(&keys).await?) {
            let stored = value.map(|value| StoredUser::decode_value(&name, &value)).transpose()?;
            items.extend(stored.map(|stored| User::new(name, &stored)));
        }
        Ok(Part { items, more })
    }

    /// Returns what a user or a group was given; if `is_effective`, with what a user has through its groups.
    #[boxed]
    pub async fn access(&self, subject: &Subject, is_effective: bool) -> Result<Access, AuthError> {
        let (txn, mut access) = (self.reads().await?, Access::default());
        let rights = match subject {
            Subject::Group(name) => {
                let group = load::<StoredGroup>(&*txn, name).await?;
                access.id = group.id;
                group.rights
            }
            Subject::User(name) => {
                let user = load_user(&*txn, name).await?;
                let mut groups = Known::default();
                let groups = groups.follow(&*txn, &user.groups).await?;
                access.groups = groups.into_iter().map(|(link, stored)| group(&link.name, stored)).collect();
                (access.id, access.is_suspended) = (user.id, user.is_suspended);
                user.identity().unwrap_or(&user.origin).clone_into(&mut access.origin);
                if is_effective {
                    Loader::default().given(&*txn, &user).await?
                } else {
                    user.rights.unwrap_or_default()
                }
            }
        };
        let mut policies = Known::default();
        let policies = policies.follow(&*txn, &rights.policies).await?;
        access.policies = policies.into_iter().map(|(link, stored)| policy(&link.name, stored)).collect();
        access.grants = rights.grants.iter().map(StoredGrant::grant).collect::<Result<_, _>>()?;
        access.groups.sort_by(|one, other| one.name.cmp(&other.name));
        access.policies.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(access)
    }

    /// Returns the groups, then the users, that a policy is attached to.
    #[boxed]
    pub async fn policy_holders(&self, name: &str) -> Result<Vec<Subject>, AuthError> {
        let txn = self.reads().await?;
        let id = load::<StoredPolicy>(&*txn, name).await?.id;
        let holds =
            |rights: &StoredRights| rights.policies.iter().any(|link| link.name == name && link.id == id);
        Ok(find_subjects(&*txn, &holds).await?.into_iter().map(|(subject, _)| subject).collect())
    }

    /// Returns the grants of all groups, then of all users.
    #[boxed]
    pub async fn grants(&self) -> Result<Vec<(Subject, Grant)>, AuthError> {
        all_grants(&*self.reads().await?).await
    }

    /// Returns the grants that name a repository, also by a pattern. While no permission changes, it reads only the revision.
    #[boxed]
    pub async fn grants_on(&self, repository: &RepositoryName) -> Result<Vec<(Subject, Grant)>, AuthError> {
        let (now, txn) = (self.moment(), self.reads().await?);
        let revision = StoredRevision::decode_value(txn.get(record::REVISION).await?.as_deref())?.number;
        let all = match self.cache.grants(revision, now) {
            Some(cached) => cached,
            None => {
                let all = Grants::from(all_grants(&*txn).await?);
                self.cache.insert_grants(revision, now, &all);
                all
            }
        };
        Ok(all.iter().filter(|(_, grant)| grant.names(repository)).cloned().collect())
    }

    /// Begins a transaction that only reads.
    pub(crate) async fn reads(&self) -> Result<Box<dyn Transaction>, AuthError> {
        Ok(self.kv.begin(Mode::Optimistic).await?)
    }

    async fn list<T: Named, V>(
        &self,
        span: Span<'_>,
        built_in: &[&str],
        view: fn(&str, &T) -> V,
    ) -> Result<Part<V>, AuthError> {
        let txn = self.reads().await?;
        let mut names = names(&*txn, span, T::key).await?;
        let built_in = built_in.iter().filter(|name| name.starts_with(span.prefix) && **name > span.after);
        names.extend(built_in.map(|name| (*name).to_owned()));
        names.sort_unstable();
        names.dedup();
        let (more, mut known) = (cut(&mut names, span), Known::default());
        known.load(&*txn, names.iter().map(String::as_str).collect()).await?;
        Ok(Part { items: names.iter().filter_map(|name| Some(view(name, known.get(name)?))).collect(), more })
    }
}

async fn all_grants(txn: &dyn Transaction) -> Result<Vec<(Subject, Grant)>, AuthError> {
    let mut all = Vec::new();
    for (subject, rights) in find_subjects(txn, &|rights: &StoredRights| !rights.grants.is_empty()).await? {
        for grant in &rights.grants {
            all.push((subject.clone(), grant.grant()?));
        }
    }
    Ok(all)
}

/// Reads all groups, then all users. Returns those whose own rights are wanted.
async fn find_subjects(
    txn: &dyn Transaction,
    is_wanted: &(dyn Fn(&StoredRights) -> bool + Sync),
) -> Result<Vec<(Subject, StoredRights)>, AuthError> {
    let mut all = Vec::new();
    for (empty, is_group) in [(record::group(""), true), (record::user(""), false)] {
        let mut rest = KeyRange::prefix(&empty);
        loop {
            let page = txn.scan(&rest, ScanOptions::first(MAX_LISTED)).await?;
            let Some((last, _)) = page.last() else { break };
            rest = rest.after(last);
            for (key, value) in &page {
                let name = record::name_after(&empty, key)?;
                let (rights, subject) = match is_group {
                    true => (record::decode::<StoredGroup>(&name, value)?.rights, Subject::Group(name)),
                    false => (
                        StoredUser::decode_value(&name, value)?.rights.unwrap_or_default(),
                        Subject::User(name),
                    ),
                };
                if is_wanted(&rights) {
                    all.push((subject, rights));
                }
            }
        }
    }
    Ok(all)
}

/// Returns the stored names of a page, and the one after it.
async fn names(
    txn: &dyn Transaction,
    span: Span<'_>,
    key: impl Fn(&str) -> bytes::Bytes,
) -> Result<Vec<String>, AuthError> {
    let range = KeyRange::prefix(&key(span.prefix)).after(&key(span.after));
    let rows = txn.scan(&range, ScanOptions::first(span.limit.min(MAX_LISTED) + 1).keys_only()).await?;
    rows.iter().map(|(row, _)| record::name_after(&key(""), row)).collect()
}

/// Cuts names to a page. Returns whether there were more.
fn cut(names: &mut Vec<String>, span: Span<'_>) -> bool {
    let (limit, count) = (span.limit.min(MAX_LISTED), names.len());
    names.truncate(limit);
    count > limit
}

pub(crate) async fn load<T: Named>(txn: &dyn Transaction, name: &str) -> Result<T, AuthError> {
    let reason = if T::KIND == StoredGroup::KIND { Reason::GroupNotFound } else { Reason::PolicyNotFound };
    let missing = || Error::new(Code::SettingNotFound, name, format!("there is no {} '{name}'", T::KIND));
    find(txn, name).await?.ok_or_else(|| missing().with_reason(reason).into())
}
