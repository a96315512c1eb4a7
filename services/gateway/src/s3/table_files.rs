//! S3 for the keys that the Iceberg catalog issues. Buckets and keys are those of the object store, as a table's metadata has them.

use std::net::IpAddr;
use std::sync::Arc;

use braid_metadata::{
    DataError, FileAccess, OpenTableFile, Service, TableGrant, TableObject, TablesRequests, table_key_secret,
    table_signer,
};
use braid_objects::{ByteRange, MAX_PAGE, ObjectError, Source};
use braid_s3_server::protocol::{
    Encryption, Front, ListEntry, ListingPage, Names, ReadConditions, WriteCondition, asked_parts,
    asked_range, content_range, etag, from_token, overridden, page_limit, part_number, part_output,
    put_output, served_range, timestamp, write_condition,
};
use s3s::access::{S3Access, S3AccessContext};
use s3s::auth::{S3Auth, SecretKey};
use s3s::dto::*;
use s3s::service::S3ServiceBuilder;
use s3s::{S3Error, S3Request, S3Response, S3Result, s3_error as refuse};

use super::LakeS3;
use super::auth::{refused_signer, signed_with};
use super::error::{data_error, s3_error};
use super::incoming::{Incoming, Outcome};
use crate::shared::Shared;

#[derive(Clone)]
struct TableS3 {
    shared: Arc<Shared>,
}

braid_s3_server::s3_operations! { @of TableS3:
    get_object => get(GetObjectInput) -> GetObjectOutput;
    head_object => head(HeadObjectInput) -> HeadObjectOutput;
    list_objects_v2 => list(ListObjectsV2Input) -> ListObjectsV2Output;
    put_object => put(PutObjectInput) -> PutObjectOutput;
    create_multipart_upload => start_upload(CreateMultipartUploadInput) -> CreateMultipartUploadOutput;
    upload_part => put_part(UploadPartInput) -> UploadPartOutput;
    complete_multipart_upload => complete_upload(CompleteMultipartUploadInput) -> CompleteMultipartUploadOutput;
    abort_multipart_upload => abort_upload(AbortMultipartUploadInput) -> AbortMultipartUploadOutput;
    delete_object => delete(DeleteObjectInput) -> DeleteObjectOutput;
    delete_objects => delete_many(DeleteObjectsInput) -> DeleteObjectsOutput;
}

pub(super) fn front(shared: &Arc<Shared>, encryption: Encryption) -> Front {
    let service = TableS3 { shared: Arc::clone(shared) };
    let mut builder = S3ServiceBuilder::new(service.clone());
    builder.set_auth(service.clone());
    builder.set_access(service.clone());
    Front::new(builder, service, encryption, Arc::clone(&shared.parts.random))
}

#[async_trait::async_trait]
impl S3Auth for TableS3 {
    async fn get_secret_key(&self, id: &str) -> S3Result<SecretKey> {
        Ok(SecretKey::from(table_key_secret(&self.shared.parts.service, id).expose()))
    }
}

#[async_trait::async_trait]
impl S3Access for TableS3 {
    async fn check(&self, request: &mut S3AccessContext<'_>) -> S3Result<()> {
        let ((id, token), address) =
            (signed_with(request)?, request.extensions_mut().get::<IpAddr>().copied());
        let signer = table_signer(&self.shared.parts.service, &id, token.as_deref(), address).await;
        let (principal, grant) = signer.map_err(|error| refused_signer(&error))?;
        request.extensions_mut().insert(principal);
        request.extensions_mut().insert(grant);
        Ok(())
    }
}

fn failed(error: impl Into<DataError>, key: &str) -> S3Error {
    match error.into() {
        DataError::Store(ObjectError::AlreadyExists { .. }) => {
            refuse!(AccessDenied, "a file of a table cannot be overwritten")
        }
        error => data_error(&error, key),
    }
}

