//! Comparing the file of `lakefs kv dump` with the users that lakeFS serves now, so that an old file loses nobody.
//!
//! lakeFS with one user lists no keys or groups, and no open lakeFS lists policies. What it does not tell is taken from the file.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_types::{Code, Result};
use futures::{StreamExt, TryStreamExt, stream};
use serde::Deserialize;

use crate::accounts::User;
use crate::lakefs::Call;
use crate::{AT_ONCE, Accounts, LakeFs};

/// A user, a group or a key in a listing.
#[derive(Deserialize)]
struct Listed {
    #[serde(alias = "access_key_id")]
    id: String,
    name: Option<String>,
}

/// Returns a refusal for each difference. A key that lakeFS has deleted is none: it is tried, and stays behind.
#[boxed]
pub(crate) async fn find_differences(accounts: &Accounts, lakefs: &LakeFs) -> Result<Vec<String>> {
    let Some(served) = list_names(lakefs, &["auth", "users"]).await? else { return Ok(Vec::new()) };
    let dumped: BTreeSet<String> = accounts.users.keys().cloned().collect();
    let mut differences: Vec<_> =
        served.difference(&dumped).map(|name| format!("the user '{name}' is new")).collect();
    differences.extend(dumped.difference(&served).map(|name| format!("the user '{name}' was deleted")));
    let kept = accounts.users.iter().filter(|(name, _)| served.contains(*name));
    let comparisons: Vec<_> = kept.map(|(name, user)| compare_user(lakefs, name, user)).collect();
    differences.extend(stream::iter(comparisons).buffered(AT_ONCE).try_concat().await?);
    Ok(differences
        .into_iter()
        .map(|what| {
            format!("{what} in lakeFS since the file of --kv-dump was written: run `lakefs kv dump` again")
        })
        .collect())
}

#[boxed]
async fn compare_user(lakefs: &LakeFs, name: &str, user: &User) -> Result<Vec<String>> {
    let Some(keys) = list_names(lakefs, &["auth", "users", name, "credentials"]).await? else {
        return Ok(Vec::new());
    };
    let new = keys.iter().filter(|id| user.keys.iter().all(|key| key.id != **id));
    let mut differences: Vec<_> = new.map(|id| format!("the key '{id}' of user '{name}' is new")).collect();
    if list_names(lakefs, &["auth", "users", name, "groups"])
        .await?
        .is_some_and(|groups| groups != user.groups)
    {
        differences.push(format!("the groups of user '{name}' have changed"));
    }
    Ok(differences)
}

/// Returns `None` if this lakeFS has no such listing.
#[boxed]
async fn list_names(lakefs: &LakeFs, path: &[&str]) -> Result<Option<BTreeSet<String>>> {
    match lakefs.list::<Listed>(Call::to(path)).await {
        Err(error) if matches!(error.code(), Code::PreconditionFailed | Code::DataNotFound) => Ok(None),
        listed => Ok(Some(listed?.into_iter().map(|found| found.name.unwrap_or(found.id)).collect())),
    }
}
