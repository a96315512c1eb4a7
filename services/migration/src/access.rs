//! Moving users, groups, policies and keys.
//!
//! A user begins without any permission and gets its keys last, so at no time can it do more than in lakeFS. What a rehearsal or an
//! interrupted run has made is *provisional*: the next pass deletes it, and begins anew from the present file. Anything else under
//! the same name is refused.

use std::collections::{BTreeMap, BTreeSet};

use braid_auth::{Access, AccessChange, Keys, NewKey, ProvisionalAccounts, Span, Subject};
use braid_boxed::boxed;
use braid_policy::{BUILT_IN_GROUPS, Document, built_in_policy};
use braid_types::{Code, Error, Result, Time, system_users};
use futures::{StreamExt, TryStreamExt, stream};

use crate::accounts::ADMINS;
use crate::plan::Findings;
use crate::{Accounts, LakeFs, policies, refusal, served_accounts};

/// Goes before the name of a group or policy that differs from Braid's built-in one.
const RENAMED: &str = "lakeFS-";
const NAME_BYTES: usize = 255;

/// The number of keys that are tried at once. One that lakeFS refuses takes seconds.
const KEYS_AT_ONCE: usize = 16;

/// What Braid must have, under its own names. Built-in groups and policies are only referred to.
#[derive(Default)]
pub(crate) struct Wanted {
    pub(crate) policies: BTreeMap<String, Document>,
    pub(crate) groups: BTreeMap<String, (String, BTreeSet<String>)>,
    pub(crate) users: BTreeMap<String, WantedUser>,
    /// The ids of the keys that lakeFS no longer accepts.
    pub(crate) left_out_keys: Vec<String>,
}

pub(crate) struct WantedUser {
    created: Time,
    groups: BTreeSet<String>,
    policies: BTreeSet<String>,
    is_administrator: bool,
    pub(crate) keys: Vec<NewKey>,
    /// An administrator of Braid has this name, and only gets the keys.
    is_merged: bool,
}

#[boxed]
impl Wanted {
    /// Decides what to create; `None` if an earlier migration has done that. `has_moved_users` says whether one from any lakeFS has.
    /// The creation is tried in `scratch`.
    pub(crate) async fn plan(
        accounts: &Accounts,
        lakefs: &LakeFs,
        keys: &Keys,
        scratch: Option<&Keys>,
        has_moved_users: bool,
        findings: &mut Findings,
    ) -> Result<Option<Self>> {
        let provisional = keys.provisional_accounts().await?;
        let is_settled = |name: &String| has_moved_users && !provisional.users.contains(name);
        for (name, user) in accounts.users.iter().filter(|(name, _)| is_settled(name)) {
            if found(keys.user(name).await)?.is_some_and(|present| present.created == user.created) {
                findings.notes.push(
                    "users, keys, groups and policies were moved before, and stay as they are in Braid"
                        .to_owned(),
                );
                return Ok(None);
            }
        }
        findings.notes.extend(accounts.notes.iter().cloned());
        let mut wanted = Self::of(accounts, findings);
        wanted.leave_out_refused_keys(lakefs, findings).await?;
        // This comes after the keys, so that it fails if lakeFS has refused them because it still cannot read its database.
        findings.refusals.extend(served_accounts::find_differences(accounts, lakefs).await?);
        if let Some(scratch) = scratch.filter(|_| findings.refusals.is_empty()) {
            let failure = wanted.create(scratch).await.err();
            findings
                .refusals
                .extend(failure.map(|error| format!("the users cannot move: {}", error.message())));
        }
        wanted.check_groups_and_policies(keys, &provisional, findings).await?;
        wanted.check_users(keys, &provisional, findings).await?;
        Ok(Some(wanted))
    }

    async fn leave_out_refused_keys(&mut self, lakefs: &LakeFs, findings: &mut Findings) -> Result<()> {
        let mut trials = Vec::new();
        for (name, key) in self
            .users
            .iter()
            .flat_map(|(name, user)| user.keys.iter().map(move |key| (name, key)))
            .collect::<Vec<_>>()
        {
            trials.push(async move {
                Ok::<_, Error>((!lakefs.accepts(key).await?).then(|| (name.clone(), key.id.clone())))
            });
        }
        let refused: Vec<_> = stream::iter(trials).buffered(KEYS_AT_ONCE).try_collect().await?;
        for (name, id) in refused.into_iter().flatten() {
            findings.notes.push(format!(
                "the key '{id}' of user '{name}' stays behind, because lakeFS no longer accepts it"
            ));
            self.users.entry(name).and_modify(|user| user.keys.retain(|key| key.id != id));
            self.left_out_keys.push(id);
        }
        Ok(())
    }

