//! The access keys of targets.

use std::fmt;
use std::str::FromStr;

use crate::target::{Api, Target};

/// Lookup function for environment variables.
pub(crate) type Variables<'a> = &'a dyn Fn(&str) -> Option<String>;

/// An access key. Its secret is never shown.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Key {
    pub(crate) id: String,
    pub(crate) secret: String,
}

/// `NAME=ID:SECRET`: a target's key as a flag.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct KeyFlag {
    pub(crate) target: String,
    key: Key,
}

/// The error for a target without a key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("target '{target}' has no key: set {id} and {secret}, or give --key {target}=ID:SECRET")]
pub(crate) struct MissingKey {
    target: String,
    id: String,
    secret: String,
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Key").field("id", &self.id).finish_non_exhaustive()
    }
}

impl FromStr for KeyFlag {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parts = text.split_once('=').and_then(|(target, key)| Some((target, key.split_once(':')?)));
        match parts {
            Some((target, (id, secret))) if ![target, id, secret].contains(&"") => {
                let key = Key { id: id.to_owned(), secret: secret.to_owned() };
                Ok(Self { target: target.to_owned(), key })
            }
            _ => Err("expected NAME=ID:SECRET, where NAME is the target's name"),
        }
    }
}

/// Returns a target's key: from a flag, from the variables `NAME_ACCESS_KEY_ID` and `NAME_SECRET_ACCESS_KEY`,
/// or from the variables that other clients of its API use.
pub(crate) fn key_of(target: &Target, flags: &[KeyFlag], variable: Variables<'_>) -> Result<Key, MissingKey> {
    if let Some(flag) = flags.iter().find(|flag| flag.target == target.name) {
        return Ok(flag.key.clone());
    }
    let own = target.name.to_uppercase().replace('-', "_");
    let prefixes = [own.as_str(), usual(target.api)];
    let set = |name: String| variable(&name).filter(|value| !value.is_empty());
    let mut found = prefixes.iter().filter_map(|prefix| {
        let id = set(format!("{prefix}_ACCESS_KEY_ID"))?;
        Some(Key { id, secret: set(format!("{prefix}_SECRET_ACCESS_KEY"))? })
    });
    found.next().ok_or_else(|| MissingKey {
        target: target.name.clone(),
        id: format!("{own}_ACCESS_KEY_ID"),
        secret: format!("{own}_SECRET_ACCESS_KEY"),
    })
}

/// Returns the prefix of the variables that other clients of this API use.
fn usual(api: Api) -> &'static str {
    match api {
        Api::Grpc => "BRAID",
        Api::LakeFs => "LAKECTL_CREDENTIALS",
        Api::S3 => "AWS",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(target: &str, flags: &[&str], variables: &[(&str, &str)]) -> Result<String, MissingKey> {
        let flags: Vec<KeyFlag> = flags.iter().map(|flag| flag.parse().unwrap()).collect();
        let variable = |name: &str| {
            let found = variables.iter().find(|(set, _)| *set == name);
            found.map(|(_, value)| (*value).to_owned())
        };
        key_of(&target.parse().unwrap(), &flags, &variable).map(|key| key.id)
    }

    #[test]
    fn flags_come_before_a_targets_variables_and_those_before_the_usual_ones() {
        let usual =
            [("LAKECTL_CREDENTIALS_ACCESS_KEY_ID", "c"), ("LAKECTL_CREDENTIALS_SECRET_ACCESS_KEY", "s")];
        let own =
            [&usual[..], &[("MY_REST_ACCESS_KEY_ID", "b"), ("MY_REST_SECRET_ACCESS_KEY", "s")]].concat();
        let target = "my-rest=lakefs+http://a:1";
        assert_eq!(found(target, &["my-rest=a:s"], &own), Ok("a".into()));
        assert_eq!(found(target, &["other=a:s"], &own), Ok("b".into()));
        assert_eq!(found(target, &[], &usual), Ok("c".into()));
    }

    #[test]
    fn a_missing_key_is_told_with_what_to_set() {
        let half = [("BRAID_ACCESS_KEY_ID", "a"), ("BRAID_SECRET_ACCESS_KEY", "")];
        let message = found("grpc://a:1", &[], &half).unwrap_err().to_string();
        assert!(message.contains("BRAID_SECRET_ACCESS_KEY") && message.contains("--key braid="), "{message}");
    }

    #[test]
    fn flags_of_another_form_are_refused_and_secrets_stay_hidden() {
        for text in ["", "a", "a=b", "a=b:", "a=:s", "=b:s"] {
            assert!(text.parse::<KeyFlag>().is_err(), "{text}");
        }
        let flag: KeyFlag = "a=id:sec=r:et".parse().unwrap();
        assert_eq!(flag.key.secret, "sec=r:et");
        assert!(!format!("{flag:?}").contains("sec=r"));
    }
}