/// Converts the error of a read. A file that its table needs is lost, which is not the same as no such key.
async fn unread(file: &TableObject, error: DataError, key: &str) -> S3Error {
    if matches!(error, DataError::Store(ObjectError::NotFound { .. }))
        && let Err(error) = file.check_absent().await
    {
        return s3_error(&error);
    }
    failed(error, key)
}

fn grant_of<T>(request: &S3Request<T>) -> &TableGrant {
    request.extensions.get().expect("requests that nobody signed are refused")
}

fn source(incoming: Incoming) -> S3Result<(Source, Outcome)> {
    if !incoming.has_length() {
        return Err(refuse!(MissingContentLength, "the content needs a length"));
    }
    incoming.into_source(None)
}

/// Every write is one that needs the file to be absent.
fn check_condition(condition: &WriteCondition) -> S3Result<()> {
    match condition {
        WriteCondition::None | WriteCondition::Absent => Ok(()),
        _ => Err(refuse!(AccessDenied, "a file of a table cannot be overwritten")),
    }
}

impl TableS3 {
    async fn open<T>(
        &self,
        request: &S3Request<T>,
        (bucket, key): (&str, &str),
        access: FileAccess,
    ) -> S3Result<TableObject> {
        let open =
            OpenTableFile { grant: grant_of(request).clone(), uri: format!("s3://{bucket}/{key}"), access };
        super::service_of(&self.shared, request)
            .call(Service::open_table_file, open)
            .await
            .map_err(|error| s3_error(&error))
    }

    /// Opens a file that the request creates.
    async fn create<T>(&self, request: &S3Request<T>, name: (&str, &str)) -> S3Result<TableObject> {
        let file = self.open(request, name, FileAccess::Write).await?;
        file.check_new().await.map_err(|error| s3_error(&error))?;
        Ok(file)
    }

    /// Returns the S3 API of repositories, which checks the user's permission for each object.
    fn repositories(&self) -> LakeS3 {
        LakeS3 { shared: Arc::clone(&self.shared) }
    }

    async fn get(&self, request: S3Request<GetObjectInput>) -> S3Result<S3Response<GetObjectOutput>> {
        let input = &request.input;
        if grant_of(&request).is_addable(&input.bucket, &input.key) {
            return Box::pin(self.repositories().get(request)).await;
        }
        let file = self.open(&request, (&input.bucket, &input.key), FileAccess::Read).await?;
        let asked = asked_range(input.range, input.part_number, u64::MAX)?;
        let served = |size| served_range(input.range, input.part_number, &input.key, size);
        let read = match file.read(asked).await {
            // The store refuses each range that has no byte, and the response depends on the size.
            Err(DataError::Store(ObjectError::InvalidRange { .. })) => {
                let found = file.head().await.map_err(|error| failed(error, &input.key))?;
                let range = served(found.size)?.map(ByteRange::from);
                file.read(range).await
            }
            read => read,
        };
        let (found, body) = match read {
            Ok(read) => read,
            Err(error) => return Err(unread(&file, error, &input.key).await),
        };
        ReadConditions::from(input).check(&found.etag, found.last_modified)?;
        let range = served(found.size)?;
        Ok(S3Response::new(GetObjectOutput {
            accept_ranges: Some("bytes".to_owned()),
            content_length: Some(
                range.as_ref().map_or(found.size, |range| range.end - range.start).cast_signed(),
            ),
            content_range: range.map(|range| content_range(&range, found.size)),
            e_tag: Some(etag(&found.etag)),
            last_modified: Some(timestamp(found.last_modified)),
            body: Some(StreamingBlob::wrap(body)),
            ..GetObjectOutput::default()
        }))
    }