    pub(crate) fn count_keys(&self) -> usize {
        self.users.values().map(|user| user.keys.len()).sum()
    }

    fn of(accounts: &Accounts, findings: &mut Findings) -> Self {
        let mut wanted = Self::default();
        // The built-in group may do more, which is no gain only for those who can give themselves anything.
        let members = || accounts.users.values().filter(|user| user.groups.contains(ADMINS));
        if members().any(|user| accounts.is_administrator(user)) {
            findings.notes.push(format!(
                "lakeFS's administrators join the built-in group '{ADMINS}', which may do everything in Braid"
            ));
        }
        let is_built_in =
            accounts.groups.get(ADMINS).is_some_and(|group| accounts.administer(group.policies.iter()))
                && members().all(|user| accounts.is_administrator(user));
        let is_admins = |name: &str| is_built_in && name == ADMINS;
        let attached = accounts
            .groups
            .iter()
            .filter(|(name, _)| !is_admins(name))
            .flat_map(|(_, group)| &group.policies);
        let attached: BTreeSet<_> =
            attached.chain(accounts.users.values().flat_map(|user| &user.policies)).collect();
        // The built-in group of administrators needs no policy of lakeFS.
        let is_replaced = |name: &String| {
            is_admins(ADMINS) && accounts.groups[ADMINS].policies.contains(name) && !attached.contains(name)
        };
        let policies = accounts.policies.iter().filter(|(name, _)| !is_replaced(name));
        let policy_names: BTreeMap<_, _> = policies
            .filter_map(|(name, statements)| Some((name, wanted.add_policy(name, statements, findings)?)))
            .collect();
        let renamed = |names: &BTreeSet<String>| {
            names.iter().filter_map(|name| policy_names.get(name).cloned()).collect()
        };
        let mut group_names = BTreeMap::new();
        for (name, group) in &accounts.groups {
            let own = if is_admins(name) {
                name.clone()
            } else {
                wanted.add_group(name, &group.description, renamed(&group.policies), findings)
            };
            group_names.insert(name, own);
        }
        for (name, user) in &accounts.users {
            let (mut groups, policies): (BTreeSet<_>, _) =
                (user.groups.iter().map(|name| group_names[name].clone()).collect(), renamed(&user.policies));
            let (is_administrator, keys) = (accounts.is_administrator(user), user.keys.clone());
            groups.extend((is_administrator && user.groups.contains(ADMINS)).then(|| ADMINS.to_owned()));
            wanted.users.insert(
                name.clone(),
                WantedUser {
                    created: user.created,
                    groups,
                    policies,
                    is_administrator,
                    keys,
                    is_merged: false,
                },
            );
        }
        let names = wanted.users.keys().chain(wanted.groups.keys()).chain(wanted.policies.keys());
        let unfit = names
            .filter(|name| name.is_empty() || name.len() > NAME_BYTES || name.contains(char::is_control));
        findings.refusals.extend(unfit.map(|name| {
            format!("{name:?} cannot name a user, group or policy: Braid allows {NAME_BYTES} bytes of text")
        }));
        wanted
    }

    /// Returns the policy's name in Braid, unless nothing is left of it.
    fn add_policy(
        &mut self,
        name: &str,
        statements: &[policies::Statement],
        findings: &mut Findings,
    ) -> Option<String> {
        let mut notes = Vec::new();
        let statements = policies::translate(statements, &mut notes);
        let document = (!statements.is_empty()).then(|| policies::document(&statements));
        match &document {
            Some(Ok(_)) => {}
            Some(Err(error)) => {
                findings.refusals.push(format!("policy '{name}' cannot move: {}", error.message()));
            }
            None => notes.push("nothing is left of it, so it stays behind".to_owned()),
        }
        findings.notes.extend(notes.iter().map(|note| format!("policy '{name}': {note}")));
        let document = document?.ok()?;
        let own = match built_in_policy(name).and_then(|json| Document::parse(&json).ok()) {
            Some(built_in) if policies::are_equal(&built_in, &document) => return Some(name.to_owned()),
            Some(_) => rename("policy", name, findings),
            None => name.to_owned(),
        };
        if self.policies.insert(own.clone(), document).is_some() {
            findings
                .refusals
                .push(format!("two policies would be called '{own}': rename that one in lakeFS"));
        }
        Some(own)
    }

