//! A ref as a file system: the content of files, which passes through this process.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use braid_catalog::{Condition, FileChange, FileOperation, RequestContext, StagedOperation, check_upload};
use braid_feature_feed::{find_renamed_path, has_had_only};
use braid_objects::Source;
use braid_policy::{Action, Permission, Resource};
use braid_service::extend::{
    CopySources, Permissions, WrittenUpload, create_marker, discard_unless_staged, hide_erased,
    open_object_data, run_detached, verify_written_link,
};
use braid_service::{
    BeginUpload, Caller, FileAddress, ObjectData, PendingUpload, ReadVersion, ReopenFile, Reply, Rewrite,
    Service, Staging, WriteFile, call,
};
use braid_types::{AddressType, ChecksumSource, Code, Entry, Error, FilePath, ObjectPath, Time, limits};
use braid_wire as wire;
use bytes::Bytes;

use crate::handlers::change_files_in;
use crate::requests::FilesRequests;

/// A body up to this size is read first, so that its length is known.
const SMALL_BYTES: usize = 64 << 10;
/// Time for which a version of a file can be read by its name.
const VERSION_LIFETIME: Duration = Duration::from_secs(24 * 3600);

/// The address, size, checksum and time of an object, its storage namespace, and the end of this name's life.
type Version = (String, u64, String, i64, String, i64);

/// Replaces a file, and deletes the files that have become parts of it.
#[derive(Clone)]
struct Replace<'a> {
    pub(crate) at: &'a FileAddress,
    /// Where the file is now.
    path: ObjectPath,
    /// With their generations.
    parts: &'a [(ObjectPath, u64)],
}

impl Permissions for Replace<'_> {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let (repository, branch) = (self.at.repository.as_str(), self.at.branch.as_str());
        let deletes = self.parts.iter().map(|(path, _)| (Action::DeleteObject, path));
        let all = [(Action::WriteObject, &self.path)].into_iter().chain(deletes);
        all.map(|(action, path)| action.on(Resource::Object(repository, branch, path.as_str()))).collect()
    }
}

pub(crate) fn build_operation(request: &WriteFile) -> FileOperation {
    FileOperation::Create {
        path: request.at.path.clone(),
        overwrite: request.overwrite,
        parents: request.parents,
    }
}

/// Writes a file, and stages it once all its data has arrived. This goes on if the reply is dropped.
pub fn write_file(
    service: &Arc<Service>,
    caller: &Caller,
    request: WriteFile,
    source: Source,
) -> Reply<'static, ()> {
    let (service, caller) = (Arc::clone(service), caller.clone());
    run_detached(async move {
        match source.measured(SMALL_BYTES).await {
            empty if empty.length() == Some(0) => write_empty_file(&service, &caller, request).await,
            source => write_new_file(&service, &caller, request, source).await,
        }
    })
}

/// Changes the content of a file, unless another change comes first. The attribute `outdated` is removed. Large parts of the
/// old data are copied within the object store. This goes on if the reply is dropped.
pub fn rewrite_file(
    service: &Arc<Service>,
    caller: &Caller,
    at: FileAddress,
    how: Rewrite,
    outdated: &'static str,
) -> Reply<'static, ()> {
    let (service, caller) = (Arc::clone(service), caller.clone());
    run_detached(async move { rewrite_content(&service, &caller, &at, how, outdated).await })
}

/// Names the version of an object that was read, for a day. The name gives no rights.
pub fn name_version(service: &Service, asked: &wire::StatObject, data: &ObjectData) -> String {
    let (entry, expires) = (&data.object.entry, service.clock.now().plus(VERSION_LIFETIME).seconds);
    let version =
        (&entry.address, entry.size, &entry.checksum, entry.mtime.seconds, data.namespace(), expires);
    service.intents.seal(&purpose(asked), serde_json::to_vec(&version).expect("texts and numbers are JSON"))
}

/// Returns the error that [`write_file`] would have now.
pub(crate) async fn check_write_file(service: &Service, _: &Caller, request: WriteFile) -> Result<(), Error> {
    let FileAddress { repository, branch, .. } = &request.at;
    let marker = located(String::new(), 0, String::new(), Time::default());
    let change = FileChange { operation: build_operation(&request), marker, guard: None };
    service.catalog.check_file_change(repository, branch, &change).await
}

