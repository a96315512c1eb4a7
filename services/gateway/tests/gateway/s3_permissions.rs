//! Every operation of the S3 API asks for a permission.

use std::collections::BTreeMap;

use aws_sdk_s3::types::{
    CompletedMultipartUpload, CompletedPart, Delete, ObjectAttributes, ObjectIdentifier, Tagging,
};
use axum::Router;
use braid_auth::basic_credentials;
use braid_objects::S3Credentials;
use braid_objects::testing::{sdk_client, serve_router};

use crate::installation::{create_repository, gateway, restrict};

/// Calls every operation with these rights. Returns the status of those that fail.
async fn statuses(
    allowed: &[String],
    denied: &[&str],
    is_signed: bool,
) -> BTreeMap<&'static str, Option<u16>> {
    let (gateway, keys, key) = gateway().await;
    create_repository(&gateway.routes(), &key).await;
    restrict(&keys, allowed, denied).await;
    let (access_key_id, secret) = basic_credentials(&key).unwrap();
    let secret_access_key = if is_signed { secret } else { "guess".to_owned() };
    let served = serve_router(Router::new().fallback_service(gateway.s3())).await;
    let config = served.config_for(S3Credentials { access_key_id, secret_access_key, session_token: None });
    let s3 = sdk_client(&config, Some(&served.url));

    let mut results = BTreeMap::new();
    macro_rules! send {
        ($name:literal, $request:expr) => {
            let error = Box::pin($request.send()).await.err();
            results.insert($name, error.and_then(|error| Some(error.raw_response()?.status().as_u16())));
        };
    }
    macro_rules! on_bucket {
        ($name:literal, $request:expr) => {
            send!($name, $request.bucket("name"))
        };
    }
    macro_rules! on_object {
        ($name:literal, $request:expr) => {
            on_bucket!($name, $request.key("main/a"))
        };
    }
    let part = CompletedPart::builder().part_number(1).e_tag("a".repeat(32)).build();
    let parts = CompletedMultipartUpload::builder().parts(part).build();
    let tags = Tagging::builder().set_tag_set(Some(Vec::new())).build().unwrap();
    send!("ListBuckets", s3.list_buckets());
    on_bucket!("CreateBucket", s3.create_bucket());
    on_bucket!("HeadBucket", s3.head_bucket());
    on_bucket!("GetBucketLocation", s3.get_bucket_location());
    on_bucket!("GetBucketVersioning", s3.get_bucket_versioning());
    on_bucket!("ListObjects", s3.list_objects().prefix("main/"));
    on_bucket!("ListObjectsV2", s3.list_objects_v2().delimiter("/"));
    on_bucket!("ListMultipartUploads", s3.list_multipart_uploads());
    on_object!("GetObject", s3.get_object());
    on_object!("HeadObject", s3.head_object());
    on_object!("GetObjectAttributes", s3.get_object_attributes().object_attributes(ObjectAttributes::Etag));
    on_object!("PutObject", s3.put_object());
    on_object!("CopyObject", s3.copy_object().copy_source("name/side/a"));
    on_object!("DeleteObject", s3.delete_object());
    on_object!("GetObjectTagging", s3.get_object_tagging());
    on_object!("PutObjectTagging", s3.put_object_tagging().tagging(tags));
    on_object!("DeleteObjectTagging", s3.delete_object_tagging());
    on_object!("CreateMultipartUpload", s3.create_multipart_upload());
    on_object!("UploadPart", s3.upload_part().upload_id("u").part_number(1));
    on_object!(
        "UploadPartCopy",
        s3.upload_part_copy().upload_id("u").part_number(1).copy_source("name/side/a")
    );
    on_object!("ListParts", s3.list_parts().upload_id("u"));
    on_object!(
        "CompleteMultipartUpload",
        s3.complete_multipart_upload().upload_id("u").multipart_upload(parts)
    );
    on_object!("AbortMultipartUpload", s3.abort_multipart_upload().upload_id("u"));

    // This one succeeds, and reports each key.
    let object = ObjectIdentifier::builder().key("main/a").build().unwrap();
    let delete =
        s3.delete_objects().bucket("name").delete(Delete::builder().objects(object).build().unwrap());
    let is_refused = match Box::pin(delete.send()).await {
        Ok(output) => output.deleted().is_empty() && output.errors()[0].code() == Some("AccessDenied"),
        Err(error) => error.raw_response().is_some_and(|response| response.status().as_u16() == 403),
    };
    results.insert("DeleteObjects", is_refused.then_some(403));

    results
}

#[tokio::test]
async fn every_operation_is_refused_without_permissions_and_with_a_wrong_secret() {
    let refused = braid_gateway::S3_OPERATIONS.map(|name| (name, Some(403))).into();
    assert_eq!(Box::pin(statuses(&[], &[], true)).await, refused);
    assert_eq!(Box::pin(statuses(&["*".to_owned()], &[], false)).await, refused);
}

mod long {
    use super::*;

    #[tokio::test]
    async fn each_permission_is_needed_by_the_operations_that_the_manual_lists() {
        let page = braid_test_inputs::text("docs/reference/permissions.md");
        let mut rows = Vec::new();
        for action in braid_policy::Action::ALL
            .iter()
            .map(|action| action.name())
            .filter(|name| name.starts_with("fs:"))
        {
            let statuses = Box::pin(statuses(&["*".to_owned()], &[action], true)).await;
            let refused: Vec<_> = statuses
                .into_iter()
                .filter(|(_, status)| *status == Some(403))
                .map(|(name, _)| name)
                .collect();
            rows.extend((!refused.is_empty()).then(|| format!("| `{action}` | {} |\n", refused.join(", "))));
        }
        let rows = rows.concat();
        assert!(page.contains(&rows), "permissions.md lacks these rows:\n{rows}");
    }
}