    async fn head(&self, request: S3Request<HeadObjectInput>) -> S3Result<S3Response<HeadObjectOutput>> {
        let input = &request.input;
        if grant_of(&request).is_addable(&input.bucket, &input.key) {
            return Box::pin(self.repositories().head(request)).await;
        }
        let file = self.open(&request, (&input.bucket, &input.key), FileAccess::Read).await?;
        let found = match file.head().await {
            Ok(found) => found,
            Err(error) => return Err(unread(&file, error, &input.key).await),
        };
        ReadConditions::from(input).check(&found.etag, found.last_modified)?;
        let range = served_range(input.range, input.part_number, &input.key, found.size)?;
        let output = HeadObjectOutput {
            accept_ranges: Some("bytes".to_owned()),
            content_length: Some(
                range.as_ref().map_or(found.size, |range| range.end - range.start).cast_signed(),
            ),
            content_range: range.map(|range| content_range(&range, found.size)),
            e_tag: Some(etag(&found.etag)),
            last_modified: Some(timestamp(found.last_modified)),
            ..HeadObjectOutput::default()
        };
        Ok(S3Response::new(overridden(output, request.input)?))
    }

    async fn list(
        &self,
        request: S3Request<ListObjectsV2Input>,
    ) -> S3Result<S3Response<ListObjectsV2Output>> {
        let (input, mut page) = (&request.input, ListingPage::default());
        let (prefix, names) =
            (input.prefix.as_deref().unwrap_or_default(), Names::asked(input.encoding_type.as_ref())?);
        let files = self.open(&request, (&input.bucket, prefix), FileAccess::List).await?;
        let after = input
            .continuation_token
            .as_deref()
            .map(from_token)
            .transpose()?
            .or_else(|| input.start_after.clone());
        let after = after.filter(|after| after.as_str() >= prefix);
        let limit = page_limit(input.max_keys)?.min(MAX_PAGE);
        if limit == 0 || after.as_ref().is_some_and(|after| !after.starts_with(prefix)) {
            return Ok(page.into_v2(request.input, names));
        }
        let found = files
            .list(after.as_ref().map(|after| &after[prefix.len()..]), limit)
            .await
            .map_err(|error| failed(error, prefix))?;
        let (delimiter, mut last_directory) =
            (input.delimiter.as_deref().filter(|delimiter| !delimiter.is_empty()), None);
        for file in found.items {
            let end = delimiter.and_then(|delimiter| Some(file.key.find(delimiter)? + delimiter.len()));
            let directory = end.map(|end| file.key[..end].to_owned());
            match &directory {
                Some(_) if directory == last_directory => {}
                Some(directory) => page.push_prefix(names.write([prefix, directory].concat())),
                None => page.contents.objects.push(ListEntry {
                    key: names.write([prefix, &file.key].concat()),
                    size: file.size.cast_signed(),
                    etag: file.etag,
                    modified: file.last_modified,
                }),
            }
            last_directory = directory;
        }
        let past_directory = last_directory.map(|directory| format!("{directory}{}", char::MAX));
        page.next =
            found.next.map(|next| format!("{prefix}{}", past_directory.unwrap_or_default().max(next)));
        Ok(page.into_v2(request.input, names))
    }

    async fn put(&self, request: S3Request<PutObjectInput>) -> S3Result<S3Response<PutObjectOutput>> {
        let file = self.create(&request, (&request.input.bucket, &request.input.key)).await?;
        let S3Request { input, headers, trailing_headers, .. } = request;
        check_condition(&write_condition(input.if_match, input.if_none_match)?)?;
        let (source, outcome) =
            source(Incoming::new(input.body, input.content_length, headers, trailing_headers))?;
        let tag = file.write(source).await.map_err(|error| outcome.or(failed(error, &input.key)))?;
        Ok(S3Response::new(put_output(&tag, outcome.received()?.checksum)))
    }