async fn write_empty_file(service: &Service, caller: &Caller, request: WriteFile) -> Result<(), Error> {
    let find = |request: WriteFile| async move {
        let record = check_upload(&service.catalog, &request.at.repository, &request.at.branch).await?;
        let entry = Entry { metadata: request.attributes, ..create_marker(service, &record).await? };
        let path = ObjectPath::new(request.at.path.as_str())?;
        Ok((record, StagedOperation::Put { path, entry, condition: Condition::Always }))
    };
    let call = call!(CREATE_UPLOAD, request.at.repository);
    let (record, put) = &service.read(caller, call, request.clone(), find).await?;
    let stage = |request: WriteFile, by: RequestContext| async move {
        change_files_in(
            service,
            caller,
            record,
            &request.at.branch,
            build_operation(&request),
            Some(put.clone()),
            &by,
        )
        .await
    };
    service
        .write_self_confirming(caller, call!(CREATE_FILE, request.at.repository), request, stage)
        .await
        .map(drop)
}

async fn write_new_file(
    service: &Service,
    caller: &Caller,
    request: WriteFile,
    source: Source,
) -> Result<(), Error> {
    let mut upload = begin_file(service, caller, &request.at, String::new(), source.length()).await?;
    upload.write(source).await.map_err(|error| error.about(request.at.path.as_str()))?;
    let (written, location) =
        upload.into_link(Staging { metadata: request.attributes.clone(), ..Staging::default() });
    let written = &written;
    let stage = |request: WriteFile, by: RequestContext| async move {
        let (record, link) = verify_written_link(service, written, service.clock.now()).await?;
        change_files_in(
            service,
            caller,
            &record,
            &request.at.branch,
            build_operation(&request),
            Some(link),
            &by,
        )
        .await
        .map(drop)
    };
    let staged = service
        .write_self_confirming(caller, call!(CREATE_FILE, request.at.repository), request, stage)
        .await;
    discard_unless_staged(staged, location).await
}

async fn rewrite_content(
    service: &Service,
    caller: &Caller,
    at: &FileAddress,
    how: Rewrite,
    outdated: &str,
) -> Result<(), Error> {
    let (begun, file) = (service.clock.now(), read_file(service, caller, at, &at.path).await?);
    let wire::Object { entry, generation, .. } = file.object.clone();
    let (mut pieces, mut tail, mut parts) =
        (vec![(file, entry.size)], Source::from(Bytes::new()), Vec::new());
    match how {
        Rewrite::Append(source) => tail = source.measured(SMALL_BYTES).await,
        Rewrite::Truncate(length) if length > entry.size => {
            return Err(invalid(
                &at.path,
                &format!("it has {} bytes, and cannot be cut to {length}", entry.size),
            ));
        }
        Rewrite::Truncate(length) => pieces[0].1 = length,
        Rewrite::Concat(paths) => {
            check_parts(&at.path, &paths)?;
            for path in paths {
                let part = read_file(service, caller, at, &path).await?;
                let size = part.object.entry.size;
                parts.push((part.object.path.clone(), part.object.generation));
                pieces.push((part, size));
            }
        }
    }
    let size =
        tail.length().map(|tail| pieces.iter().fold(tail, |sum, (_, length)| sum.saturating_add(*length)));
    if size == Some(entry.size) && parts.is_empty() {
        return service.check_file_access(caller, at.clone()).await;
    }
    pieces.retain(|(_, length)| *length > 0);
    let sources = CopySources::new(pieces.iter().map(|(data, _)| data))?;
    let mut upload = begin_file(service, caller, at, entry.content_type, size).await?;
    upload.begin_copy(service, &sources).await?;
    upload
        .compose(pieces, tail, Arc::clone(&service.random))
        .await
        .map_err(|error| error.about(at.path.as_str()))?;
    upload.end_copy(service, &sources).await?;
    let metadata = entry.metadata.into_iter().filter(|(key, _)| key != outdated).collect();
    let (mut written, location) = upload.into_link(Staging { metadata, ..Staging::default() });
    written.request.link.if_generation = Some(generation);
    discard_unless_staged(replace_content(service, caller, at, &written, &parts, begun).await, location).await
}

/// Stages a file's new content. As in HDFS, it follows a file that was renamed since the write had `begun`.
async fn replace_content(
    service: &Service,
    caller: &Caller,
    at: &FileAddress,
    written: &WrittenUpload,
    parts: &[(ObjectPath, u64)],
    begun: Time,
) -> Result<(), Error> {
    let path = written.request.link.path.clone();
    let generation = written.request.link.if_generation.unwrap_or_default();
    let (record, link) = &verify_written_link(service, written, service.clock.now()).await?;
    let stage = |Replace { path: now, .. }, by: RequestContext| async move {
        let delete = |(path, generation)| StagedOperation::Delete {
            path,
            condition: Condition::IfGeneration(generation),
        };
        let mut operations: Vec<_> =
            [link.clone()].into_iter().chain(parts.iter().cloned().map(delete)).collect();
        if let StagedOperation::Link { path, .. } = &mut operations[0] {
            *path = now;
        }
        service.catalog.stage_in(caller, record, &at.branch, &operations, &by).await.map(drop)
    };
    let write = |path| {
        service.write_self_confirming(
            caller,
            call!("grpc.file_system.rewrite_file", at.repository),
            Replace { at, path, parts },
            stage,
        )
    };
    match write(path.clone()).await {
        Err(error) if error.code() == Code::PreconditionFailed && !error.may_have_happened() => {
            write(
                Box::pin(find_renamed_path(&service.catalog, record, &at.branch, (&path, generation), begun))
                    .await?
                    .ok_or(error)?,
            )
            .await
        }
        written => written,
    }
}

