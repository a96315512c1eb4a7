//! Writing objects: the data is written to a new address in the object store, then staged.

use std::collections::BTreeMap;

use braid_client::{Client, DirectUpload, Link, UploadTarget};
use braid_objects::protocol::{WriteCondition, etag, header_condition, put_output, write_condition};
use braid_types::{BranchName, Code, Error, RefExpression};
use http::HeaderMap;
use s3s::dto::{PutObjectInput, PutObjectOutput};
use s3s::{S3Request, S3Response, S3Result, s3_error as refuse};

use super::address::{WriteAddress, repository, write_address};
use super::checksums::Kept;
use super::error::{data_error, write_error};
use super::incoming::{Incoming, Received};
use super::{LakeS3, metadata};
use crate::fresh::Fresh;

/// The MD5 of empty content.
const EMPTY_MD5: &str = "d41d8cd98f00b204e9800998ecf8427e";

/// An object's properties other than its data.
pub(super) struct Described {
    pub(super) content_type: String,
    pub(super) metadata: BTreeMap<String, String>,
    pub(super) condition: WriteCondition,
}

impl LakeS3 {
    pub(super) async fn put(
        &self,
        request: S3Request<PutObjectInput>,
    ) -> S3Result<S3Response<PutObjectOutput>> {
        let client = self.client(&request);
        let S3Request { input, headers, trailing_headers: trailers, .. } = request;
        if let Some(branch) = root_of(&input.key)
            && input.content_length == Some(0)
        {
            return put_root(&client, &input.bucket, branch).await;
        }
        let at = write_address(&input.bucket, &input.key)?;
        let described = Described {
            content_type: input.content_type.unwrap_or_default(),
            metadata: metadata::kept(input.metadata, &headers)?,
            condition: write_condition(input.if_match, input.if_none_match)?,
        };
        check_condition(&client, &at, &described.condition).await?;

        let incoming = Incoming::new(input.body, input.content_length, headers, trailers);
        let (source, outcome) = incoming.into_source(None)?;
        let mut fresh = self.fresh(&client, &at, &described.content_type, source.length()).await?;
        let typed = Some(described.content_type.clone()).filter(|content_type| !content_type.is_empty());
        let written = fresh.write(source, typed).await;
        let written = written.map_err(|error| outcome.or(data_error(&error, &input.key)))?;
        let Received { size, checksum } = outcome.received()?;
        let kept = Kept::default().with_checksum(&checksum);
        stage(client.with_extension(DirectUpload), at, fresh, described, size, written.clone(), &kept)
            .await?;
        let checksum_type = kept.checksum().checksum_type;
        Ok(S3Response::new(PutObjectOutput { checksum_type, ..put_output(&written, checksum) }))
    }

    /// Allocates an address for the data of an object to be staged at `at`.
    pub(super) async fn fresh(
        &self,
        client: &Client,
        at: &WriteAddress,
        content_type: &str,
        size: Option<u64>,
    ) -> S3Result<Fresh> {
        let content_type = content_type.to_owned();
        let target = UploadTarget { path: at.path.clone(), content_type, size };
        Fresh::create(&*self.shared.parts.stores, client, &at.repository, &at.branch, target)
            .await
            .map_err(|error| write_error(&error))
    }
}

/// Returns the branch whose root a key names.
fn root_of(key: &str) -> Option<&str> {
    let branch = key.strip_suffix('/')?;
    (!branch.contains('/')).then_some(branch)
}

/// Handles a directory marker for the root of a branch, which already exists. Some clients create an empty
/// object for each part of a key.
async fn put_root(client: &Client, bucket: &str, branch: &str) -> S3Result<S3Response<PutObjectOutput>> {
    let no_branch = || refuse!(NoSuchBucket, "\"{branch}\" is not a branch of \"{bucket}\"");
    let name = BranchName::new(branch).map_err(|_| no_branch())?;
    client.get_branch(&repository(bucket)?, &name).await.map_err(|error| write_error(&error))?;
    Ok(S3Response::new(PutObjectOutput { e_tag: Some(etag(EMPTY_MD5)), ..PutObjectOutput::default() }))
}

/// Stages data of `size` bytes with entity tag `checksum`. Continues if the caller disconnects, so written
/// data is either staged or removed.
pub(super) async fn stage(
    client: Client,
    at: WriteAddress,
    fresh: Fresh,
    described: Described,
    size: u64,
    checksum: String,
    kept: &Kept,
) -> S3Result<()> {
    let checksums = kept.encode();
    let staging = tokio::spawn(async move {
        let (if_absent, if_etag) = condition_of(&client, &at, described.condition).await?;
        let link = Link {
            path: at.path,
            intent: fresh.upload.intent.clone(),
            checksum,
            size,
            content_type: described.content_type,
            metadata: described.metadata,
            if_absent,
            if_etag,
            if_generation: None,
        };
        fresh.link(&client, &at.repository, &at.branch, link, checksums).await.map(drop)
    });
    match staging.await {
        Ok(staged) => staged.map_err(|error| write_error(&error)),
        Err(_) => Err(refuse!(InternalError, "the object was not staged")),
    }
}

/// Converts a condition for the services. They have no "any object" condition, so that becomes a match on the
/// current object.
pub(super) async fn condition_of(
    client: &Client,
    at: &WriteAddress,
    condition: WriteCondition,
) -> Result<(bool, Option<String>), Error> {
    match condition {
        WriteCondition::None => Ok((false, None)),
        WriteCondition::Absent => Ok((true, None)),
        WriteCondition::Matches(etag) => Ok((false, Some(etag))),
        WriteCondition::Present => {
            let found = current(client, at).await?;
            let missing = || {
                let message = format!("there is no object at '{}' to be replaced", at.path);
                Error::new(Code::PreconditionFailed, at.path.as_str(), message)
            };
            Ok((false, Some(found.ok_or_else(missing)?)))
        }
    }
}

/// Checks a write's condition before any data is accepted. Staging checks it again.
pub(super) async fn check_condition(
    client: &Client,
    at: &WriteAddress,
    condition: &WriteCondition,
) -> S3Result<()> {
    if *condition == WriteCondition::None {
        return Ok(());
    }
    let found = current(client, at).await.map_err(|error| write_error(&error))?;
    match (condition, found) {
        (WriteCondition::Absent, Some(_)) => {
            Err(refuse!(PreconditionFailed, "there is an object at \"{}\"", at.path))
        }
        (WriteCondition::Present | WriteCondition::Matches(_), None) => {
            Err(refuse!(NoSuchKey, "there is no object at \"{}\"", at.path))
        }
        (WriteCondition::Matches(etag), Some(found)) if *etag != found => {
            Err(refuse!(PreconditionFailed, "the object at \"{}\" has etag \"{found}\"", at.path))
        }
        _ => Ok(()),
    }
}

/// Returns the checksum of the object at a path of a branch.
async fn current(client: &Client, at: &WriteAddress) -> Result<Option<String>, Error> {
    let reference = RefExpression::parse(at.branch.as_str())?;
    match client.stat_object(&at.repository, &reference, &at.path).await {
        Ok(object) => Ok(Some(object.entry.checksum)),
        Err(error) if error.code() == Code::ObjectNotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Parses the condition from a request's headers, for operations whose input lacks them.
pub(super) fn condition_in(headers: &HeaderMap) -> S3Result<WriteCondition> {
    write_condition(header_condition(headers, "if-match")?, header_condition(headers, "if-none-match")?)
}
