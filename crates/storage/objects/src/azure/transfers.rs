//! The second half of the port for a container.

use std::time::Duration;

use braid_boxed::boxed;

use super::AzureCredentials;
use super::assembly::Piece;
use super::blob::check_name;
use super::container::Container;
use super::uploads::part_blob;
use super::write::Write;
use crate::transfers::check_source;
use crate::{
    Abilities, ByteRange, ObjectError, ObjectMeta, ObjectStore, Page, PartPage, PartPlace, Presigned,
    PutOptions, PutResult, Reading, Source, Transfers, Transport, UploadMeta,
};

impl Container {
    /// Returns the source of a copy, if it has this checksum or write tag.
    async fn source(&self, from: &str, if_etag: Option<&str>) -> Result<ObjectMeta, ObjectError> {
        let source = self.head(from).await?;
        check_source(from, source.etag_for(if_etag.unwrap_or_default()), if_etag)?;
        Ok(source)
    }
}

#[boxed]
impl Transfers for Container {
    fn transport(&self) -> Transport {
        if self.account.url.starts_with("https:") { Transport::Tls } else { Transport::Plain }
    }

    fn abilities(&self) -> Abilities {
        Abilities {
            signs_urls: !matches!(self.account.connection.config.credentials, AzureCredentials::Sas(_)),
            urls_only_create: true,
            takes_bare_parts: false,
            urls_show_etag: false,
            takes_any_key: false,
            replica_advice: "Make sure that no object replication or backup vault copies it, start the servers with \
                             --azure-unreplicated",
        }
    }

    async fn read(&self, key: &str, range: Option<ByteRange>) -> Result<Reading, ObjectError> {
        check_name(key)?;
        self.read_blob(key, range, None).await
    }

    async fn write(&self, key: &str, source: Source, options: PutOptions) -> Result<PutResult, ObjectError> {
        check_name(key)?;
        let length = source.length();
        let write = Write::of(key, options.content_type);
        let write = if options.if_absent { write.replacing(None, self.new_id()) } else { write };
        self.put_stream(&write, source.into_chunks_for(key), length).await
    }

    async fn copy(&self, from: &str, key: &str, if_etag: Option<&str>) -> Result<PutResult, ObjectError> {
        check_name(key)?;
        let source = self.source(from, if_etag).await?;
        // A copy inherits the checksum of its source. Unless the caller knows that one, a foreign writer may have claimed it.
        let has_sas = matches!(self.account.connection.config.credentials, AzureCredentials::Sas(_));
        if source.write_tag.is_some() && if_etag == Some(&source.etag) && !has_sas {
            match self.copy_blob(&source, key).await {
                // An account's firewall can keep the service from reading the source.
                Err(error @ ObjectError::Denied { .. }) => {
                    tracing::debug!(%error, "Azure does not copy a blob");
                }
                copied => return copied,
            }
        }
        let whole = vec![Piece::of(&source, 0..source.size)];
        self.stream_pieces(&Write::of(key, source.content_type), whole).await
    }

    async fn start_upload(&self, key: &str, content_type: Option<String>) -> Result<String, ObjectError> {
        self.begin_upload(key, content_type).await
    }

    async fn put_part(&self, part: PartPlace<'_>, source: Source) -> Result<PutResult, ObjectError> {
        let (blob, length) = (part_blob(part)?, source.length());
        let written =
            self.put_stream(&Write::of(&blob, None), source.into_chunks_for(part.key), length).await;
        let written = written.map_err(|error| error.renamed(part.key))?;
        self.confirm_part(part).await.map(|()| written)
    }

    async fn copy_part(
        &self,
        part: PartPlace<'_>,
        from: &str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<PutResult, ObjectError> {
        let (blob, source) = (part_blob(part)?, self.source(from, if_etag).await?);
        let range = range.map_or(Some(0..source.size), |range| range.within(source.size));
        let piece =
            Piece::of(&source, range.ok_or_else(|| ObjectError::InvalidRange { key: from.to_owned() })?);
        let written = self.assemble(&Write::of(&blob, None), vec![piece]).await;
        let written =
            written.map_err(|error| if error.key() == blob { error.renamed(part.key) } else { error })?;
        self.confirm_part(part).await.map(|()| written)
    }

    async fn complete_upload_with(
        &self,
        key: &str,
        upload: &str,
        parts: &[(u16, String)],
        if_absent: bool,
    ) -> Result<PutResult, ObjectError> {
        self.finish_upload(key, upload, parts, if_absent).await
    }

    async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), ObjectError> {
        self.remove_upload(key, upload).await
    }

    async fn list_parts(
        &self,
        key: &str,
        upload: &str,
        after: u16,
        limit: usize,
    ) -> Result<PartPage, ObjectError> {
        self.parts_after(key, upload, after, limit).await
    }

    async fn list_uploads(&self, prefix: &str, after: Option<&str>) -> Result<Page<UploadMeta>, ObjectError> {
        self.uploads_after(prefix, after).await
    }

    /// Each URL is for a new blob, and works once. Its signature does not cover the length.
    async fn presign_part(
        &self,
        part: PartPlace<'_>,
        ttl: Duration,
        _: Option<u64>,
    ) -> Result<Presigned, ObjectError> {
        let blob = format!("{}-{}", part_blob(part)?, self.new_id());
        self.upload_url(&blob, ttl).await.map_err(|error| error.renamed(part.key))
    }
}
