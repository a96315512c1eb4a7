//! Before data format 6, a user who was never given anything had full access. The upgrade turns that into the role admin.

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions, Transaction};
use bytes::Bytes;

use crate::access::{Edit, save_user};
use crate::record::{self, StoredRights, StoredUser};
use crate::{AuthError, Keys, MAX_LISTED};

impl Keys {
    /// Gives the role admin to the users who had full access by default, and returns their names. Only an upgrade may call it.
    #[boxed]
    pub async fn convert_default_access(&self) -> Result<Vec<String>, AuthError> {
        let (mut rest, mut names) = (Some(record::user_range("")), Vec::new());
        while let Some(users) = rest {
            let converted;
            (converted, rest) = self.revise("users", &ConvertPage(users)).await?;
            names.extend(converted);
        }
        Ok(names)
    }
}

/// Converts the first users of a range.
struct ConvertPage(KeyRange);

#[boxed]
impl Edit for ConvertPage {
    /// Those who got the role, and the rest of the range.
    type Outcome = (Vec<String>, Option<KeyRange>);

    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(&self, _: &Keys, txn: &mut dyn Transaction) -> Result<Self::Outcome, AuthError> {
        let (page, mut names) = (txn.scan(&self.0, ScanOptions::first(MAX_LISTED)).await?, Vec::new());
        for (key, value) in &page {
            let name = record::parse_user(key)?;
            let before = StoredUser::decode_value(&name, value)?;
            if before.rights.is_none() {
                let mut user = before.clone();
                user.rights = Some(StoredRights::of_administrator());
                save_user(txn, &name, &before, &user);
                names.push(name);
            }
        }
        txn.delete(Bytes::from_static(record::ROLES_REQUIRED));
        let last = page.last().filter(|_| page.len() == MAX_LISTED);
        Ok((names, last.map(|(key, _)| self.0.clone().after(key))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::{Installation, owner, reads};

    #[tokio::test]
    async fn only_the_upgrade_gives_access_to_a_user_who_was_never_given_any() {
        let (installation, keys, _) = Installation::with_users().await;
        let old_names: Vec<_> = (0..=MAX_LISTED).map(|number| format!("old-{number:04}")).collect();
        for name in &old_names {
            installation.put(record::user(name), StoredUser::new(keys.store_time()).encode_value()).await;
        }
        keys.create_user("new", &[]).await.unwrap();
        let old = keys.create_key_of(&old_names[MAX_LISTED], None).await.unwrap();
        let new = keys.create_key_of("new", None).await.unwrap();
        assert!(!reads(&owner(&keys, &old).await.unwrap()));

        assert_eq!(keys.convert_default_access().await.unwrap(), old_names);
        assert!(owner(&keys, &old).await.unwrap().rights.is_full());
        assert!(!reads(&owner(&keys, &new).await.unwrap()));
        assert!(keys.convert_default_access().await.unwrap().is_empty());
    }
}
