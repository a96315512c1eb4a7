//! A new object whose data passes through the gateway.

use braid_client::{Client, DirectUpload, Link, Object, Upload, UploadTarget};
use braid_objects::{Source, Stores};
use braid_types::{BranchName, Code, Error, RepositoryName, inline, limits};
use bytes::Bytes;
use futures::TryStreamExt;
use md5::{Digest, Md5};

use crate::data::Place;
use crate::stored::{DataError, Stored};

/// An upload that is not linked yet.
pub(crate) struct Fresh {
    pub(crate) upload: Upload,
    /// None for an inline object.
    place: Option<Place>,
}

impl Fresh {
    pub(crate) async fn create(
        stores: &dyn Stores,
        client: &Client,
        repository: &RepositoryName,
        branch: &BranchName,
        mut target: UploadTarget,
    ) -> Result<Self, Error> {
        // The size only decides whether the object can be inline: the limit of presigned uploads does not
        // apply here.
        target.size.take_if(|size| *size > limits::INLINE_BYTES as u64);
        let upload = client
            .with_extension(DirectUpload)
            .accepting_inline()
            .create_upload(repository, branch, target)
            .await?;
        let place = (upload.physical_address != inline::PREFIX)
            .then(|| Place::at(stores, &upload.physical_address))
            .transpose()?;
        Ok(Self { upload, place })
    }

    /// Writes the data and returns its entity tag.
    pub(crate) async fn write(
        &mut self,
        source: Source,
        content_type: Option<String>,
    ) -> Result<String, DataError> {
        if let Some(place) = &self.place {
            return Ok(place.store.write(&place.key, source, content_type).await?.etag);
        }
        let path = self.upload.path.as_str();
        let broken = |error| {
            DataError::Refused(Error::new(
                Code::InvalidArgument,
                path,
                format!("the data of '{path}' cannot be read: {error}"),
            ))
        };
        let data = source.into_checked().try_collect::<Vec<_>>().await.map_err(broken)?.concat();
        self.upload.intent = inline::address(&data);
        Ok(hex::encode(Md5::digest(data)))
    }

    /// Copies the data of another object and returns its entity tag.
    pub(crate) async fn copy(
        &mut self,
        from: &Stored,
        content_type: Option<String>,
    ) -> Result<String, DataError> {
        match &self.place {
            Some(place) => Ok(from.copy(place, content_type).await?.etag),
            None => self.write(from.source(None).await?, content_type).await,
        }
    }

    /// Links the upload, with the checksums that the S3 API keeps of it. Deletes the data if the link was definitely rejected.
    pub(crate) async fn link(
        &self,
        client: &Client,
        repository: &RepositoryName,
        branch: &BranchName,
        link: Link,
        checksums: Bytes,
    ) -> Result<Object, Error> {
        let linked = client.link_with_checksums(repository, branch, link, checksums).await;
        if let (Err(error), Some(place)) = (&linked, &self.place)
            && !error.may_have_happened()
        {
            place.discard().await;
        }
        linked
    }
}