    async fn start_upload(
        &self,
        request: S3Request<CreateMultipartUploadInput>,
    ) -> S3Result<S3Response<CreateMultipartUploadOutput>> {
        let file =
            self.open(&request, (&request.input.bucket, &request.input.key), FileAccess::Write).await?;
        file.refuse_erased().map_err(|error| s3_error(&error))?;
        let upload_id = Some(file.start_upload().await.map_err(|error| failed(error, &request.input.key))?);
        let (bucket, key) = (Some(request.input.bucket), Some(request.input.key));
        Ok(S3Response::new(CreateMultipartUploadOutput { bucket, key, upload_id, ..Default::default() }))
    }

    async fn put_part(&self, request: S3Request<UploadPartInput>) -> S3Result<S3Response<UploadPartOutput>> {
        let file =
            self.open(&request, (&request.input.bucket, &request.input.key), FileAccess::Write).await?;
        file.refuse_erased().map_err(|error| s3_error(&error))?;
        let S3Request { input, headers, trailing_headers, .. } = request;
        let (source, outcome) =
            source(Incoming::new(input.body, input.content_length, headers, trailing_headers))?;
        let written = file.put_part(&input.upload_id, part_number(input.part_number)?, source).await;
        let tag = written.map_err(|error| outcome.or(failed(error, &input.key)))?;
        Ok(S3Response::new(part_output(&tag, outcome.received()?.checksum)))
    }

    async fn complete_upload(
        &self,
        request: S3Request<CompleteMultipartUploadInput>,
    ) -> S3Result<S3Response<CompleteMultipartUploadOutput>> {
        let file = self.create(&request, (&request.input.bucket, &request.input.key)).await?;
        let input = request.input;
        check_condition(&write_condition(input.if_match, input.if_none_match)?)?;
        let completed = file.complete_upload(&input.upload_id, &asked_parts(input.multipart_upload)?).await;
        let e_tag = Some(etag(&completed.map_err(|error| failed(error, &input.key))?));
        Ok(S3Response::new(CompleteMultipartUploadOutput {
            bucket: Some(input.bucket),
            key: Some(input.key),
            e_tag,
            ..Default::default()
        }))
    }

    async fn abort_upload(
        &self,
        request: S3Request<AbortMultipartUploadInput>,
    ) -> S3Result<S3Response<AbortMultipartUploadOutput>> {
        let input = &request.input;
        let file = self.open(&request, (&input.bucket, &input.key), FileAccess::Write).await?;
        file.abort_upload(&input.upload_id).await.map_err(|error| failed(error, &input.key))?;
        Ok(S3Response::new(AbortMultipartUploadOutput::default()))
    }

    /// Other branches may need the file, so the deletion is left to collections. A refusal would hide the conflict after which
    /// a client cleans up.
    async fn delete(
        &self,
        request: S3Request<DeleteObjectInput>,
    ) -> S3Result<S3Response<DeleteObjectOutput>> {
        self.open(&request, (&request.input.bucket, &request.input.key), FileAccess::Write).await?;
        Ok(S3Response::new(DeleteObjectOutput::default()))
    }

    async fn delete_many(
        &self,
        request: S3Request<DeleteObjectsInput>,
    ) -> S3Result<S3Response<DeleteObjectsOutput>> {
        let input = &request.input;
        if input.delete.objects.len() > MAX_PAGE {
            return Err(refuse!(MalformedXML, "a request can delete at most {MAX_PAGE} files"));
        }
        let objects = &input.delete.objects;
        let uris: Vec<_> =
            objects.iter().map(|object| format!("s3://{}/{}", input.bucket, object.key)).collect();
        super::service_of(&self.shared, &request)
            .call(Service::check_table_deletes, (grant_of(&request).clone(), uris))
            .await
            .map_err(|error| s3_error(&error))?;
        let deleted = objects
            .iter()
            .map(|object| DeletedObject { key: Some(object.key.clone()), ..DeletedObject::default() });
        let deleted = (input.delete.quiet != Some(true)).then(|| deleted.collect());
        Ok(S3Response::new(DeleteObjectsOutput { deleted, ..DeleteObjectsOutput::default() }))
    }
}
