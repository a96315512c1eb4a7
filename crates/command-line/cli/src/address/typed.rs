//! What a typed path means: the object if there is one, and else the directory.

use braid_client::{Client, ListObjects};
use braid_types::{Code, Error, ObjectPath, PathPrefix, RefExpression, Result};

use super::{Address, BranchTreeAddress, TreeAddress, directory};

impl BranchTreeAddress {
    /// Returns the same place at the branch with its uncommitted changes.
    pub(crate) fn read(&self) -> Result<TreeAddress> {
        let reference = RefExpression::parse(self.reference.as_str())?;
        Ok(TreeAddress { repository: self.repository.clone(), reference, path: self.path.clone() })
    }

    /// Returns the address with a final slash if it means a directory.
    pub(crate) async fn as_typed(&self, client: &Client) -> Result<Self> {
        Ok(Self { path: meant_path(client, &[self.read()?]).await?, ..self.clone() })
    }
}

impl<R> Address<R, PathPrefix> {
    /// Returns whether its path is the root or ends in a slash.
    pub(crate) fn is_written_as_directory(&self) -> bool {
        self.path.is_empty() || self.path.as_str().ends_with('/')
    }
}

impl TreeAddress {
    /// Returns whether there is anything below its path.
    pub(crate) async fn has_directory(&self, client: &Client) -> Result<bool> {
        // A path of the maximum length cannot be a directory.
        let Ok(prefix) = directory(&self.path) else { return Ok(false) };
        Ok(!client.list_objects(self.listing(prefix, 1)).await?.items.is_empty())
    }

    /// Returns whether there is an object at its path without the final slash.
    pub(crate) async fn has_object(&self, client: &Client) -> Result<bool> {
        let Ok(path) = ObjectPath::existing(self.path.as_str().trim_end_matches('/')) else {
            return Ok(false);
        };
        match client.stat_object(&self.repository, &self.reference, &path).await {
            Err(error) if error.code() == Code::ObjectNotFound => Ok(false),
            found => found.map(|_| true),
        }
    }

    /// Returns whether to try its path as a directory, after a request for the object has failed.
    pub(crate) async fn may_be_directory(&self, error: &Error, client: &Client) -> bool {
        match error.code() {
            Code::ObjectNotFound => true,
            Code::PermissionDenied => is_only_directory(client, std::slice::from_ref(self)).await == Ok(true),
            _ => false,
        }
    }

    /// Returns the request for the first objects and directories with a prefix at its ref.
    pub(crate) fn listing(&self, prefix: PathPrefix, size: u32) -> ListObjects {
        ListObjects {
            repository: self.repository.clone(),
            reference: self.reference.clone(),
            prefix,
            delimiter: Some("/".to_owned()),
            after: None,
            page_size: Some(size),
            page_token: None,
        }
    }
}

/// Returns the path that these `states` share, with a final slash if one has that directory and none has that object.
///
/// If the server refuses a lookup, the path stays as it is: the command gets its own refusal, or the user may write without listing.
pub(crate) async fn meant_path(client: &Client, states: &[TreeAddress]) -> Result<PathPrefix> {
    let first = states.first().expect("a path is looked up somewhere");
    if first.is_written_as_directory() {
        return Ok(first.path.clone());
    }
    match is_only_directory(client, states).await {
        Ok(true) => directory(&first.path),
        Err(error) if error.is_retryable() => Err(error),
        Ok(false) | Err(_) => Ok(first.path.clone()),
    }
}

async fn is_only_directory(client: &Client, states: &[TreeAddress]) -> Result<bool> {
    let mut is_directory = false;
    for state in states {
        is_directory = is_directory || state.has_directory(client).await?;
    }
    for state in states {
        // Permissions that begin at a directory do not cover an object of its name.
        let if_denied =
            |error: Error| if error.code() == Code::PermissionDenied { Ok(false) } else { Err(error) };
        is_directory = is_directory && !state.has_object(client).await.or_else(if_denied)?;
    }
    Ok(is_directory)
}