async fn read_file(
    service: &Service,
    caller: &Caller,
    at: &FileAddress,
    path: &FilePath,
) -> Result<ObjectData, Error> {
    let (reference, path) = (at.branch.as_str().parse()?, ObjectPath::existing(path.as_str())?);
    service.read_object(caller, wire::StatObject { repository: at.repository.clone(), reference, path }).await
}

pub(super) async fn begin_file(
    service: &Service,
    caller: &Caller,
    at: &FileAddress,
    content_type: String,
    size: Option<u64>,
) -> Result<PendingUpload, Error> {
    let target = wire::UploadTarget { path: ObjectPath::new(at.path.as_str())?, content_type, size };
    service
        .begin_upload(
            caller,
            BeginUpload { repository: at.repository.clone(), branch: at.branch.clone(), target },
        )
        .await
}

/// Returns a file with access to its data, unless the reader may have begun with another version.
pub(crate) async fn reopen_file(
    service: &Service,
    caller: &Caller,
    ReopenFile(asked, since): ReopenFile,
) -> Result<ObjectData, Error> {
    let data = open_object_data(service, caller, asked.clone()).await?;
    let wire::StatObject { repository, reference, path } = asked;
    if has_had_only(&service.catalog, &repository, &reference, &path, &data.object.entry, since).await? {
        return Ok(data);
    }
    let message = format!(
        "the read of '{path}' was interrupted, and the file may have been replaced since it was opened: open it again, or read from a commit"
    );
    Err(Error::new(Code::PreconditionFailed, path.as_str(), message))
}

/// Returns a version of an object with access to its data. Its path is not looked up.
pub(crate) async fn read_version(
    service: &Service,
    _: &Caller,
    ReadVersion(asked, name): ReadVersion,
) -> Result<ObjectData, Error> {
    let version = service
        .intents
        .unseal(&purpose(&asked), &name)
        .and_then(|bytes| serde_json::from_slice::<Version>(&bytes).ok());
    let Some((address, size, checksum, seconds, namespace, _)) =
        version.filter(|version| service.clock.now().seconds < version.5)
    else {
        let message = format!(
            "this address of '{}' has expired, or was not issued for it: open the file again",
            asked.path
        );
        return Err(Error::new(Code::InvalidIntent, asked.path.as_str(), message));
    };
    let history = service.storage_history(&asked.repository).await?;
    let entry = located(address, size, checksum, Time::from_seconds(seconds));
    let object = wire::Object { path: asked.path, entry, generation: 0 };
    let object = hide_erased(object, &namespace, &service.namespaces.erased());
    Ok(ObjectData::new(Arc::clone(&service.stores), namespace.into(), history, object, Bytes::new()))
}

fn purpose(wire::StatObject { repository, reference, path }: &wire::StatObject) -> String {
    format!("version {:?}", [repository.as_str(), reference.text(), path.as_str()])
}

fn located(address: String, size: u64, checksum: String, mtime: Time) -> Entry {
    Entry {
        address,
        address_type: AddressType::Full,
        size,
        checksum,
        checksum_source: ChecksumSource::Unknown,
        content_type: String::new(),
        metadata: BTreeMap::new(),
        mtime,
    }
}

/// The parts are beside the file, so their directory stays.
fn check_parts(file: &FilePath, parts: &[FilePath]) -> Result<(), Error> {
    let distinct: BTreeSet<_> =
        parts.iter().chain([file]).filter(|part| part.parent() == file.parent()).collect();
    if distinct.len() == parts.len() + 1 && (1..limits::TRANSACTION_OPERATIONS).contains(&parts.len()) {
        return Ok(());
    }
    let most = limits::TRANSACTION_OPERATIONS - 1;
    Err(invalid(file, &format!("1 to {most} other files of its directory can be added to it, each once")))
}

fn invalid(path: &FilePath, reason: &str) -> Error {
    Error::new(Code::InvalidArgument, path.as_str(), format!("'{path}' is not changed: {reason}"))
}
