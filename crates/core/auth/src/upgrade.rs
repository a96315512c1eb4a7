//! The first start with an issuer. It records the first issuer, and binds the claims that older versions let into groups by
//! their names.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_kv::Transaction;
use bytes::Bytes;

use crate::access::Edit;
use crate::bindings::{bindings_of, save_bindings};
use crate::identities::all_identities;
use crate::loader::live;
use crate::record::{self, Link, StoredBinding, StoredFirstIssuer, StoredGroup};
use crate::{AuthError, Binding, Keys};

/// What an older version had left.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Upgraded {
    /// The groups that had members by a claim, each with the binding that keeps them.
    pub bindings: Vec<(String, Binding)>,
    /// The users of each identity that has several.
    pub duplicates: Vec<Vec<String>>,
}

impl Keys {
    /// Prepares the store for sign-ins by OIDC, which must not come before this. It takes effect once for an installation;
    /// all other calls return nothing.
    #[boxed]
    pub async fn prepare_issuers(&self, first_issuer: &str) -> Result<Upgraded, AuthError> {
        if self.kv.snapshot().await?.get(record::FIRST_ISSUER).await?.is_some() {
            return Ok(Upgraded::default());
        }
        self.revise("issuers", &Upgrade(first_issuer)).await
    }
}

struct Upgrade<'a>(&'a str);

#[boxed]
impl Edit for Upgrade<'_> {
    type Outcome = Upgraded;

    const NEEDS_INDEX: bool = true;
    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(&self, _: &Keys, txn: &mut dyn Transaction) -> Result<Upgraded, AuthError> {
        let mut upgraded = Upgraded::default();
        if txn.get(record::FIRST_ISSUER).await?.is_some() {
            return Ok(upgraded);
        }
        let first = StoredFirstIssuer { url: self.0.to_owned() };
        txn.put(Bytes::from_static(record::FIRST_ISSUER), record::encode(&first));
        let (all, mut in_use) = (all_identities(txn).await?, BTreeSet::new());
        for users in all.values() {
            if users.len() > 1 {
                upgraded.duplicates.push(users.iter().map(|(name, _)| name.clone()).collect());
            }
            for (_, user) in users {
                let Some(issuer) = user.issuer() else { continue };
                let claimed = user.groups.iter().filter(|link| link.is_claimed);
                in_use.extend(claimed.map(|link| (link.name.clone(), link.id, issuer.to_owned())));
            }
        }
        for (name, id, issuer) in in_use {
            if bind_by_name(txn, &Link::new(&name, id), &issuer).await? {
                upgraded.bindings.push((name.clone(), Binding { issuer, claim: name }));
            }
        }
        Ok(upgraded)
    }
}

/// Binds a group to its own name. Returns whether the group exists.
async fn bind_by_name(txn: &mut dyn Transaction, group: &Link, issuer: &str) -> Result<bool, AuthError> {
    let groups = std::slice::from_ref(group);
    if live::<StoredGroup>(txn, groups).await?.is_empty() {
        return Ok(false);
    }
    let mut bindings = bindings_of(txn, groups).await?.remove(0);
    let binding = StoredBinding::by_name(issuer, &group.name);
    if !bindings.contains(&binding) {
        bindings.push(binding);
        save_bindings(txn, group, bindings);
    }
    Ok(true)
}
