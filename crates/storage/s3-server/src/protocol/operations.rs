//! The supported operations, by their protocol names. The library returns NotImplemented for all others.

/// Implements the protocol library's `S3` for a type by delegating each operation to a method. No endpoint
/// supports an operation that is not listed here.
#[macro_export]
macro_rules! s3_operations {
    ($service:ty $(: $($more:tt)*)?) => {
        $crate::s3_operations! { @of $service:
            get_object => get(GetObjectInput) -> GetObjectOutput;
            head_object => head(HeadObjectInput) -> HeadObjectOutput;
            get_object_tagging => tags(GetObjectTaggingInput) -> GetObjectTaggingOutput;
            put_object => put(PutObjectInput) -> PutObjectOutput;
            copy_object => copy(CopyObjectInput) -> CopyObjectOutput;
            delete_object => delete(DeleteObjectInput) -> DeleteObjectOutput;
            delete_objects => delete_many(DeleteObjectsInput) -> DeleteObjectsOutput;
            list_objects => list_v1(ListObjectsInput) -> ListObjectsOutput;
            list_objects_v2 => list_v2(ListObjectsV2Input) -> ListObjectsV2Output;
            create_multipart_upload => start_upload(CreateMultipartUploadInput) -> CreateMultipartUploadOutput;
            upload_part => put_part(UploadPartInput) -> UploadPartOutput;
            upload_part_copy => copy_part(UploadPartCopyInput) -> UploadPartCopyOutput;
            complete_multipart_upload =>
                complete_upload(CompleteMultipartUploadInput) -> CompleteMultipartUploadOutput;
            abort_multipart_upload => abort_upload(AbortMultipartUploadInput) -> AbortMultipartUploadOutput;
            list_parts => list_parts_of(ListPartsInput) -> ListPartsOutput;
            list_multipart_uploads => list_uploads(ListMultipartUploadsInput) -> ListMultipartUploadsOutput;
            list_buckets => all_buckets(ListBucketsInput) -> ListBucketsOutput;
            create_bucket => new_bucket(CreateBucketInput) -> CreateBucketOutput;
            head_bucket => bucket_head(HeadBucketInput) -> HeadBucketOutput;
            get_bucket_location => bucket_location(GetBucketLocationInput) -> GetBucketLocationOutput;
            get_bucket_versioning => bucket_versioning(GetBucketVersioningInput) -> GetBucketVersioningOutput;
            $($($more)*)?
        }
    };
    (@of $service:ty: $($operation:ident => $method:ident($input:ident) -> $output:ident;)*) => {
        impl s3s::S3 for $service {
            $(
                // The library's `#[async_trait]` prescribes these bounds. The future is made outside of them: see `braid_boxed`.
                fn $operation<'service, 'call>(
                    &'service self,
                    request: s3s::S3Request<s3s::dto::$input>,
                ) -> futures::future::BoxFuture<'call, s3s::S3Result<s3s::S3Response<s3s::dto::$output>>>
                where
                    'service: 'call,
                    Self: 'call,
                {
                    #[braid_boxed::boxed]
                    async fn call(
                        service: &$service,
                        request: s3s::S3Request<s3s::dto::$input>,
                    ) -> s3s::S3Result<s3s::S3Response<s3s::dto::$output>> {
                        $crate::protocol::name_span(stringify!($input));
                        service.$method(request).await
                    }
                    call(self, request)
                }
            )*
        }
    };
}

/// Names the request's span after the operation, which is derived from its input type.
pub fn name_span(input: &'static str) {
    braid_trace_context::rename(input.trim_end_matches("Input"));
}