    /// Returns the group's name in Braid.
    fn add_group(
        &mut self,
        name: &str,
        description: &str,
        policies: BTreeSet<String>,
        findings: &mut Findings,
    ) -> String {
        // The policies for lakeFS's Iceberg catalog allow nothing here.
        let counts = |policy: &&str| !(policy.starts_with("Catalog") && built_in_policy(policy).is_some());
        let own = match BUILT_IN_GROUPS.iter().find(|(built_in, _)| *built_in == name) {
            Some((_, built_in))
                if built_in
                    .iter()
                    .copied()
                    .filter(counts)
                    .eq(policies.iter().map(String::as_str).filter(counts)) =>
            {
                return name.to_owned();
            }
            Some(_) => rename("group", name, findings),
            None => name.to_owned(),
        };
        if self.groups.insert(own.clone(), (description.to_owned(), policies)).is_some() {
            findings.refusals.push(format!("two groups would be called '{own}': rename that one in lakeFS"));
        }
        own
    }

    async fn check_groups_and_policies(
        &self,
        keys: &Keys,
        provisional: &ProvisionalAccounts,
        findings: &mut Findings,
    ) -> Result<()> {
        for (name, document) in &self.policies {
            if provisional.policies.contains(name) {
                continue;
            }
            if found(keys.policy(name).await)?.is_some_and(|present| present.json != document.to_json()) {
                findings.refusals.push(taken("policy", name));
            }
        }
        for (name, (_, policies)) in &self.groups {
            let present = found(keys.access(&Subject::Group(name.clone()), false).await)?;
            let Some(mut present) = present.filter(|_| !provisional.groups.contains(name)) else { continue };
            present.policies.retain(|policy| !provisional.policies.contains(&policy.name));
            let limit = self.users.len() + provisional.users.len() + 1;
            let members = keys.members(name, Span { limit, ..Span::default() }).await?.items;
            let has_strangers = members
                .iter()
                .filter(|member| !provisional.users.contains(&member.name))
                .any(|member| self.users.get(&member.name).is_none_or(|user| !user.groups.contains(name)));
            if has_strangers
                || !is_within(&present, &BTreeSet::new(), policies)
                || !keys.bindings(name).await?.is_empty()
            {
                findings.refusals.push(taken("group", name));
            }
        }
        Ok(())
    }

    async fn check_users(
        &mut self,
        keys: &Keys,
        provisional: &ProvisionalAccounts,
        findings: &mut Findings,
    ) -> Result<()> {
        let mut owners: BTreeMap<_, _> =
            keys.all_keys().await?.into_iter().map(|(_, id, user)| (id, user)).collect();
        owners.retain(|id, user| !provisional.users.contains(user) && !provisional.keys.contains_key(id));
        let strangers: BTreeSet<_> =
            owners.values().filter(|owner| !self.users.contains_key(*owner)).collect();
        findings.notes.extend(strangers.iter().map(|name| {
            format!("Braid has the user '{name}', which lakeFS lacks: it keeps its keys and permissions")
        }));
        for (name, user) in &mut self.users {
            let foreign =
                user.keys.iter().filter(|key| owners.get(&key.id).is_some_and(|owner| owner != name));
            findings.refusals.extend(foreign.map(|key| taken("access key", &key.id)));
            let present = found(keys.user(name).await)?.filter(|_| !provisional.users.contains(name));
            let Some(present) = present else {
                if system_users::is_reserved(name) {
                    let refusal = format!(
                        "Braid itself acts as '{name}': delete that user in lakeFS, or give --no-users"
                    );
                    findings.refusals.push(refusal);
                }
                continue;
            };
            let access = keys.access(&Subject::User(name.clone()), false).await?;
            if present.created == user.created && is_within(&access, &user.groups, &user.policies) {
                let surplus = owners
                    .iter()
                    .filter(|(id, owner)| *owner == name && user.keys.iter().all(|key| key.id != **id));
                findings.refusals.extend(surplus.map(|(id, _)| format!("user '{name}' has the key '{id}' in Braid, but not in lakeFS: delete it, or give --no-users")));
                continue;
            }
            user.is_merged = user.is_administrator && is_administrator(&access);
            match user.is_merged {
                true => findings.notes.push(format!(
                    "user '{name}' is an administrator in both systems, and keeps the keys of both"
                )),
                false => findings.refusals.push(taken("user", name)),
            }
        }
        Ok(())
    }

