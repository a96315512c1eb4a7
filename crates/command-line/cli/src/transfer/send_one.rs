//! Uploading a single object.

use std::collections::BTreeMap;

use braid_client::{Body, IN_PARTS_ABOVE, Link, Object, Upload, UploadOptions, UploadTarget};
use braid_types::{MODIFIED_KEY, ObjectPath, content_type};

use crate::transfer::{Sending, TransferError};

/// What describes an object besides its data.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Attributes {
    /// The content type, unless it is to be guessed from the name.
    pub(crate) content_type: Option<String>,
    /// Metadata, without [`MODIFIED_KEY`].
    pub(crate) metadata: BTreeMap<String, String>,
}

/// Uploads `body`, whose file was modified at `modified`, to `path`, and links it.
pub(crate) async fn send_one(
    sending: &Sending<'_>,
    path: ObjectPath,
    body: &Body,
    modified: Option<i64>,
) -> Result<Object, TransferError> {
    let (client, repository, branch) = (&sending.client, sending.repository, sending.branch);
    if body.size() > IN_PARTS_ABOVE {
        let options = options(sending, &path, modified);
        let sent = Box::pin(client.put_parts(repository, branch, &path, body, &options)).await?;
        return Ok(client.link_parts(sent, &options).await?);
    }
    let upload = client.create_upload(repository, branch, target(sending, &path, body.size())).await?;
    let link = put(sending, upload, body, modified).await?;
    Ok(client.link_upload(repository, branch, link).await?)
}

pub(super) async fn put(
    sending: &Sending<'_>,
    upload: Upload,
    body: &Body,
    modified: Option<i64>,
) -> Result<Link, TransferError> {
    let options = options(sending, &upload.path, modified);
    let put = sending.client.put(sending.repository, sending.branch, upload, body, &options);
    Ok(Box::pin(put).await?)
}

/// Returns the upload options of the object at `path`.
fn options(sending: &Sending<'_>, path: &ObjectPath, modified: Option<i64>) -> UploadOptions {
    let (content_type, progress) = (content_type(sending, path), Some(sending.meter.of_one()));
    let mut options = UploadOptions { content_type, progress, ..sending.options.clone() };
    options.metadata.extend(sending.attributes.get(path).map(|own| own.metadata.clone()).unwrap_or_default());
    let modified = modified.filter(|_| sending.notes_times);
    options.metadata.extend(modified.map(|seconds| (MODIFIED_KEY.to_owned(), seconds.to_string())));
    options
}

/// Returns the content type that the user chose, or else one guessed from the object's name.
fn content_type(sending: &Sending<'_>, path: &ObjectPath) -> String {
    let by_name = || content_type::by_path(path.as_str()).unwrap_or_default().to_owned();
    let own = sending.attributes.get(path).and_then(|own| own.content_type.clone());
    own.or_else(|| sending.content_type.clone()).unwrap_or_else(by_name)
}

pub(super) fn target(sending: &Sending<'_>, path: &ObjectPath, size: u64) -> UploadTarget {
    UploadTarget { path: path.clone(), content_type: content_type(sending, path), size: Some(size) }
}
