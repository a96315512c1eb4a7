//! The users, keys, groups and policies in the file that `lakefs kv dump` writes.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_auth::{NewKey, Secret};
use braid_types::{Result, Time};
use prost::Message;
use serde::Deserialize;

use crate::policies::{Statement, is_administration};
use crate::{refusal, secret_box};

/// The partitions that can have users: that of a lakeFS with one user, and that of older versions and of its ACL server.
pub const PARTITIONS: [&str; 2] = [BASIC, "auth"];
const BASIC: &str = "basicAuth";

/// The group of Braid that lakeFS's only user joins.
pub(crate) const ADMINS: &str = "Admins";

/// Who may do what in lakeFS.
#[derive(Debug, Default)]
pub struct Accounts {
    pub(crate) users: BTreeMap<String, User>,
    pub(crate) groups: BTreeMap<String, Group>,
    pub(crate) policies: BTreeMap<String, Vec<Statement>>,
    /// What the file has that does not carry over.
    pub(crate) notes: Vec<String>,
    /// When the file was written.
    pub(crate) dumped_at: Option<String>,
}

#[derive(Debug, Default)]
pub(crate) struct User {
    pub(crate) created: Time,
    pub(crate) keys: Vec<NewKey>,
    pub(crate) groups: BTreeSet<String>,
    pub(crate) policies: BTreeSet<String>,
}

#[derive(Debug, Default)]
pub(crate) struct Group {
    pub(crate) description: String,
    pub(crate) policies: BTreeSet<String>,
}

#[derive(Deserialize)]
struct File {
    timestamp: Option<String>,
    entries: Vec<Row>,
}

#[derive(Deserialize)]
struct Row {
    partition: String,
    key: String,
    value: String,
}

#[derive(Message)]
struct Timestamp {
    #[prost(int64, tag = "1")]
    seconds: i64,
    #[prost(uint32, tag = "2")]
    nanos: u32,
}

#[derive(Message)]
struct StoredUser {
    #[prost(message, optional, tag = "1")]
    created: Option<Timestamp>,
    #[prost(string, tag = "2")]
    name: String,
    #[prost(bytes = "vec", tag = "5")]
    password: Vec<u8>,
    #[prost(string, tag = "7")]
    external_id: String,
}

#[derive(Message)]
struct StoredGroup {
    #[prost(string, tag = "3")]
    description: String,
}

#[derive(Message)]
struct StoredPolicy {
    #[prost(message, repeated, tag = "3")]
    statements: Vec<Statement>,
}

#[derive(Message)]
struct StoredKey {
    #[prost(string, tag = "1")]
    id: String,
    #[prost(bytes = "vec", tag = "2")]
    secret: Vec<u8>,
}

impl Accounts {
    /// Reads a file, and decrypts every key with lakeFS's `secret_key`. Of several partitions with users, one must be chosen.
    ///
    /// # Errors
    /// If the file is no such dump, has another version, or a key cannot be decrypted.
    pub fn read(content: &[u8], secret_key: &str, partition: Option<&str>) -> Result<Self> {
        let File { timestamp, entries } = serde_json::from_slice(content).map_err(|error| {
            refusal(format!(
                "it is not what `lakefs kv dump --output FILE` writes (line {}, column {})",
                error.line(),
                error.column()
            ))
        })?;
        let version = entries
            .iter()
            .find(|row| row.partition == "kv-internal-metadata" && row.key == "kv/schema/version");
        match version.map(Row::bytes).transpose()? {
            // Only `lakefs setup` writes it, so the database of an ACL server has none.
            None => {}
            Some(version) if version == b"4" => {}
            Some(other) => {
                return Err(refusal(format!(
                    "lakeFS's database has the schema version {}, and Braid knows only 4",
                    other.escape_ascii()
                )));
            }
        }
        let partition = choose_partition(&entries, partition)?;
        let rows: Vec<_> = entries.iter().filter(|row| row.partition == partition).collect();
        let mut accounts = Self { dumped_at: timestamp, ..Self::default() };
        // The only user of a basic lakeFS is stored under a fixed name.
        let mut names = BTreeMap::new();
        for row in &rows {
            accounts.add_record(row, &mut names)?;
        }
        for row in &rows {
            accounts.add_link(row, &names, secret_key)?;
        }
        if partition == BASIC {
            let everything = Statement {
                effect: "allow".into(),
                action: vec!["auth:*".into()],
                resource: "*".into(),
                ..Statement::default()
            };
            accounts.policies = BTreeMap::from([(ADMINS.to_owned(), vec![everything])]);
            accounts.groups = BTreeMap::from([(
                ADMINS.to_owned(),
                Group { policies: [ADMINS.to_owned()].into(), ..Group::default() },
            )]);
            accounts.users.values_mut().for_each(|user| user.groups = [ADMINS.to_owned()].into());
        }
        Ok(accounts)
    }