    /// Creates what is missing as provisional, and tries each key. Nothing may be provisional before.
    pub(crate) async fn create(&self, keys: &Keys) -> Result<()> {
        keys.set_provisional_accounts(&self.find_missing(keys).await?).await?;
        let change = async |change| keys.change_access(&change).await;
        for (name, document) in &self.policies {
            if found(keys.policy(name).await)?.is_none() {
                change(AccessChange::CreatePolicy(name.clone(), document.clone())).await?;
            }
        }
        for (name, (description, policies)) in &self.groups {
            if found(keys.group(name).await)?.is_none() {
                change(AccessChange::CreateGroup(name.clone(), description.clone())).await?;
            }
            for policy in policies {
                change(AccessChange::Attach(Subject::Group(name.clone()), policy.clone())).await?;
            }
        }
        for (name, user) in self.users.iter().filter(|(_, user)| !user.is_merged) {
            if found(keys.user(name).await)?.is_none() {
                keys.import_user(name, user.created).await?;
            }
            for group in &user.groups {
                change(AccessChange::AddMember(group.clone(), name.clone())).await?;
            }
            for policy in &user.policies {
                change(AccessChange::Attach(Subject::User(name.clone()), policy.clone())).await?;
            }
        }
        self.create_keys(keys).await
    }

    async fn find_missing(&self, keys: &Keys) -> Result<ProvisionalAccounts> {
        let mut missing = ProvisionalAccounts::default();
        for name in self.policies.keys() {
            missing.policies.extend(found(keys.policy(name).await)?.is_none().then(|| name.clone()));
        }
        for name in self.groups.keys() {
            missing.groups.extend(found(keys.group(name).await)?.is_none().then(|| name.clone()));
        }
        for (name, user) in &self.users {
            if found(keys.user(name).await)?.is_none() {
                missing.users.push(name.clone());
                continue;
            }
            for key in &user.keys {
                if found(keys.key_of(name, &key.id).await)?.is_none() {
                    missing.keys.insert(key.id.clone(), name.clone());
                }
            }
        }
        Ok(missing)
    }

    async fn create_keys(&self, keys: &Keys) -> Result<()> {
        for (name, user) in &self.users {
            for key in &user.keys {
                if found(keys.key_of(name, &key.id).await)?.is_none() {
                    keys.import_key(name, key).await?;
                }
                if !keys
                    .authenticate(&key.id, key.secret.expose(), None)
                    .await
                    .is_ok_and(|caller| caller.user == *name)
                {
                    return Err(refusal(format!(
                        "the key '{}' of user '{name}' does not work in Braid, which may have another secret for it",
                        key.id
                    )));
                }
            }
        }
        Ok(())
    }
}

fn is_administrator(access: &Access) -> bool {
    let is_granted = access
        .grants
        .iter()
        .any(|grant| braid_policy::Grant::new("admin", "", "", "").is_ok_and(|admin| *grant == admin));
    let is_admin = is_granted || access.groups.iter().any(|group| group.name == ADMINS);
    is_admin && access.origin.is_empty() && !access.is_suspended
}

fn is_within(access: &Access, groups: &BTreeSet<String>, policies: &BTreeSet<String>) -> bool {
    access.grants.is_empty()
        && access.groups.iter().all(|group| groups.contains(&group.name))
        && access.policies.iter().all(|policy| policies.contains(&policy.name))
}

fn rename(kind: &str, name: &str, findings: &mut Findings) -> String {
    findings.notes.push(format!(
        "{kind} '{name}' differs from Braid's built-in one, and will be called '{RENAMED}{name}'"
    ));
    format!("{RENAMED}{name}")
}

fn taken(kind: &str, name: &str) -> String {
    format!("Braid already has another {kind} '{name}': delete one of the two, or give --no-users")
}

fn found<T>(result: std::result::Result<T, braid_auth::AuthError>) -> Result<Option<T>> {
    match result.map_err(Error::from) {
        Err(error)
            if matches!(error.code(), Code::UserNotFound | Code::KeyNotFound | Code::SettingNotFound) =>
        {
            Ok(None)
        }
        result => result.map(Some),
    }
}
