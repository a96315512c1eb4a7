//! The conditions of writes and deletes.
//!
//! The service can require that a path has no object, or one with a given tag or generation. Any other condition is tested here,
//! and the change then requires what was tested to be still there.

use braid_metadata::Service;
use braid_s3_server::protocol::{header_condition, matches_tag, timestamp};
use braid_types::{Code, Entry, Error, RefExpression};
use braid_wire::{Object, StatObject};
use http::{HeaderMap, HeaderValue};
use s3s::dto::{ETagCondition, Timestamp};
use s3s::{S3Result, s3_error as refuse};

use super::address::WriteAddress;
use super::error::write_error;
use crate::bound_service::BoundService;

/// What a request requires of the object that it replaces or deletes.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Conditions {
    pub(super) if_match: Option<ETagCondition>,
    pub(super) if_none_match: Option<ETagCondition>,
    /// Only deletes have a size or a time. As in S3, a missing object meets both.
    pub(super) size: Option<i64>,
    pub(super) modified: Option<Timestamp>,
}

impl Conditions {
    pub(super) fn of_write(headers: &HeaderMap) -> S3Result<Self> {
        // A list or a quoted `*` would be read as a tag that no object has, and so let every write pass.
        let values: Vec<_> = headers.get_all("if-none-match").iter().map(HeaderValue::as_bytes).collect();
        if values.len() > 1 || values.iter().any(|value| value.contains(&b',') || *value == b"\"*\"") {
            return Err(refuse!(
                NotImplemented,
                "If-None-Match of a write takes one ETag, or * without quotes"
            ));
        }
        let if_match = header_condition(headers, "if-match")?;
        Ok(Self { if_match, if_none_match: header_condition(headers, "if-none-match")?, ..Self::default() })
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Tests the conditions, if there are any, and returns the object that has met them. A write does so before it accepts data.
    pub(super) async fn check(&self, service: &BoundService, at: &WriteAddress) -> S3Result<Option<Object>> {
        if self.is_empty() {
            return Ok(None);
        }
        let found = current(service, at).await.map_err(|error| write_error(&error))?;
        if found.is_none() && self.if_match.is_some() {
            return Err(refuse!(NoSuchKey, "there is no object at \"{}\"", at.path));
        }
        self.require(at, found.as_ref()).map_err(|error| write_error(&error))?;
        Ok(found)
    }

    /// Returns `if_absent` and `if_etag` for a write, if they can say all of its conditions.
    pub(super) fn direct(&self) -> Option<(bool, Option<String>)> {
        match (&self.if_match, &self.if_none_match) {
            (None, None) => Some((false, None)),
            (None, Some(ETagCondition::Any)) => Some((true, None)),
            // The service does not know a tag in the percent-encoded form that responses can have.
            (Some(ETagCondition::ETag(tag)), None) if !tag.value().contains('%') => {
                Some((false, Some(tag.value().to_owned())))
            }
            _ => None,
        }
    }

    /// Returns `if_absent` and `if_etag` with which a write is staged only if its conditions hold.
    pub(super) async fn for_staging(
        &self,
        service: &BoundService,
        at: &WriteAddress,
    ) -> Result<(bool, Option<String>), Error> {
        if let Some(direct) = self.direct() {
            return Ok(direct);
        }
        let found = current(service, at).await?;
        self.require(at, found.as_ref())?;
        Ok((found.is_none(), found.map(|object| object.entry.checksum)))
    }

    fn require(&self, at: &WriteAddress, found: Option<&Object>) -> Result<(), Error> {
        let message = match found {
            None if self.if_match.is_some() => format!("there is no object at '{}' to be replaced", at.path),
            Some(Object { entry, .. }) if !self.hold_for(entry) => format!(
                "there is an object at '{}' with etag \"{}\" and {} bytes, written at {}",
                at.path, entry.checksum, entry.size, entry.mtime
            ),
            _ => return Ok(()),
        };
        Err(Error::new(Code::PreconditionFailed, at.path.as_str(), message))
    }

    fn hold_for(&self, entry: &Entry) -> bool {
        self.if_match.as_ref().is_none_or(|tag| matches_tag(tag, &entry.checksum))
            && self.if_none_match.as_ref().is_none_or(|tag| !matches_tag(tag, &entry.checksum))
            && self.size.is_none_or(|size| u64::try_from(size) == Ok(entry.size))
            && self.modified.as_ref().is_none_or(|time| *time == timestamp(entry.mtime.seconds))
    }
}

async fn current(service: &BoundService, at: &WriteAddress) -> Result<Option<Object>, Error> {
    let reference = RefExpression::parse(at.branch.as_str())?;
    let request = StatObject { repository: at.repository.clone(), reference, path: at.path.clone() };
    match service.call(Service::stat_object, request).await {
        Err(error) if error.code() == Code::ObjectNotFound => Ok(None),
        found => found.map(Some),
    }
}
