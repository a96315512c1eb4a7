//! The S3 operations. Those that the store implements are delegated to it, and the rest are added here.

mod access;
mod buckets;
mod lists;
mod objects;
mod replication;
mod tags;
mod uploads;
mod version_lists;
mod versions;

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_objects::LocalStore;
use braid_s3_server::local_s3;
use braid_types::Random;
use http::{HeaderMap, Method, Uri};
use parking_lot::RwLock;
use s3s::dto::{MultipartUpload, ReplicationConfiguration};
use s3s::{S3, S3Request, S3Result, s3_error};

pub(crate) use access::BucketsOnly;
use lists::Line;
use tags::Tags;
pub(crate) use versions::CONTENTS;
use versions::Versions;

use crate::bucket::BucketKind;
use crate::conflicts::WritesInProgress;
use crate::listing::Listings;
use crate::registry::Registry;
use crate::settings::Settings;

/// Shared state of the operations.
pub(crate) struct Operations {
    inner: Arc<dyn S3>,
    buckets: Arc<Registry>,
    settings: Arc<RwLock<Settings>>,
    writes: WritesInProgress,
    objects: Listings<Line>,
    uploads: Listings<MultipartUpload>,
    tags: Tags,
    upload_tags: Tags,
    versions: Versions,
    replication: RwLock<BTreeMap<String, ReplicationConfiguration>>,
    store: Arc<LocalStore>,
}

impl Operations {
    pub(crate) fn new(
        store: Arc<LocalStore>,
        buckets: Arc<Registry>,
        settings: Arc<RwLock<Settings>>,
        random: &Arc<dyn Random>,
    ) -> Self {
        Self {
            inner: Arc::new(local_s3(Arc::clone(&store), Arc::clone(&buckets) as _)),
            buckets,
            settings,
            writes: WritesInProgress::default(),
            objects: Listings::new(Arc::clone(random)),
            uploads: Listings::new(Arc::clone(random)),
            tags: Tags::default(),
            upload_tags: Tags::default(),
            versions: Versions::new(Arc::clone(&store)),
            replication: RwLock::default(),
            store,
        }
    }
}

/// Implements the protocol library's `S3` for [`Operations`]. Operations that are not listed return
/// `NotImplemented`.
macro_rules! operations {
    (
        passed_on { $($passed:ident($passed_input:ident) -> $passed_output:ident;)* }
        done_here { $($operation:ident => $method:ident($input:ident) -> $output:ident;)* }
    ) => {
        #[async_trait::async_trait]
        impl S3 for Operations {
            $(
                async fn $passed(
                    &self,
                    request: S3Request<s3s::dto::$passed_input>,
                ) -> S3Result<s3s::S3Response<s3s::dto::$passed_output>> {
                    self.inner.$passed(request).await
                }
            )*
            $(
                async fn $operation(
                    &self,
                    request: S3Request<s3s::dto::$input>,
                ) -> S3Result<s3s::S3Response<s3s::dto::$output>> {
                    self.$method(request).await
                }
            )*
        }
    };
}

operations! {
    passed_on {
        head_bucket(HeadBucketInput) -> HeadBucketOutput;
        upload_part(UploadPartInput) -> UploadPartOutput;
    }
    done_here {
        abort_multipart_upload => abort(AbortMultipartUploadInput) -> AbortMultipartUploadOutput;
        complete_multipart_upload => complete(CompleteMultipartUploadInput) -> CompleteMultipartUploadOutput;
        copy_object => copy(CopyObjectInput) -> CopyObjectOutput;
        create_bucket => new_bucket(CreateBucketInput) -> CreateBucketOutput;
        create_multipart_upload => begin(CreateMultipartUploadInput) -> CreateMultipartUploadOutput;
        delete_bucket => remove_bucket(DeleteBucketInput) -> DeleteBucketOutput;
        delete_bucket_replication => delete_replication(DeleteBucketReplicationInput) -> DeleteBucketReplicationOutput;
        delete_object => delete(DeleteObjectInput) -> DeleteObjectOutput;
        delete_object_tagging => delete_tags(DeleteObjectTaggingInput) -> DeleteObjectTaggingOutput;
        delete_objects => delete_many(DeleteObjectsInput) -> DeleteObjectsOutput;
        get_bucket_location => location(GetBucketLocationInput) -> GetBucketLocationOutput;
        get_bucket_replication => get_replication(GetBucketReplicationInput) -> GetBucketReplicationOutput;
        get_bucket_versioning => versioning(GetBucketVersioningInput) -> GetBucketVersioningOutput;
        get_object => get(GetObjectInput) -> GetObjectOutput;
        get_object_tagging => get_tags(GetObjectTaggingInput) -> GetObjectTaggingOutput;
        head_object => head(HeadObjectInput) -> HeadObjectOutput;
        list_buckets => ordinary_buckets(ListBucketsInput) -> ListBucketsOutput;
        list_directory_buckets => directory_buckets(ListDirectoryBucketsInput) -> ListDirectoryBucketsOutput;
        list_multipart_uploads => list_uploads(ListMultipartUploadsInput) -> ListMultipartUploadsOutput;
        list_object_versions => list_versions(ListObjectVersionsInput) -> ListObjectVersionsOutput;
        list_objects => list_v1(ListObjectsInput) -> ListObjectsOutput;
        list_objects_v2 => list_v2(ListObjectsV2Input) -> ListObjectsV2Output;
        list_parts => page_of_parts(ListPartsInput) -> ListPartsOutput;
        put_bucket_replication => put_replication(PutBucketReplicationInput) -> PutBucketReplicationOutput;
        put_object => put(PutObjectInput) -> PutObjectOutput;
        put_object_tagging => put_tags(PutObjectTaggingInput) -> PutObjectTaggingOutput;
        upload_part_copy => copy_part(UploadPartCopyInput) -> UploadPartCopyOutput;
    }
}

/// Builds an internal request.
fn ask<T>(input: T) -> S3Request<T> {
    S3Request {
        input,
        method: Method::GET,
        uri: Uri::default(),
        headers: HeaderMap::new(),
        extensions: http::Extensions::new(),
        credentials: None,
        region: None,
        service: None,
        trailing_headers: None,
    }
}

/// Rejects a feature that directory buckets lack.
fn only_ordinary(bucket: &str, what: &str) -> S3Result<()> {
    match BucketKind::of(bucket) {
        BucketKind::Ordinary => Ok(()),
        BucketKind::Directory => Err(s3_error!(NotImplemented, "a directory bucket does not support {what}")),
    }
}
