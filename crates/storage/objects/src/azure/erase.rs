//! Finding and removing all that a container holds of a key: its blob, snapshots, versions, uncommitted blocks, and the parts
//! of uploads to it. What is soft-deleted stays until its time has passed, and is reported.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use futures::{StreamExt, TryStreamExt, stream};
use http::Method;

use super::blob::check_name;
use super::container::{Container, unless_absent};
use super::listing::Blob;
use super::uploads::uploads_of;
use crate::{Leftover, ObjectError};

const KEYS_AT_ONCE: usize = 16;

/// What a listing must include to show all that is held.
const EVERYTHING: &str = "deleted,snapshots,uncommittedblobs,versions";
/// What is asked of an account that refuses that, as one with a hierarchical namespace may.
const WITHOUT_HISTORY: &str = "deleted,uncommittedblobs";

/// What a container holds.
#[derive(Default)]
struct ContainerContents {
    blobs: Vec<Blob>,
    /// Why there may be more.
    doubt: Option<ObjectError>,
}

/// Returns whether the service has answered that it will not do something.
fn is_refusal(error: &ObjectError) -> bool {
    matches!(
        error,
        ObjectError::Denied { .. } | ObjectError::InvalidRequest { .. } | ObjectError::Unsupported { .. }
    )
}

#[boxed]
impl Container {
    /// Returns what is left of the keys, after erasing them if that is asked for.
    pub(super) async fn visit(&self, keys: &[String], erases: bool) -> Result<Vec<Leftover>, ObjectError> {
        keys.iter().try_for_each(|key| check_name(key))?;
        let keys: BTreeSet<&str> = keys.iter().map(String::as_str).collect();
        let visits: Vec<_> = keys.into_iter().map(|key| self.visit_key(key, erases)).collect();
        let left: Vec<_> = stream::iter(visits).buffered(KEYS_AT_ONCE).try_collect().await?;
        Ok(left.into_iter().flatten().collect())
    }

    pub(super) async fn held_keys(&self, prefix: &str) -> Result<Vec<String>, ObjectError> {
        let held = self.held_under(prefix).await?;
        let keys = held.blobs.iter().filter(|blob| blob.is_object()).map(|blob| blob.name().to_owned());
        Ok(keys.collect::<BTreeSet<_>>().into_iter().collect())
    }

    async fn visit_key(&self, key: &str, erases: bool) -> Result<Option<Leftover>, ObjectError> {
        let (mut held, mut refusal) = (self.held_of(key).await?, None);
        // Deleting a blob can make a version of it, which the second round deletes.
        for _ in 0..if erases { 2 } else { 0 } {
            let removable: Vec<_> = held.blobs.iter().filter(|blob| !blob.deleted).collect();
            if removable.is_empty() && held.doubt.is_none() {
                break;
            }
            // The blob itself is deleted even if it could not be listed.
            let current = removable.iter().map(|blob| blob.name()).chain([key]).collect::<BTreeSet<_>>();
            let mut outcomes = Vec::new();
            for blob in current {
                outcomes.push(self.delete_blob(blob).await.0);
            }
            for version in removable.iter().filter(|blob| !blob.version_id.is_empty()) {
                let request =
                    self.request(Method::DELETE, version.name()).query("versionid", &version.version_id);
                outcomes.push(unless_absent(self.account.call(&request).await).map(drop));
            }
            for error in outcomes.into_iter().filter_map(Result::err) {
                refusal = Some(if is_refusal(&error) { error } else { return Err(error.renamed(key)) });
            }
            held = self.held_of(key).await?;
        }
        Ok(leftover(key, &held, refusal.as_ref()))
    }

    /// Uploads come first, so that none becomes an object after the last look.
    async fn held_of(&self, key: &str) -> Result<ContainerContents, ObjectError> {
        let both = async {
            let (mut uploads, mut own) =
                (self.held_under(&uploads_of(key)).await?, self.held_under(key).await?);
            own.blobs.retain(|blob| blob.name() == key && blob.is_object());
            own.blobs.append(&mut uploads.blobs);
            Ok(ContainerContents { doubt: own.doubt.or(uploads.doubt), blobs: own.blobs })
        };
        match both.await {
            Err(error @ ObjectError::Denied { .. }) => {
                Ok(ContainerContents { doubt: Some(error), ..ContainerContents::default() })
            }
            held => held.map_err(|error| error.renamed(key)),
        }
    }

    async fn held_under(&self, prefix: &str) -> Result<ContainerContents, ObjectError> {
        match self.all_blobs(prefix, EVERYTHING).await {
            Err(error) if is_refusal(&error) => Ok(ContainerContents {
                blobs: self.all_blobs(prefix, WITHOUT_HISTORY).await?,
                doubt: Some(error),
            }),
            blobs => Ok(ContainerContents { blobs: blobs?, doubt: None }),
        }
    }
}

/// Describes what the operator can remove before what must be waited for.
fn leftover(key: &str, held: &ContainerContents, refusal: Option<&ObjectError>) -> Option<Leftover> {
    let left = |is_certain, what| Some(Leftover { key: key.to_owned(), is_certain, may_pass: false, what });
    let Some(blob) = held.blobs.iter().min_by_key(|blob| blob.deleted) else {
        let doubt = held.doubt.as_ref()?;
        return left(
            false,
            format!("Azure does not list its versions and snapshots, so some may remain: {doubt}"),
        );
    };
    let kind = match blob {
        _ if blob.name() != key => "a part of an upload",
        _ if !blob.snapshot.is_empty() => "a snapshot",
        _ if !blob.version_id.is_empty() && !blob.is_current_version => "a previous version",
        _ => "the blob",
    };
    let what = match (blob.deleted, refusal) {
        (true, _) => {
            let days = blob.remaining_days().map(|days| format!(" for {days} more days")).unwrap_or_default();
            format!(
                "{kind} is soft-deleted, and Azure keeps it{days}; erase it again when that time has passed"
            )
        }
        (false, Some(refusal)) => {
            format!(
                "Azure refuses to delete {kind} ({refusal}); end its lease or lock, or allow deleting versions, and erase it again"
            )
        }
        (false, None) => format!("{kind} is in the container; erase it again"),
    };
    left(true, what)
}
