//! Requests that the gRPC contract has no type for.

use braid_types::{BranchName, Error, ObjectPath, PathPrefix, RepositoryName, RequestId, Time};
use braid_wire::{
    CompletedPart, CopyObject, Grant, LinkUpload, ListObjects, Secret, Subject, UploadAddress, UploadTarget,
    proto,
};
use bytes::Bytes;

/// Asks for the server's version and limits.
#[derive(Debug, Clone, Copy, Default)]
pub struct GetServerInfo;

/// Asks for the caller's identity.
#[derive(Debug, Clone, Copy, Default)]
pub struct WhoAmI;

/// Asks for the caller's user.
#[derive(Debug, Clone, Copy, Default)]
pub struct GetOwnUser;

/// Asks for the grants of all groups and users.
#[derive(Debug, Clone, Copy, Default)]
pub struct ListGrants;

/// Asks whom a policy is attached to.
#[derive(Debug, Clone)]
pub struct GetPolicyHolders {
    /// The policy.
    pub name: String,
}

/// Those whom a policy is attached to.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PolicyHolders {
    /// The number of users who have it directly.
    pub users: u64,
    /// The number of groups.
    pub groups: u64,
    /// The groups, then the users, as far as the caller may list them.
    pub named: Vec<Subject>,
}

/// Gives a role, or takes it away.
#[derive(Debug, Clone)]
pub struct ChangeGrant {
    /// Whose grants change.
    pub subject: Subject,
    /// What the subject may do, and where.
    pub grant: Grant,
    /// Whether the grant is given, and not revoked.
    pub is_given: bool,
    /// Whether it rests on a permission on the grant's repository, instead of one on the subject.
    pub is_delegated: bool,
}

/// Begins a session with an access key.
#[derive(Debug, Clone)]
pub struct LogIn {
    /// The key's id.
    pub id: String,
    /// Its secret.
    pub secret: Secret,
}

/// Begins the code flow.
#[derive(Debug, Clone)]
pub struct StartBrowserLogin {
    /// The name of the issuer; empty for the only one.
    pub issuer: String,
    /// The path on this server that the browser ends at.
    pub next: String,
}

/// Ends the code flow.
#[derive(Debug, Clone)]
pub struct FinishBrowserLogin {
    /// What the browser was given to keep at the start.
    pub kept: Secret,
    /// The state that the issuer sent back.
    pub state: String,
    /// The code that it sent, or its `error` and `error_description`.
    pub answer: Result<Secret, (String, Option<String>)>,
}

/// Begins a backup.
#[derive(Debug, Clone, Copy, Default)]
pub struct StartBackup;

/// Asks for the backups.
#[derive(Debug, Clone, Copy, Default)]
pub struct ListBackups;

/// Makes this installation the only one that deletes in its storage.
#[derive(Debug, Clone, Copy, Default)]
pub struct TakeOver;

/// Asks for the workers.
#[derive(Debug, Clone, Copy, Default)]
pub struct ListWorkers;

/// Asks for the coordinators.
#[derive(Debug, Clone, Copy, Default)]
pub struct ListCoordinators;

/// Independent links, each with its request id, or with the reason why it could not be parsed.
#[derive(Debug, Clone)]
pub struct LinkEach(pub Vec<Result<(LinkUpload, Option<RequestId>), Error>>);

/// Stages an upload with a modification time of the caller's choice.
#[derive(Debug, Clone)]
pub struct LinkDatedUpload {
    /// The upload.
    pub upload: LinkUpload,
    /// The object's modification time.
    pub mtime: Time,
}

/// Asks for a page of a listing with a presigned URL for each object.
#[derive(Debug, Clone)]
pub struct ListDownloads(pub ListObjects);

/// Begins an upload whose data passes through this process.
#[derive(Debug, Clone)]
pub struct BeginUpload {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The object. Its size only decides whether it can be inline.
    pub target: UploadTarget,
}

/// Asks for the intent of an address that was issued without a URL.
#[derive(Debug, Clone)]
pub struct FindIntent {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The path that the data is to be linked to.
    pub path: ObjectPath,
    /// The whole physical address.
    pub address: String,
}

/// Copies an object such that the copy has nothing of its source but the data.
#[derive(Debug, Clone)]
pub struct CopyData {
    /// The source, the destination and its metadata.
    pub copy: CopyObject,
    /// The generation that the source must have.
    pub generation: u64,
    /// The MIME type of the copy; may be empty.
    pub content_type: String,
    /// The checksums of the data.
    pub checksums: Bytes,
}

/// A request with checksums of data.
///
/// Checksums are opaque to the service, and empty if there are none. It cannot verify them, so only a caller in
/// this process, which has seen the data, may state them.
#[derive(Debug, Clone)]
pub struct WithChecksums<R>(pub R, pub Bytes);

/// Parts of a multipart upload.
#[derive(Debug, Clone)]
pub struct UploadedParts {
    /// The upload.
    pub upload: UploadAddress,
    /// The parts.
    pub parts: Vec<CompletedPart>,
}

/// One part of a multipart upload.
#[derive(Debug, Clone)]
pub struct UploadedPart {
    /// The upload.
    pub upload: UploadAddress,
    /// The part.
    pub part: CompletedPart,
    /// Where it was copied from, if that is in the upload's repository.
    pub source: Option<PartSource>,
}

/// The bytes of an object that were copied into a part. It is stored in this form.
#[derive(Clone, PartialEq, prost::Message)]
pub struct PartSource {
    /// The ref that has the object.
    #[prost(string, tag = "1")]
    pub reference: String,
    /// Its path.
    #[prost(string, tag = "2")]
    pub path: String,
    /// Its generation.
    #[prost(fixed64, tag = "3")]
    pub generation: u64,
    /// Its size.
    #[prost(uint64, tag = "4")]
    pub object_size: u64,
    /// The offset of the first byte that was copied.
    #[prost(uint64, tag = "5")]
    pub start: u64,
    /// The offset after the last one.
    #[prost(uint64, tag = "6")]
    pub end: u64,
}

/// Asks for a range file or a metarange file.
#[derive(Debug, Clone)]
pub struct ReadTreeFile {
    /// The repository.
    pub repository: RepositoryName,
    /// The file's id, in hexadecimal.
    pub id: String,
}

/// Drops the uncommitted changes of several objects and directories, all or none.
#[derive(Debug, Clone)]
pub struct ResetPaths {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The objects. Together with the directories, they are from 1 to 1,000.
    pub paths: Vec<ObjectPath>,
    /// The directories, which end in `/`.
    pub directories: Vec<PathPrefix>,
    /// Fail unless the changes of both have this digest.
    pub if_changes_digest: Option<String>,
}

/// Converts messages without fields.
macro_rules! without_fields {
    ($($request:ident = $message:ident),*) => {$(
        impl TryFrom<proto::$message> for $request {
            type Error = Error;

            fn try_from(_: proto::$message) -> Result<Self, Error> {
                Ok(Self)
            }
        }
    )*};
}

without_fields!(
    GetServerInfo = GetServerInfoRequest,
    WhoAmI = WhoAmIRequest,
    ListGrants = ListGrantsRequest,
    ListWorkers = ListWorkersRequest,
    ListCoordinators = ListCoordinatorsRequest,
    StartBackup = StartBackupRequest,
    ListBackups = ListBackupsRequest,
    TakeOver = TakeOverRequest
);
