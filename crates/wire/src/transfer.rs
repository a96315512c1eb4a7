//! Data transfer: uploads, links and downloads by presigned URL.

use std::collections::BTreeMap;

use braid_types::{BranchName, ObjectPath, PathPrefix, RefExpression, RepositoryName, Time};

use crate::field::record;
use crate::object::Object;
use crate::page::batch;

record! {
    /// An object to upload.
    UploadTarget = UploadTarget {
        /// The destination path, at most 1,024 bytes.
        path: ObjectPath as new_path,
        /// MIME type to store the data with; may be empty.
        content_type: String,
        /// Size in bytes, if known. The URL then accepts no other size.
        size: Option<u64>,
    };

    /// A presigned URL for uploading one object.
    Upload = Upload {
        /// The destination path.
        path: ObjectPath,
        /// The full URI at which the data will be stored.
        physical_address: String,
        /// The URL to PUT the data to.
        url: String,
        /// Headers that the PUT must include.
        headers: BTreeMap<String, String>,
        /// The time at which the URL expires.
        expires_at: Time as required,
        /// A signed token to pass back when linking the upload.
        intent: String,
    };

    /// Returns a presigned URL for uploading one object.
    CreateUpload = CreateUploadRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The object to upload.
        target: UploadTarget as required,
        /// Return a URL that requires no headers. Until it expires, it can be used to replace linked data.
        without_headers: bool,
    };

    /// Returns presigned URLs for uploading several objects.
    CreateUploads = CreateUploadsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The objects to upload.
        targets: Vec<UploadTarget>,
    };

    /// A finished upload to link.
    Link = Link {
        /// The path to stage it at, of at most 1,024 bytes.
        path: ObjectPath as new_path,
        /// The token from the [`Upload`].
        intent: String,
        /// The entity tag that the PUT returned, with or without quotes. It is compared with the store's, unless it is empty.
        checksum: String as etag,
        /// Size in bytes. It is compared with the store's, unless it is 0.
        size: u64,
        /// MIME type; may be empty.
        content_type: String,
        /// User metadata.
        metadata: BTreeMap<String, String>,
        /// Fail if an object exists at the path.
        if_absent: bool,
        /// Fail unless the object at the path has this checksum.
        if_etag: Option<String>,
        /// Fail unless the object at the path has this generation. 0 requires that no object exists.
        if_generation: Option<u64>,
    };

    /// Stages one uploaded object.
    LinkUpload = LinkUploadRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The upload to link.
        link: Link as required,
    } mutation;

    /// Stages several uploaded objects in one transaction.
    LinkUploads = LinkUploadsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The uploads to link.
        links: Vec<Link>,
    } mutation;

    /// Stages an object that is in a bucket already.
    LinkObject = LinkObjectRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The path to stage it at, of at most 1,024 bytes.
        path: ObjectPath as new_path,
        /// The full URI of the data.
        physical_address: String,
        /// A checksum that clients may compare the data with: its entity tag or MD5.
        checksum: String,
        /// Size in bytes.
        size: u64,
        /// MIME type; may be empty.
        content_type: String,
        /// User metadata.
        metadata: BTreeMap<String, String>,
        /// The modification time, if it differs from the object store's.
        mtime: Option<Time> as optional,
        /// Fail if an object exists at the path.
        if_absent: bool,
        /// Fail unless the object at the path has this checksum.
        if_etag: Option<String>,
    } mutation;

    /// Returns a download URL for one object.
    GetDownloadUrl = GetDownloadUrlRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref to read.
        reference: RefExpression,
        /// Its path.
        path: ObjectPath,
        /// Whether the response has the data's origin.
        with_origin: bool,
    };

    /// A presigned URL for downloading one object.
    Download = Download {
        /// The object.
        object: Object as required,
        /// The URL to GET the data from.
        url: String,
        /// The time at which the URL expires.
        expires_at: Time as required,
        /// The data's origin, if it was asked for.
        origin: Option<DataOrigin> as optional,
    };

    /// What decides whether an object's data may have another ETag than its checksum.
    DataOrigin = DataOrigin {
        /// Whether the data is in its repository's storage namespace, and not imported.
        is_own: bool,
        /// Data that was written up to this time may be a copy with another ETag.
        copied_until: Option<Time> as optional,
        /// The ETag that the data had when it was linked with another checksum; empty for other objects.
        store_etag: String,
    };

    /// Streams download URLs for all objects under a prefix.
    StreamDownloads = StreamDownloadsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref to read.
        reference: RefExpression,
        /// Only paths with this prefix.
        prefix: PathPrefix,
        /// Only paths after this one.
        after: Option<PathPrefix>,
    };
}

batch!(Upload = CreateUploadsResponse.uploads);
batch!(Object = LinkUploadsResponse.objects);
batch!(Download = StreamDownloadsResponse.downloads);
