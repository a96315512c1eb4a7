//! Erasing keys: look, remove what was found, and look again. Only the second look says what remains.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use braid_boxed::boxed;
use futures::future::join_all;

use super::bucket::S3Bucket;
use super::delete::is_plain;
use super::held_page::{HeldItem, HeldKind};
use super::holdings::AT_ONCE;
use super::request_error;
use crate::{Leftover, MAX_DELETIONS, ObjectError, Transfers, check_key, fits_local_store};

/// The store's reason, for each key of which it refused to remove something.
type Refusals = BTreeMap<String, Refusal>;

struct Refusal {
    reason: String,
    may_pass: bool,
}

/// What is known to remain of some keys.
#[derive(Default)]
struct Findings {
    /// A description of the content that was seen, by key.
    seen: BTreeMap<String, Vec<String>>,
    /// What could not be looked for. It applies to all keys.
    unchecked: Vec<String>,
    has_mfa_delete: bool,
    /// The keys whose removal has met a transient error.
    may_pass: BTreeSet<String>,
}

/// Whether what is found is removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Visit {
    Look,
    Erase,
}

impl S3Bucket {
    /// Does the work of [`erase`](crate::ObjectStore::erase) and of [`leftovers`](crate::ObjectStore::leftovers).
    pub(super) async fn visit(&self, keys: &[String], visit: Visit) -> Result<Vec<Leftover>, ObjectError> {
        keys.iter().map(String::as_str).try_for_each(check_key)?;
        let keys: BTreeSet<&str> = keys.iter().map(String::as_str).collect();
        if keys.is_empty() {
            return Ok(Vec::new());
        }
        let mut findings = Findings::default();
        // Uploads come first, so that none becomes an object after the last look.
        self.visit_kind(HeldKind::Uploads, &keys, visit, &mut findings).await?;
        let is_unversioned = self.keeps_versions().await? == Some(false);
        if visit == Visit::Erase && is_unversioned && !self.is_aws && fits_local_store(&self.bucket) {
            // Asked for a version, `braid store` also purges its index of keys that were deleted earlier.
            let versions = keys.iter().copied().map(HeldItem::null_version).collect();
            self.remove(HeldKind::Versions, versions).await?;
        }
        let has_seen_versions =
            !is_unversioned && self.visit_kind(HeldKind::Versions, &keys, visit, &mut findings).await?;
        if !has_seen_versions {
            self.visit_kind(HeldKind::Objects, &keys, visit, &mut findings).await?;
        }
        Ok(keys.into_iter().filter_map(|key| findings.leftover(key)).collect())
    }

    /// Returns whether the store allowed the look.
    #[boxed]
    async fn visit_kind(
        &self,
        kind: HeldKind,
        keys: &BTreeSet<&str>,
        visit: Visit,
        findings: &mut Findings,
    ) -> Result<bool, ObjectError> {
        let found = match self.held(kind, keys).await {
            Ok(found) => found,
            Err(ObjectError::Denied { reason, .. } | ObjectError::Unsupported { what: reason, .. }) => {
                findings.note_unchecked(kind, &reason);
                return Ok(false);
            }
            Err(error) => return Err(error),
        };
        if visit == Visit::Look {
            findings.note_seen(kind, &found, &Refusals::new());
            return Ok(true);
        }
        let refusals = self.remove_found(kind, &found).await?;
        let touched: BTreeSet<&str> = found.iter().map(|held| held.key.as_str()).collect();
        let left = self.held(kind, &touched).await?;
        findings.has_mfa_delete =
            kind == HeldKind::Versions && !refusals.is_empty() && self.has_mfa_delete().await;
        findings.note_seen(kind, &left, &refusals);
        Ok(true)
    }

    /// A version that must stay keeps or gets a delete marker above it, so that no URL reads it and lifecycle rules expire it.
    async fn remove_found(&self, kind: HeldKind, found: &[HeldItem]) -> Result<Refusals, ObjectError> {
        let content: Vec<HeldItem> = found.iter().filter(|held| !held.is_marker).cloned().collect();
        let refusals = self.remove(kind, content).await?;
        let mut rest = Vec::new();
        for held in found {
            match (refusals.contains_key(&held.key), held.is_marker) {
                (false, true) => rest.push(held.clone()),
                (true, false) if held.is_latest => rest.push(HeldItem::object(&held.key)),
                _ => {}
            }
        }
        self.remove(kind, rest).await?;
        Ok(refusals)
    }

