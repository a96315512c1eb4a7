//! Deleting objects. As in S3, deleting a missing object succeeds: Hadoop deletes the markers of all parents
//! of a file, up to `main/`, and retries for minutes if that fails.

use std::collections::BTreeMap;

use braid_metadata::Service;
use braid_types::{BranchName, Code, ObjectPath, RepositoryName};
use braid_wire::{DeleteObject, DeleteObjects, GetRepository};
use s3s::dto::{
    DeleteObjectInput, DeleteObjectOutput, DeleteObjectsInput, DeleteObjectsOutput, DeletedObject,
    ETagCondition, Error as Failed, ObjectIdentifier,
};
use s3s::{S3Error, S3ErrorCode, S3Request, S3Response, S3Result, s3_error as refuse};

use super::LakeS3;
use super::address::{WriteAddress, repository, write_address};
use super::conditions::Conditions;
use super::error::{s3_error, write_error};
use super::read::find;
use crate::bound_service::BoundService;

/// Maximum number of objects that one request deletes, as in S3.
const MOST: usize = 1000;

/// Paths to delete, by branch, with their original keys.
type OfBranch = BTreeMap<(RepositoryName, BranchName), Vec<(String, ObjectPath)>>;

impl LakeS3 {
    pub(super) async fn delete(
        &self,
        request: S3Request<DeleteObjectInput>,
    ) -> S3Result<S3Response<DeleteObjectOutput>> {
        let service = self.service(&request);
        let input = request.input;
        let conditions = Conditions {
            if_match: input.if_match,
            if_none_match: None,
            size: input.if_match_size,
            modified: input.if_match_last_modified_time,
        };
        remove(&service, &input.bucket, &input.key, &conditions).await?;
        Ok(S3Response::new(DeleteObjectOutput::default()))
    }

    pub(super) async fn delete_many(
        &self,
        request: S3Request<DeleteObjectsInput>,
    ) -> S3Result<S3Response<DeleteObjectsOutput>> {
        let service = self.service(&request);
        let input = request.input;
        let objects = input.delete.objects;
        if objects.is_empty() || objects.len() > MOST {
            return Err(refuse!(
                MalformedXML,
                "1 to {MOST} objects can be deleted at once, not {}",
                objects.len()
            ));
        }
        let (mut deleted, mut errors) = (Vec::new(), Vec::new());
        let mut plain = OfBranch::new();
        for object in objects {
            let key = object.key.clone();
            match self.sort(&service, &input.bucket, object, &mut plain).await {
                Ok(true) => deleted.push(key),
                Ok(false) => {}
                Err(error) => errors.push(listed_error(key, &error)),
            }
        }
        for ((repository, branch), named) in plain {
            let mut request = DeleteObjects {
                repository,
                branch,
                paths: named.iter().map(|(_, path)| path.clone()).collect(),
            };
            let refused =
                BTreeMap::from_iter(service.service.take_refused_deletes(&service.caller, &mut request));
            let mut keys = Vec::new();
            for (key, path) in named {
                match refused.get(&path) {
                    Some(error) => errors.push(listed_error(key, &s3_error(error))),
                    None => keys.push(key),
                }
            }
            if keys.is_empty() {
                continue;
            }
            let Err(error) = service.call(Service::delete_objects, request).await else {
                deleted.extend(keys);
                continue;
            };
            if error.code() == Code::RepositoryNotFound {
                return Err(s3_error(&error));
            }
            for key in keys {
                match unless_absent(&service, &input.bucket, &key, write_error(&error)).await {
                    Ok(()) => deleted.push(key),
                    Err(error) => errors.push(listed_error(key, &error)),
                }
            }
        }
        let quiet = input.delete.quiet.unwrap_or(false);
        let done = |key| DeletedObject { key: Some(key), ..DeletedObject::default() };
        Ok(S3Response::new(DeleteObjectsOutput {
            deleted: (!quiet).then(|| deleted.into_iter().map(done).collect()),
            errors: Some(errors),
            ..DeleteObjectsOutput::default()
        }))
    }

    /// Deletes an object at once if it has a condition or is not on a branch; otherwise adds it to its
    /// branch's batch. Returns whether it was deleted.
    async fn sort(
        &self,
        service: &BoundService,
        bucket: &str,
        object: ObjectIdentifier,
        plain: &mut OfBranch,
    ) -> S3Result<bool> {
        if object.version_id.is_some_and(|id| id != "null") {
            return Err(refuse!(
                NotImplemented,
                "objects have no versions to delete: leave out the version id"
            ));
        }
        let conditions = Conditions {
            if_match: object.e_tag.map(ETagCondition::ETag),
            if_none_match: None,
            size: object.size,
            modified: object.last_modified_time,
        };
        match write_address(bucket, &object.key) {
            Ok(at) if conditions.is_empty() => {
                plain.entry((at.repository, at.branch)).or_default().push((object.key, at.path));
                Ok(false)
            }
            _ => remove(service, bucket, &object.key, &conditions).await.map(|()| true),
        }
    }
}

/// Removes the object at a key, if the conditions hold.
async fn remove(service: &BoundService, bucket: &str, key: &str, conditions: &Conditions) -> S3Result<()> {
    let removed = match write_address(bucket, key) {
        Ok(at) => remove_at(service, &at, conditions).await,
        Err(error) => Err(error),
    };
    match removed {
        Err(error) if conditions.if_match.is_none() => unless_absent(service, bucket, key, error).await,
        other => other,
    }
}

async fn remove_at(service: &BoundService, at: &WriteAddress, conditions: &Conditions) -> S3Result<()> {
    let tested = conditions.check(service, at).await?;
    let (if_etag, if_generation) = if conditions.size.is_some() || conditions.modified.is_some() {
        // Generation 0 stands for no object.
        (None, Some(tested.map_or(0, |object| object.generation)))
    } else {
        (tested.map(|object| object.entry.checksum), None)
    };
    let (repository, branch, path) = (at.repository.clone(), at.branch.clone(), at.path.clone());
    let request = DeleteObject { repository, branch, path, if_etag, if_generation };
    let removed = service.call(Service::delete_object, request).await.map(drop);
    removed.map_err(|error| write_error(&error))
}

/// Ignores the `error` of a failed delete if the object does not exist: a key may name the root of a branch,
/// or no branch at all. An object that exists at a ref other than a branch is not deleted, and the error is
/// returned.
async fn unless_absent(service: &BoundService, bucket: &str, key: &str, error: S3Error) -> S3Result<()> {
    if !matches!(error.code(), S3ErrorCode::NoSuchBucket | S3ErrorCode::NoSuchKey) {
        return Err(error);
    }
    match find(service, bucket, key).await {
        Ok(_) => Err(error),
        Err(missing) if *missing.code() == S3ErrorCode::NoSuchKey => {
            let found = service
                .call(Service::get_repository, GetRepository { repository: repository(bucket)? })
                .await;
            found.map(drop).map_err(|error| s3_error(&error))
        }
        Err(other) => Err(other),
    }
}

fn listed_error(key: String, error: &S3Error) -> Failed {
    Failed {
        key: Some(key),
        code: Some(error.code().as_str().to_owned()),
        message: error.message().map(str::to_owned),
        ..Failed::default()
    }
}
