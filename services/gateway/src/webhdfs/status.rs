//! The status of a path, and what HDFS keeps in it that Braid keeps in attributes.

use axum::Json;
use axum::response::IntoResponse;
use braid_metadata::{FilesRequests, Service};
use braid_types::{Code, Error, Time};
use braid_wire::{CountFiles, FileStatus, GetFileStatus, GetRepository};
use serde::Serialize;
use serde_json::{Value, json};

use super::location::HdfsTarget;
use super::query::invalid;
use super::{Answer, Call, json_response};

/// Jobs split files by it.
pub(super) const BLOCK_BYTES: u64 = braid_metadata::EXTENT_BYTES;
pub(super) const REPLICATION: u64 = 1;

/// What the keys of these attributes begin with.
pub(super) const PROPERTIES: &str = "hdfs.";
pub(super) const MODE: &str = "hdfs.permission";
pub(super) const OWNER: &str = "hdfs.owner";
pub(super) const GROUP: &str = "hdfs.group";
pub(super) const MODIFIED: &str = "hdfs.mtime";
pub(super) const ACCESSED: &str = "hdfs.atime";

/// The modes of what has none stored.
pub(super) const FILE_MODE: &str = "644";
pub(super) const DIRECTORY_MODE: &str = "755";

/// A status as Hadoop reads it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Status<'a> {
    path_suffix: &'a str,
    r#type: &'static str,
    length: u64,
    modification_time: i64,
    access_time: i64,
    block_size: u64,
    replication: u64,
    owner: &'a str,
    group: &'a str,
    permission: &'a str,
}

#[derive(Serialize)]
struct One<'a> {
    #[serde(rename = "FileStatus")]
    status: Status<'a>,
}

impl<'a> Status<'a> {
    /// What has no owner belongs to the `user` who asks. Other APIs can store any text, so one that Hadoop cannot read is left out.
    pub(super) fn new(found: &'a FileStatus, path_suffix: &'a str, user: &'a str) -> Self {
        let stored = |key| found.attributes.get(key).map(String::as_str);
        let time =
            |key| stored(key).and_then(|text| text.parse().ok()).unwrap_or_else(|| millis(found.modified_at));
        let is_mode =
            |text: &&str| text.len() <= 4 && u16::from_str_radix(text, 8).is_ok_and(|mode| mode <= 0o1777);
        let (kind, mode) = if found.directory { ("DIRECTORY", DIRECTORY_MODE) } else { ("FILE", FILE_MODE) };
        Self {
            path_suffix,
            r#type: kind,
            length: found.size,
            modification_time: time(MODIFIED),
            access_time: time(ACCESSED),
            block_size: if found.directory { 0 } else { BLOCK_BYTES },
            replication: if found.directory { 0 } else { REPLICATION },
            owner: stored(OWNER).unwrap_or(user),
            group: stored(GROUP).unwrap_or(user),
            permission: stored(MODE).filter(is_mode).unwrap_or(mode),
        }
    }
}

pub(super) fn millis(time: Time) -> i64 {
    time.seconds.saturating_mul(1000).saturating_add((time.nanos / 1_000_000).into())
}

pub(super) fn directory(name: String, time: Time) -> FileStatus {
    FileStatus::new(name, true, 0_u64, time, [])
}

pub(super) fn server_defaults() -> Value {
    json!({"FsServerDefaults": {
        "blockSize": BLOCK_BYTES, "replication": REPLICATION, "bytesPerChecksum": 512, "checksumType": 2,
        "writePacketSize": 65536, "fileBufferSize": 4096, "encryptDataTransfer": false, "trashInterval": 0,
        "keyProviderUri": "", "defaultStoragePolicyId": 0,
    }})
}

impl Call {
    pub(super) async fn status(&self) -> Result<FileStatus, Error> {
        match self.location.place()? {
            HdfsTarget::Root => Ok(directory(String::new(), Time::default())),
            HdfsTarget::Repository(repository) => {
                let found = self.service.call(Service::get_repository, GetRepository { repository }).await?;
                Ok(directory(String::new(), found.created_at))
            }
            HdfsTarget::InRef(request) => self.service.call(Service::get_file_status, request).await,
        }
    }

    /// DistCp asks a WebHDFS source for no checksum, so only this time shows it a merged change of equal length.
    pub(super) async fn file_status(&self) -> Answer {
        let mut found = match self.location.place()? {
            HdfsTarget::InRef(request) => {
                self.service.call(Service::get_file_status_with_arrival, request).await?
            }
            _ => self.status().await?,
        };
        let version = self.version_to_keep(&mut found).await;
        let response = Json(One { status: Status::new(&found, "", self.user()) }).into_response();
        Ok(self.keeping(version.as_deref(), response))
    }

    pub(super) async fn summary(&self, as_quota: bool) -> Answer {
        let HdfsTarget::InRef(GetFileStatus { repository, reference, path, .. }) = self.location.place()?
        else {
            return Err(self
                .location
                .error(Code::Unimplemented, "has no summary: name a branch, a tag or a commit")
                .into());
        };
        let counts =
            self.service.call(Service::count_files, CountFiles::new(repository, reference, path)).await?;
        Ok(json_response(&match as_quota {
            true => json!({"QuotaUsage": {
                "fileAndDirectoryCount": counts.files + counts.directories, "quota": -1, "spaceQuota": -1, "spaceConsumed": counts.bytes,
            }}),
            false => json!({"ContentSummary": {
                "length": counts.bytes, "fileCount": counts.files, "directoryCount": counts.directories,
                "quota": -1, "spaceQuota": -1, "spaceConsumed": counts.bytes,
            }}),
        }))
    }

    /// Goes by Braid's rights. Modes are only stored.
    pub(super) async fn check_access(&self) -> Answer {
        let action = self.query.required("fsaction")?;
        if !matches!(action.as_bytes(), [b'r' | b'-', b'w' | b'-', b'x' | b'-']) {
            return Err(invalid("fsaction", action, "three letters such as r-x").into());
        }
        if !self.status().await?.directory && action.contains('r') {
            self.service.call(Service::stat_object, self.location.object()?).await?;
        }
        if action.contains('w') {
            self.service.call(Service::check_file_access, self.location.on_branch()?).await?;
        }
        Ok(().into_response())
    }
}