    /// Removes entries in batches. Each that a batch does not confirm gets a request of its own, which tells why.
    #[boxed]
    async fn remove(&self, kind: HeldKind, entries: Vec<HeldItem>) -> Result<Refusals, ObjectError> {
        let (together, mut alone): (Vec<HeldItem>, Vec<HeldItem>) =
            entries.into_iter().partition(|held| kind != HeldKind::Uploads && is_plain(&held.key));
        for batch in together.chunks(MAX_DELETIONS) {
            let named: Vec<_> = batch.iter().map(|held| (held.key.as_str(), held.id.as_deref())).collect();
            let deleted = match self.delete_together(&named, &mut false).await {
                Err(ObjectError::Unknown { .. }) => HashMap::new(),
                deleted => deleted?,
            };
            let is_deleted = |held: &HeldItem| {
                deleted.get(&held.key).is_some_and(|ids| held.id.as_ref().is_none_or(|id| ids.contains(id)))
            };
            alone.extend(batch.iter().filter(|held| !is_deleted(held)).cloned());
        }
        let mut refusals = Refusals::new();
        for batch in alone.chunks(AT_ONCE) {
            let requests: Vec<_> = batch.iter().map(|held| self.remove_one(kind, held)).collect();
            let results = join_all(requests).await;
            // So many transient failures are the store's, and not those of some keys.
            let is_transient =
                |result: &&Result<(), ObjectError>| result.as_ref().is_err_and(ObjectError::is_retryable);
            let is_store_failing = results.iter().filter(is_transient).count() == AT_ONCE;
            for (held, removed) in batch.iter().zip(results) {
                match removed {
                    Ok(()) | Err(ObjectError::NotFound { .. }) => {}
                    Err(ObjectError::InvalidRequest { rule, .. }) if rule.starts_with("NoSuchVersion") => {}
                    // MinIO calls the deletion of a locked version invalid.
                    Err(
                        ObjectError::Denied { key, reason }
                        | ObjectError::InvalidRequest { key, rule: reason }
                        | ObjectError::Unsupported { key, what: reason },
                    ) => drop(refusals.insert(key, Refusal { reason, may_pass: false })),
                    Err(error) if error.is_retryable() && !is_store_failing => {
                        refusals
                            .insert(held.key.clone(), Refusal { reason: error.to_string(), may_pass: true });
                    }
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(refusals)
    }

    async fn remove_one(&self, kind: HeldKind, held: &HeldItem) -> Result<(), ObjectError> {
        if let (HeldKind::Uploads, Some(upload)) = (kind, &held.id) {
            return self.abort_upload(&held.key, upload).await;
        }
        let request = self.client().await.delete_object().bucket(&self.bucket).key(&held.key);
        let deleted = request.set_version_id(held.id.clone()).send().await;
        deleted.map(drop).map_err(|error| request_error(&held.key, error))
    }
}

impl Findings {
    fn note_unchecked(&mut self, kind: HeldKind, reason: &str) {
        let (what, permission) = match kind {
            HeldKind::Objects => ("the object", "s3:ListBucket and s3:GetObject"),
            HeldKind::Versions => ("noncurrent versions", "s3:ListBucketVersions"),
            HeldKind::Uploads => ("unfinished uploads", "s3:ListBucketMultipartUploads"),
        };
        self.unchecked
            .push(format!("cannot look for {what} ({reason}); allow {permission}, and erase it again"));
    }

    fn note_seen(&mut self, kind: HeldKind, found: &[HeldItem], refusals: &Refusals) {
        let (what, way_out) = match kind {
            HeldKind::Objects => ("the object", "allow s3:DeleteObject"),
            HeldKind::Versions if self.has_mfa_delete => (
                "a version",
                "the bucket has MFA Delete, so delete the version as its root user or turn that off",
            ),
            HeldKind::Versions => ("a version", "end its Object Lock or allow s3:DeleteObjectVersion"),
            HeldKind::Uploads => ("an unfinished upload", "allow s3:AbortMultipartUpload"),
        };
        let keys: BTreeSet<&String> =
            found.iter().filter(|held| !held.is_marker).map(|held| &held.key).collect();
        for key in keys {
            let description = match refusals.get(key) {
                Some(Refusal { reason, may_pass: true }) => {
                    self.may_pass.insert(key.clone());
                    format!("the store fails to delete {what} ({reason}); erase it again")
                }
                Some(Refusal { reason, .. }) => {
                    format!("the store refuses to delete {what} ({reason}); {way_out}, and erase it again")
                }
                None => format!("{what} is in the bucket; erase it again"),
            };
            self.seen.entry(key.clone()).or_default().push(description);
        }
    }

    fn leftover(&mut self, key: &str) -> Option<Leftover> {
        let mut descriptions = self.seen.remove(key).unwrap_or_default();
        let is_certain = !descriptions.is_empty();
        descriptions.extend_from_slice(&self.unchecked);
        (!descriptions.is_empty()).then(|| Leftover {
            key: key.to_owned(),
            is_certain,
            may_pass: self.may_pass.contains(key),
            what: descriptions.join("; "),
        })
    }
}
