//! Which claims lead into which groups.
//!
//! A claim makes a member only through a binding of the group. An ordinary group begins with one binding: its own name, from the
//! installation's first issuer. A built-in group begins with none.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions, Transaction};
use braid_types::{Code, Error};
use bytes::Bytes;

use crate::access::{Edit, MAX_LINKS, NAME_BYTES, load, save_user};
use crate::loader::{Known, find_users};
use crate::record::{self, Link, StoredBinding, StoredBindings, StoredFirstIssuer, StoredGroup, StoredNames};
use crate::users::MAX_LISTED;
use crate::{AuthError, Keys};

/// Maximum length of a bound claim, in bytes.
const CLAIM_BYTES: usize = 2048;

/// A value in an issuer's claim of groups.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Binding {
    /// The issuer's URL.
    pub issuer: String,
    /// The value.
    pub claim: String,
}

impl Keys {
    /// Returns the bindings of a group, oldest first.
    #[boxed]
    pub async fn bindings(&self, group: &str) -> Result<Vec<Binding>, AuthError> {
        let txn = self.reads().await?;
        let (_, bindings) = load_bindings(&*txn, group).await?;
        Ok(bindings
            .into_iter()
            .map(|stored| Binding { issuer: stored.issuer, claim: stored.claim })
            .collect())
    }

    /// Makes those who have a claim members of a group, from their next sign-in.
    #[boxed]
    pub async fn bind_group(&self, group: &str, binding: &Binding) -> Result<(), AuthError> {
        self.revise(group, &Bind { group, binding }).await
    }

    /// Ends a binding, and the memberships that only it gave. Returns the former members.
    ///
    /// # Errors
    /// [`Code::SettingNotFound`] if the claim does not lead into the group; a refusal if no administrator would be left.
    #[boxed]
    pub async fn unbind_group(&self, group: &str, binding: &Binding) -> Result<Vec<String>, AuthError> {
        self.revise(group, &Unbind { group, binding }).await
    }
}

/// Returns the memberships that an issuer's claims give, ordered by group.
pub(crate) async fn claimed_groups(
    txn: &dyn Transaction,
    issuer: &str,
    claims: &[String],
) -> Result<Vec<Link>, AuthError> {
    if claims.is_empty() {
        return Ok(Vec::new());
    }
    let mut names = BTreeSet::new();
    for claim in claims {
        let name = claim.strip_prefix('/').unwrap_or(claim);
        if name.len() <= NAME_BYTES {
            names.insert(name.to_owned());
        }
    }
    let keys: Vec<Bytes> = claims.iter().map(|claim| record::claim(issuer, claim)).collect();
    for value in txn.get_many(&keys).await? {
        names.extend(StoredNames::decode_value(value.as_deref())?.names);
    }
    let (mut known, wanted): (Known<StoredGroup>, Vec<&str>) =
        (Known::default(), names.iter().map(String::as_str).collect());
    known.load(txn, wanted).await?;
    let groups: Vec<Link> =
        names.iter().filter_map(|name| Some(Link::new(name, known.get(name)?.id))).collect();
    let (all, mut claimed) = (bindings_of(txn, &groups).await?, Vec::new());
    for (group, bindings) in groups.into_iter().zip(all) {
        let mut admitted: Vec<String> =
            claims.iter().filter(|claim| admits(&bindings, issuer, claim)).cloned().collect();
        admitted.sort_unstable();
        admitted.dedup();
        if !admitted.is_empty() {
            claimed.push(Link { is_claimed: true, claims: admitted, ..group });
        }
    }
    Ok(claimed)
}

fn admits(bindings: &[StoredBinding], issuer: &str, claim: &str) -> bool {
    bindings.iter().any(|binding| binding.admits(issuer, claim))
}

/// Returns the bindings of each group, in one request.
pub(crate) async fn bindings_of(
    txn: &dyn Transaction,
    groups: &[Link],
) -> Result<Vec<Vec<StoredBinding>>, AuthError> {
    let mut keys = vec![Bytes::from_static(record::FIRST_ISSUER)];
    keys.extend(groups.iter().map(|group| record::bindings(&group.name)));
    let values = txn.get_many(&keys).await?;
    let first = values[0]
        .as_deref()
        .map(|value| record::decode::<StoredFirstIssuer>("first issuer", value))
        .transpose()?;
    let mut all = Vec::new();
    for (group, value) in groups.iter().zip(&values[1..]) {
        let stored = decode(&group.name, value.as_deref())?.filter(|stored| stored.group_id == group.id);
        all.push(match (stored, &first) {
            (Some(stored), _) => stored.bindings,
            (None, Some(first)) if StoredGroup::built_in(&group.name).is_none() => {
                vec![StoredBinding::by_name(&first.url, &group.name)]
            }
            (None, _) => Vec::new(),
        });
    }
    Ok(all)
}

fn decode(group: &str, value: Option<&[u8]>) -> Result<Option<StoredBindings>, AuthError> {
    value.map(|value| record::decode(&format!("bindings of group {group}"), value)).transpose()
}

