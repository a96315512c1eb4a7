//! A bucket's settings for versioning and replication.

use std::collections::BTreeSet;

use super::bucket::S3Bucket;
use super::error::refusal;
use super::response::into_bytes;
use super::xml::{Scanner, child_text};
use crate::presign::{Payload, Unsigned};
use crate::{BucketRetention, ObjectError};

impl S3Bucket {
    /// Does the work of [`ObjectStore::retention`](crate::ObjectStore::retention).
    pub(super) async fn read_retention(&self) -> Result<BucketRetention, ObjectError> {
        match self.keeps_versions().await? {
            // Replication needs versioning.
            Some(false) => Ok(BucketRetention::NONE),
            keeps_versions => Ok(BucketRetention { keeps_versions, replicas: self.replicas().await? }),
        }
    }

    /// Returns whether versioning was ever enabled, or `None` if the store does not tell.
    pub(super) async fn keeps_versions(&self) -> Result<Option<bool>, ObjectError> {
        if self.is_directory() {
            return Ok(Some(false));
        }
        match self.read_document(&self.bucket, &[("versioning", "")]).await {
            Ok(document) if document.contains("VersioningConfiguration") => {
                Ok(Some(child_text(&document, "Status").is_some_and(|status| !status.is_empty())))
            }
            Err(ObjectError::Unsupported { .. }) => Ok(Some(false)),
            Ok(_) | Err(ObjectError::Denied { .. } | ObjectError::InvalidRequest { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn replicas(&self) -> Result<Option<Vec<String>>, ObjectError> {
        match self.read_document(&self.bucket, &[("replication", "")]).await {
            Ok(document) => Ok(destinations(&document)),
            Err(ObjectError::InvalidRequest { rule, .. }) => {
                Ok(rule.starts_with("ReplicationConfigurationNotFound").then(Vec::new))
            }
            Err(ObjectError::Unsupported { .. } | ObjectError::NotFound { .. }) => Ok(Some(Vec::new())),
            Err(ObjectError::Denied { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Reads a listing or a setting of the bucket, with retries. Errors name `subject`.
    pub(super) async fn read_document(
        &self,
        subject: &str,
        parameters: &[(&'static str, &str)],
    ) -> Result<String, ObjectError> {
        let sender = &self.route().await.sender;
        let request =
            &Unsigned { method: "GET", key: "", parameters: parameters.to_vec(), headers: Vec::new() };
        let attempt = || async move {
            let response = sender.send(&self.bucket, request, &Payload::empty()).await;
            let mut response = response.map_err(|error| error.renamed(subject))?;
            let body = into_bytes(subject, &mut response).await?;
            let document = String::from_utf8_lossy(&body).into_owned();
            if Scanner::at_root(&document).is_some_and(|(_, root)| root.name() == "Error") {
                return Err(refusal(subject, &response, &body));
            }
            Ok(document)
        };
        Box::pin(sender.with_retries(subject, attempt)).await
    }
}

/// Returns the buckets that rules replicate to, or `None` if the document is malformed. A store that does not know the request
/// may answer with a listing, which has no rules.
fn destinations(document: &str) -> Option<Vec<String>> {
    let (mut scanner, root) = Scanner::at_root(document)?;
    let mut buckets = BTreeSet::new();
    let mut open = vec![root];
    while let Some(&parent) = open.last() {
        match scanner.next_child(parent)? {
            Some(child) if parent.name() == "Destination" && child.name() == "Bucket" => {
                buckets.insert(scanner.text(child)?.into_owned());
            }
            Some(child) => open.push(child),
            None => open.truncate(open.len() - 1),
        }
    }
    Some(buckets.into_iter().collect())
}
