//! Deleting objects. As in S3, deleting a missing object succeeds: Hadoop deletes the markers of all parents
//! of a file, up to `main/`, and retries for minutes if that fails.

use std::collections::{BTreeMap, BTreeSet};

use braid_metadata::Service;
use braid_types::{BranchName, Code, ObjectPath, RepositoryName};
use braid_wire::{DeleteObject, DeleteObjects, GetRepository};
use futures::future::BoxFuture;
use futures::{StreamExt, stream};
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

/// Maximum number of keys that one request works on at once, where each needs calls of its own.
const MAX_CONCURRENT_KEYS: usize = 16;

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
        let keys: Vec<_> = objects.iter().map(|object| object.key.clone()).collect();
        // The condition of a repeated key must see what its earlier delete has done.
        let has_repeats = BTreeSet::from_iter(&keys).len() < keys.len();
        let at_once = if has_repeats { 1 } else { MAX_CONCURRENT_KEYS };
        let sorting = objects.into_iter().map(|object| self.sort(&service, &input.bucket, object));
        let sorted = collect_in_order(sorting, at_once).await;
        for (key, result) in keys.into_iter().zip(sorted) {
            match result {
                Ok(None) => deleted.push(key),
                Ok(Some(at)) => plain.entry((at.repository, at.branch)).or_default().push((key, at.path)),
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
            let lookups =
                keys.iter().map(|key| unless_absent(&service, &input.bucket, key, write_error(&error)));
            let results = collect_in_order(lookups, MAX_CONCURRENT_KEYS).await;
            for (key, result) in keys.into_iter().zip(results) {
                match result {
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

    /// Deletes an object at once if it has a condition or is not on a branch; otherwise returns its
    /// address, for its branch's batch.
    async fn sort(
        &self,
        service: &BoundService,
        bucket: &str,
        object: ObjectIdentifier,
    ) -> S3Result<Option<WriteAddress>> {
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
            Ok(at) if conditions.is_empty() => Ok(Some(at)),
            _ => remove(service, bucket, &object.key, &conditions).await.map(|()| None),
        }
    }
}

fn collect_in_order<'a, T: Send + 'a>(
    work: impl Iterator<Item = impl Future<Output = T> + Send + 'a> + Send + 'a,
    at_once: usize,
) -> BoxFuture<'a, Vec<T>> {
    Box::pin(stream::iter(work).buffered(at_once).collect::<Vec<_>>())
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