async fn load_bindings(txn: &dyn Transaction, name: &str) -> Result<(Link, Vec<StoredBinding>), AuthError> {
    let group = Link::new(name, load::<StoredGroup>(txn, name).await?.id);
    let bindings = bindings_of(txn, std::slice::from_ref(&group)).await?.remove(0);
    Ok((group, bindings))
}

pub(crate) fn save_bindings(txn: &mut dyn Transaction, group: &Link, bindings: Vec<StoredBinding>) {
    let stored = StoredBindings { group_id: group.id, bindings };
    txn.put(record::bindings(&group.name), record::encode(&stored));
}

/// Deletes the bindings of a group that is being deleted.
pub(crate) async fn delete_bindings(txn: &mut dyn Transaction, group: &str) -> Result<(), AuthError> {
    let value = txn.get(&record::bindings(group)).await?;
    let Some(stored) = decode(group, value.as_deref())? else { return Ok(()) };
    for binding in &stored.bindings {
        StoredNames::remove(txn, record::claim(&binding.issuer, &binding.claim), group).await?;
    }
    txn.delete(record::bindings(group));
    Ok(())
}

struct Bind<'a> {
    group: &'a str,
    binding: &'a Binding,
}

#[boxed]
impl Edit for Bind<'_> {
    type Outcome = ();

    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(&self, _: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        let Binding { issuer, claim } = self.binding;
        if claim.is_empty() || claim.len() > CLAIM_BYTES {
            let message = format!("the value of a claim must have 1 to {CLAIM_BYTES} bytes");
            return Err(Error::new(Code::InvalidArgument, "claim", message).into());
        }
        let (group, mut bindings) = load_bindings(txn, self.group).await?;
        if bindings.iter().any(|known| known.issuer == *issuer && known.claim == *claim) {
            return Ok(());
        }
        if bindings.len() >= MAX_LINKS {
            let message = format!("group '{}' has {MAX_LINKS} bindings, which is the limit", self.group);
            return Err(Error::new(Code::LimitExceeded, self.group, message).into());
        }
        bindings.push(StoredBinding { issuer: issuer.clone(), claim: claim.clone(), is_by_name: false });
        save_bindings(txn, &group, bindings);
        let key = record::claim(issuer, claim);
        let mut row = StoredNames::load(txn, &key).await?;
        row.add(self.group);
        row.save(txn, key);
        Ok(())
    }
}

struct Unbind<'a> {
    group: &'a str,
    binding: &'a Binding,
}

#[boxed]
impl Edit for Unbind<'_> {
    type Outcome = Vec<String>;

    async fn write(&self, _: &Keys, txn: &mut dyn Transaction) -> Result<Vec<String>, AuthError> {
        let Binding { issuer, claim } = self.binding;
        let (group, mut bindings) = load_bindings(txn, self.group).await?;
        if !admits(&bindings, issuer, claim) {
            let (name, claim) = (self.group, claim.escape_debug());
            let message = format!(
                "group '{name}' is not bound to the claim '{claim}' of {issuer}: `braid group show` lists its bindings"
            );
            return Err(Error::new(Code::SettingNotFound, name, message).into());
        }
        bindings.retain(|known| !known.admits(issuer, claim));
        StoredNames::remove(txn, record::claim(issuer, claim), self.group).await?;
        let removed = remove_unbound_members(txn, &group, &bindings).await?;
        save_bindings(txn, &group, bindings);
        Ok(removed)
    }
}

/// Ends the claimed memberships of a group that none of these bindings gives. Returns their users.
async fn remove_unbound_members(
    txn: &mut dyn Transaction,
    group: &Link,
    bindings: &[StoredBinding],
) -> Result<Vec<String>, AuthError> {
    let (empty, mut removed) = (record::member(group, ""), Vec::new());
    let mut rest = KeyRange::prefix(&empty);
    loop {
        let page = txn.scan(&rest, ScanOptions::first(MAX_LISTED).keys_only()).await?;
        let Some((last, _)) = page.last() else { return Ok(removed) };
        rest = rest.after(last);
        let names =
            page.iter().map(|(key, _)| record::name_after(&empty, key)).collect::<Result<Vec<_>, _>>()?;
        let members = find_users(txn, &names).await?;
        for (name, before) in members {
            let mut user = before.clone();
            user.groups.retain(|link| {
                link.name != group.name || !link.is_claimed || is_bound(link, before.issuer(), bindings)
            });
            if user != before {
                save_user(txn, &name, &before, &user);
                removed.push(name);
            }
        }
    }
}

fn is_bound(membership: &Link, issuer: Option<&str>, bindings: &[StoredBinding]) -> bool {
    let claims = match membership.claims.is_empty() {
        true => std::slice::from_ref(&membership.name),
        false => membership.claims.as_slice(),
    };
    issuer.is_some_and(|issuer| claims.iter().any(|claim| admits(bindings, issuer, claim)))
}
