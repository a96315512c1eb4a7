//! The stored form of bindings, and of the indexes by identity and by claim.

use braid_kv::Transaction;
use bytes::Bytes;
use prost::Message;

use crate::AuthError;

/// A row of an index. Older versions do not keep it up, so each name is checked against its record.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredNames {
    #[prost(string, repeated, tag = "1")]
    pub(crate) names: Vec<String>,
    /// The user that an identity signs in as; empty until its next sign-in.
    #[prost(string, tag = "2")]
    pub(crate) chosen: String,
}

impl StoredNames {
    pub(crate) fn decode_value(value: Option<&[u8]>) -> Result<Self, AuthError> {
        value.map_or_else(|| Ok(Self::default()), |value| super::decode("index of sign-in", value))
    }

    pub(crate) async fn load(txn: &dyn Transaction, key: &[u8]) -> Result<Self, AuthError> {
        Self::decode_value(txn.get(key).await?.as_deref())
    }

    pub(crate) fn save(&self, txn: &mut dyn Transaction, key: Bytes) {
        if self.names.is_empty() {
            txn.delete(key);
        } else {
            txn.put(key, super::encode(self));
        }
    }

    /// Returns whether the name is new.
    pub(crate) fn add(&mut self, name: &str) -> bool {
        let is_new = !self.names.iter().any(|known| known == name);
        if is_new {
            self.names.push(name.to_owned());
        }
        is_new
    }

    /// Removes a name from the row at `key`.
    pub(crate) async fn remove(txn: &mut dyn Transaction, key: Bytes, name: &str) -> Result<(), AuthError> {
        let mut row = Self::load(txn, &key).await?;
        row.names.retain(|known| known != name);
        if row.chosen == name {
            row.chosen.clear();
        }
        row.save(txn, key);
        Ok(())
    }
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredBindings {
    /// The row is void if the group has another id.
    #[prost(fixed64, tag = "1")]
    pub(crate) group_id: u64,
    #[prost(message, repeated, tag = "2")]
    pub(crate) bindings: Vec<StoredBinding>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredBinding {
    /// The issuer's URL.
    #[prost(string, tag = "1")]
    pub(crate) issuer: String,
    #[prost(string, tag = "2")]
    pub(crate) claim: String,
    /// Whether the claim is the group's name, which may follow a `/`, as in Keycloak's paths.
    #[prost(bool, tag = "3")]
    pub(crate) is_by_name: bool,
}

impl StoredBinding {
    pub(crate) fn by_name(issuer: &str, group: &str) -> Self {
        Self { issuer: issuer.to_owned(), claim: group.to_owned(), is_by_name: true }
    }

    pub(crate) fn admits(&self, issuer: &str, claim: &str) -> bool {
        self.issuer == issuer
            && (self.claim == claim
                || (self.is_by_name && claim.strip_prefix('/') == Some(self.claim.as_str())))
    }
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredFirstIssuer {
    #[prost(string, tag = "1")]
    pub(crate) url: String,
}