    fn add_record<'a>(&mut self, row: &'a Row, names: &mut BTreeMap<&'a str, String>) -> Result<()> {
        match row.key.split_once('/') {
            Some(("users", stored_name)) => {
                let StoredUser { created, name, password, external_id } = row.decode()?;
                if !password.is_empty() || !external_id.is_empty() {
                    self.notes.push(format!("user '{name}' signs in with a password or by single sign-on, which does not move: set up OIDC, or use a key"));
                }
                let created =
                    created.map(|Timestamp { seconds, nanos }| Time { seconds, nanos }).unwrap_or_default();
                self.users.insert(name.clone(), User { created, ..User::default() });
                names.insert(stored_name, name);
            }
            Some(("groups", name)) => {
                self.groups.insert(
                    name.to_owned(),
                    Group { description: row.decode::<StoredGroup>()?.description, ..Group::default() },
                );
            }
            Some(("policies", name)) => {
                drop(self.policies.insert(name.to_owned(), row.decode::<StoredPolicy>()?.statements));
            }
            _ => {}
        }
        Ok(())
    }

    /// lakeFS leaves links behind whose ends are deleted. Those give nothing.
    fn add_link(&mut self, row: &Row, names: &BTreeMap<&str, String>, secret_key: &str) -> Result<()> {
        let Self { users, groups, policies, .. } = self;
        let [kind, owner, _, item] = row.key.splitn(4, '/').collect::<Vec<_>>()[..] else { return Ok(()) };
        let user =
            names.get(if kind == "gUsers" { item } else { owner }).and_then(|name| users.get_mut(name));
        match (kind, user, groups.get_mut(owner)) {
            ("uCredentials", Some(user), _) => user.keys.push(decrypt(&row.decode()?, secret_key)?),
            ("uPolicies", Some(user), _) if policies.contains_key(item) => {
                _ = user.policies.insert(item.to_owned());
            }
            ("gUsers", Some(user), Some(_)) => _ = user.groups.insert(owner.to_owned()),
            ("gPolicies", _, Some(group)) if policies.contains_key(item) => {
                _ = group.policies.insert(item.to_owned());
            }
            _ => {}
        }
        Ok(())
    }

    /// Returns whether some policies let their holder give anyone any permission.
    pub(crate) fn administer<'a>(&self, policies: impl Iterator<Item = &'a String>) -> bool {
        is_administration(policies.filter_map(|name| self.policies.get(name)).flatten())
    }

    pub(crate) fn is_administrator(&self, user: &User) -> bool {
        self.administer(
            user.groups
                .iter()
                .filter_map(|name| self.groups.get(name))
                .flat_map(|group| &group.policies)
                .chain(&user.policies),
        )
    }

    pub(crate) fn keys_of_administrators(&self) -> impl Iterator<Item = &NewKey> {
        self.users.values().filter(|user| self.is_administrator(user)).flat_map(|user| &user.keys)
    }
}

/// An upgrade of lakeFS leaves the users of its former setup in their partition, although their keys no longer work.
fn choose_partition(rows: &[Row], chosen: Option<&str>) -> Result<&'static str> {
    let has_users = |partition: &&str| {
        rows.iter().any(|row| row.partition == *partition && row.key.starts_with("users/"))
    };
    let found: Vec<_> = PARTITIONS
        .into_iter()
        .filter(has_users)
        .filter(|found| chosen.is_none_or(|chosen| chosen == *found))
        .collect();
    match found[..] {
        [only] => Ok(only),
        [] => Err(refusal(format!(
            "it has no users{}: if lakeFS has an ACL server, dump the database of that, or else give --no-users",
            chosen.map(|chosen| format!(" in '{chosen}'")).unwrap_or_default()
        ))),
        _ => Err(refusal(format!(
            "it has users in {}, and only one of these is in use: choose it with --users-from, which is '{BASIC}' if lakeFS's auth.ui_config.rbac is 'none'",
            found.join(" and ")
        ))),
    }
}

/// A secret key that was saved in a file often has a line break at its end.
fn decrypt(key: &StoredKey, secret_key: &str) -> Result<NewKey> {
    let secret = [secret_key.trim_end_matches(['\r', '\n']), secret_key]
        .into_iter()
        .find_map(|text| secret_box::open(&key.secret, text));
    let secret = secret.ok_or_else(|| {
        refusal(format!(
            "the secret key is wrong: lakeFS's auth.encrypt.secret_key must decrypt the access key '{}'",
            key.id
        ))
    })?;
    Ok(NewKey { id: key.id.clone(), secret: Secret::new(secret) })
}

impl Row {
    fn bytes(&self) -> Result<Vec<u8>> {
        STANDARD.decode(&self.value).map_err(|_| self.damaged())
    }

    fn decode<M: Message + Default>(&self) -> Result<M> {
        M::decode(&self.bytes()?[..]).map_err(|_| self.damaged())
    }

    fn damaged(&self) -> braid_types::Error {
        refusal(format!("its entry {:?} is damaged", self.key))
    }
}
