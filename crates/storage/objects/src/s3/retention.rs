//! A bucket's settings for versioning and replication.

use std::collections::BTreeSet;

use super::bucket::S3Bucket;
use super::error::refusal;
use super::response::into_bytes;
use super::xml::{Scanner, child_text};
use crate::presign::{Payload, Unsigned};
use crate::{BucketRetention, ObjectError, Replica};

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

    /// Returns whether the bucket is known to delete versions only with a second factor.
    pub(super) async fn has_mfa_delete(&self) -> bool {
        let document = self.read_document(&self.bucket, &[("versioning", "")]).await;
        document
            .is_ok_and(|document| child_text(&document, "MfaDelete").is_some_and(|state| state == "Enabled"))
    }

    async fn replicas(&self) -> Result<Option<Vec<Replica>>, ObjectError> {
        match self.read_document(&self.bucket, &[("replication", "")]).await {
            Ok(document) => Ok(rules(&document)),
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

/// Returns the replication rules, or `None` if the document is malformed. A store that does not know the request may answer with
/// a listing, which has no rules.
fn rules(document: &str) -> Option<Vec<Replica>> {
    let (mut scanner, root) = Scanner::at_root(document)?;
    let (mut rules, mut destination, mut prefix) = (BTreeSet::new(), None, String::new());
    let mut open = vec![root];
    while let Some(parent) = open.last() {
        match scanner.next_child()? {
            Some(child) if parent.name() == "Destination" && child.name() == "Bucket" => {
                destination = Some(scanner.text(&child)?.into_owned());
            }
            Some(child) if child.name() == "Prefix" && matches!(parent.name(), "Rule" | "Filter" | "And") => {
                prefix = scanner.text(&child)?.into_owned();
            }
            Some(child) => open.push(child),
            None => {
                if parent.name() == "Rule" {
                    let prefix = std::mem::take(&mut prefix);
                    rules.extend(destination.take().map(|destination| Replica { destination, prefix }));
                }
                open.pop();
            }
        }
    }
    Some(rules.into_iter().collect())
}

#[cfg(test)]
mod tests {
    #[test]
    fn each_rule_has_its_own_prefix() {
        let rule = |filter, bucket| {
            format!("<Rule>{filter}<Destination><Bucket>{bucket}</Bucket></Destination></Rule>")
        };
        let rules = [
            rule("<Filter><And><Prefix>a&amp;/</Prefix><Tag><Key>k</Key></Tag></And></Filter>", "1"),
            rule("<Filter/>", "2"),
            rule("<Prefix>logs/</Prefix>", "3"),
        ];
        let found =
            super::rules(&format!("<ReplicationConfiguration>{}</ReplicationConfiguration>", rules.concat()));
        assert!(found.unwrap().iter().map(|rule| &rule.prefix).eq(["a&/", "", "logs/"]));
    }
}
