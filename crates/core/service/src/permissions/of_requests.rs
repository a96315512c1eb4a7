//! The permissions that each request needs.

use braid_policy::{Action, EVERY_REF, Permission, Resource};
use braid_types::{ObjectPath, RepositoryName, ResetScope};
use braid_wire::{self as wire, ApplyStep, HeadChange, ListConflicts, Operation, SetMember};

use super::find_hook_move_permission;
use super::needs::{Permissions, ResourceName, fixed, forwarded, needs};
use crate::service::requests as local;
use crate::storage::namespaces::has_dot_segment;

fixed! {
    local::GetServerInfo => [ReadConfig: Installation];
    local::WhoAmI => [ReadConfig: Installation];
    wire::ListNodes => [ReadCluster: Installation];
    local::ListWorkers => [ReadCluster: Installation];
    local::ListCoordinators => [ReadCluster: Installation];
    wire::SetWorkerDraining => [ManageCluster: Installation];
    wire::AddCoordinator => [ManageCluster: Installation];
    wire::RemoveCoordinator => [ManageCluster: Installation];
    wire::TransferLeadership => [ManageCluster: Installation];
    local::ListBackups => [ListBackups: Installation];
    local::StartBackup => [ManageBackups: Installation];
    local::TakeOver => [ManageBackups: Installation];
    wire::DeleteBackup => [ManageBackups: Installation];

    wire::ListRepositories => [ListRepositories: SomeRepository];
    wire::GetRepository => [ReadRepository: Repository(repository)];
    wire::DeleteRepository => [DeleteRepository: Repository(repository)];
    wire::MeasureRepositoryData => [DeleteRepository: Repository(repository)];
    wire::DeleteRepositoryData => [DeleteRepository: Repository(repository), DeleteData: Repository(repository)];
    wire::Pack => [MaintainRepository: Repository(repository)];
    wire::Warm => [MaintainRepository: Repository(repository)];
    wire::WarmData => [MaintainRepository: Repository(repository)];
    local::ReadTreeFile => [ReadTreeFiles: Repository(repository)];
    wire::DumpRefs => [DumpRefs: Repository(repository)];

    wire::SetReadOnly => [UpdateRepository: Repository(repository)];
    wire::UpgradeRepository => [UpdateRepository: Repository(repository)];
    wire::SetDefaultBranch => [UpdateRepository: Repository(repository)];
    wire::GetRepositoryMetadata => [ReadRepository: Repository(repository)];
    wire::UpdateRepositoryMetadata => [UpdateRepository: Repository(repository)];
    wire::GetOptions => [ReadRepository: Repository(repository)];
    wire::UpdateOptions => [UpdateRepository: Repository(repository)];
    wire::GetBranchProtection => [GetBranchProtectionRules: Repository(repository)];
    wire::SetBranchProtection => [SetBranchProtectionRules: Repository(repository)];
    wire::GetRetention => [GetGarbageCollectionRules: Repository(repository)];
    wire::SetRetention => [SetGarbageCollectionRules: Repository(repository)];
    wire::SwapRetention => [GetGarbageCollectionRules: Repository(repository), SetGarbageCollectionRules: Repository(repository)];
    wire::SwapRepositoryMetadata => [UpdateRepository: Repository(repository)];
    wire::DeleteRetention => [SetGarbageCollectionRules: Repository(repository)];

    wire::GetGcStatus => [GetGarbageCollectionRules: Repository(repository)];
    wire::GetBranchExpiry => [GetGarbageCollectionRules: Repository(repository)];
    wire::StartGc => [DeleteData: Repository(repository)];
    wire::PauseGc => [DeleteData: Repository(repository)];
    wire::UndoGc => [DeleteData: Repository(repository)];

    wire::ListBranches => [ListBranches: SomeRef(repository)];
    wire::CreateBranch => [CreateBranch: Ref(repository, name)];
    wire::GetBranch => [ReadBranch: Ref(repository, branch)];
    wire::DeleteBranch => [DeleteBranch: Ref(repository, branch)];
    wire::RestoreBranch => [CreateBranch: Ref(repository, branch)];
    wire::HardResetBranch => [RevertBranch: Ref(repository, branch)];
    wire::ListTags => [ListTags: SomeRef(repository)];
    wire::CreateTag => [CreateTag: Ref(repository, name)];
    wire::GetTag => [ReadTag: Ref(repository, tag)];
    wire::DeleteTag => [DeleteTag: Ref(repository, tag)];
    wire::ResolveRef => [ReadCommit: Ref(repository, reference)];
    wire::FindMergeBase => [ListCommits: Ref(repository, left), ListCommits: Ref(repository, right)];
    wire::GetRefAttributes => [ReadCommit: Ref(repository, reference)];
    wire::EditRefAttributes => [WriteRefAttributes: Ref(repository, reference)];

    wire::StatObject => [ReadObject: Object(repository, reference, path)];
    wire::GetDownloadUrl => [ReadObject: Object(repository, reference, path)];
    wire::ListObjects => [ListObjects: Within(repository, reference, prefix)];
    wire::StreamObjects => [ListObjects: Within(repository, reference, prefix)];
    wire::GetUsage => [ListObjects: Within(repository, reference, prefix)];
    wire::StreamUsage => [ListObjects: Within(repository, reference, prefix)];
    wire::StreamDownloads => [
        ListObjects: Within(repository, reference, prefix), ReadObject: Within(repository, reference, prefix)
    ];
    wire::CreateUpload => [WriteObject: Object(repository, branch, target.path)];
    local::BeginUpload => [WriteObject: Object(repository, branch, target.path)];
    local::FindIntent => [WriteObject: Object(repository, branch, path)];
    wire::LinkUpload => [WriteObject: Object(repository, branch, link.path)];
    wire::CopyObject => [ReadObject: Object(repository, reference, source), WriteObject: Object(repository, branch, path)];
    wire::SetObjectMetadata => [WriteObject: Object(repository, branch, path)];
    wire::Precondition => [ReadObject: Object(repository, branch, path)];
    wire::QueryCondition => [ReadObject: Object(repository, branch, path)];
    wire::DeleteObject => [DeleteObject: Object(repository, branch, path)];
    wire::DeletePrefix => [DeleteObject: Prefix(repository, branch, prefix)];
    wire::MoveObject => [
        ReadObject: Object(repository, branch, source),
        DeleteObject: Object(repository, branch, source),
        WriteObject: Object(repository, branch, destination)
    ];

    wire::CreateMultipartUpload => [WriteObject: Object(repository, branch, path)];
    wire::UploadAddress => [WriteObject: Object(repository, branch, path)];
    wire::ListMultipartUploads => [ListObjects: Within(repository, branch, prefix)];

    wire::CommitBranch => [CommitBranch: Ref(repository, branch)];
    wire::CommitTree => [CommitBranch: Ref(repository, branch), ReadTreeFiles: Repository(repository)];
    wire::GetCommitJob => [CommitBranch: Ref(repository, branch)];
    wire::CancelCommitJob => [CommitBranch: Ref(repository, branch)];
    wire::GetCommit => [ReadCommit: Ref(repository, reference)];
    wire::Log => [ReadBranch: Ref(repository, reference)];
    wire::Blame => [ListObjects: Within(repository, reference, prefix), ReadBranch: Ref(repository, reference)];
    wire::Diff => [ListObjects: Within(repository, left, prefix), ListObjects: Within(repository, right, prefix)];
    wire::ListDiff => [ListObjects: Within(repository, left, prefix), ListObjects: Within(repository, right, prefix)];
    wire::DiffBranch => [ListObjects: Within(repository, branch, prefix)];
    wire::Merge => [MergeBranch: Ref(repository, destination)];
    wire::Promote => [MergeBranch: Ref(repository, destination)];
    wire::Revert => [RevertBranch: Ref(repository, branch)];
    wire::Rollback => [RevertBranch: Ref(repository, branch)];
    wire::CherryPick => [CommitBranch: Ref(repository, branch), ReadCommit: Ref(repository, reference)];

    // These are checked again once the branch is known.
    wire::GetImport => [ReadBranch: SomeRef(repository)];
    wire::ListImports => [ReadBranch: SomeRef(repository)];
    wire::CancelImport => [ImportCancel: SomeRef(repository)];

    wire::GetChecks => [GetBranchProtectionRules: Repository(repository)];
    wire::SetChecks => [SetBranchProtectionRules: Repository(repository)];
    wire::ListSecrets => [ReadAction: Repository(repository)];
    wire::SetSecret => [ManageSecrets: Repository(repository)];
    wire::DeleteSecret => [ManageSecrets: Repository(repository)];
    wire::ListServerBindings => [ManageServerBindings: Installation];
    wire::ChangeServerBinding => [ManageServerBindings: Installation];
    wire::ListCheckRuns => [ReadAction: Repository(repository)];
    wire::GetCheckRun => [ReadAction: Repository(repository)];
    wire::ApprovePullRequest => [ReviewPullRequest: Repository(repository)];
    wire::ListApprovals => [ReadPullRequest: Repository(repository)];
    wire::ReportStatus => [WriteRefAttributes: Ref(repository, reference)];
    wire::ListStatuses => [ReadCommit: Ref(repository, reference)];

    wire::ListPullRequests => [ListPullRequests: Repository(repository)];
    wire::GetPullRequest => [ReadPullRequest: Repository(repository)];
    wire::CreatePullRequest => [WritePullRequest: Repository(repository)];
    wire::AddComment => [ReviewPullRequest: Repository(repository)];
    wire::DeleteComment => [ReviewPullRequest: Repository(repository)];
    // These two also need both branches, once they are known.
    wire::ListPullRequestCommits => [ReadPullRequest: Repository(repository)];
    wire::ListPullRequestChecks => [ReadPullRequest: Repository(repository), GetBranchProtectionRules: Repository(repository)];
    wire::ListComments => [ReadPullRequest: Repository(repository)];
    wire::UpdatePullRequest => [WritePullRequest: Repository(repository)];
    // It is checked again once the destination is known.
    wire::MergePullRequest => [WritePullRequest: Repository(repository), MergeBranch: SomeRef(repository)];

    wire::Watch => [WatchEvents: SomeRef(repository)];
    wire::ListConsumers => [WatchEvents: SomeRef(repository)];
    wire::ListWebhooks => [ManageWebhooks: Repository(repository)];
    wire::SetConsumer => [WriteOwnConsumer: Repository(repository)];
    wire::DeleteConsumer => [WriteOwnConsumer: Repository(repository)];
    wire::CreateWebhook => [ManageWebhooks: Repository(repository), WatchEvents: SomeRef(repository)];
    wire::GetWebhookSecret => [ManageWebhooks: Repository(repository)];
    wire::DeleteWebhook => [ManageWebhooks: Repository(repository)];
}

forwarded! {
    wire::Preview => change;
    wire::CommitPaths => commit;
    wire::GetMultipartUpload => upload;
    wire::PresignParts => upload;
    wire::ListParts => upload;
    wire::CompleteMultipartUpload => upload;
    wire::AssembleMultipartUpload => upload;
    wire::AbortMultipartUpload => upload;
    local::UploadedPart => upload;
    local::UploadedParts => upload;
    local::CopyData => copy;
}

impl<R: Permissions> Permissions for local::WithChecksums<R> {
    fn permissions(&self) -> Vec<Permission<'_>> {
        self.0.permissions()
    }
}

/// Returns the permissions for one action on several paths of a ref.
fn on_each<'a>(
    action: Action,
    repository: &'a RepositoryName,
    reference: &'a impl ResourceName,
    paths: impl IntoIterator<Item = &'a ObjectPath>,
) -> Vec<Permission<'a>> {
    let on =
        |path: &'a ObjectPath| action.on(Resource::Object(repository.name(), reference.name(), path.name()));
    paths.into_iter().map(on).collect()
}

/// Returns the permissions of all `requests`.
fn all<'a, R: Permissions + 'a>(requests: impl IntoIterator<Item = &'a R>) -> Vec<Permission<'a>> {
    requests.into_iter().flat_map(R::permissions).collect()
}

/// Returns the permission for an action on all paths of all refs.
pub fn require_everywhere(action: Action, repository: &RepositoryName) -> Permission<'_> {
    action.on(Resource::Prefix(repository.name(), EVERY_REF, ""))
}

impl Permissions for wire::Fsck {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed =
            needs!(self; MaintainRepository: Repository(repository), ReadTreeFiles: Repository(repository));
        needed.extend(self.data.then(|| require_everywhere(Action::ReadObject, &self.repository)));
        needed
    }
}

impl Permissions for wire::PlanGc {
    /// With tried rules, a plan can show the folders and sizes of all history.
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = needs!(self; PrepareGarbageCollectionCommits: Repository(repository));
        needed.extend(
            self.tried_retention.is_some().then(|| require_everywhere(Action::ListObjects, &self.repository)),
        );
        needed
    }
}

impl Permissions for wire::MeasureSpace {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = needs!(self; PrepareGarbageCollectionCommits: Repository(repository));
        needed.push(require_everywhere(Action::ListObjects, &self.repository));
        needed
    }
}

impl Permissions for wire::SetBranchExpiry {
    /// A rule deletes branches of any user, also those that do not exist yet.
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = needs!(self; SetGarbageCollectionRules: Repository(repository));
        if !self.rules.is_empty() {
            needed.push(Action::DeleteBranch.on(Resource::Ref(self.repository.name(), EVERY_REF)));
        }
        needed
    }
}

/// Returns the resource that a storage URI names. Some stores resolve `.` and `..` in keys, so a URI with them can be anywhere.
pub fn build_storage_resource(uri: &str, is_prefix: bool) -> Resource<'_> {
    match has_dot_segment(uri) {
        true => Resource::StoragePrefix(""),
        false if is_prefix => Resource::StoragePrefix(uri),
        false => Resource::Storage(uri),
    }
}

fn attach(namespace: Option<&str>) -> Option<Permission<'_>> {
    namespace.map(|uri| Action::AttachStorageNamespace.on(build_storage_resource(uri, false)))
}

impl Permissions for wire::CreateRepository {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = needs!(self; CreateRepository: Repository(name));
        needed.extend(attach(self.storage_namespace.as_deref()));
        needed
    }
}

impl Permissions for wire::RestoreRefs {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = needs!(self; RestoreRefs: Repository(repository));
        needed.push(require_everywhere(Action::WriteObject, &self.repository));
        if let Some(attach) = attach(self.storage_namespace.as_deref()) {
            needed.extend(needs!(self; CreateRepository: Repository(repository)));
            needed.push(attach);
        }
        needed
    }
}

impl Permissions for wire::ResetBranch {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let (repository, branch) = (self.repository.name(), self.branch.name());
        let mut needed = needs!(self; RevertBranch: Ref(repository, branch));
        let paths = match &self.scope {
            ResetScope::Path(path) => Resource::Object(repository, branch, path.name()),
            ResetScope::Prefix(prefix) if !prefix.is_empty() => {
                Resource::Prefix(repository, branch, prefix.name())
            }
            // The catalog checks each change that is discarded.
            ResetScope::All | ResetScope::Prefix(_) => return needed,
        };
        needed.extend([Action::WriteObject.on(paths), Action::DeleteObject.on(paths)]);
        needed
    }
}

/// Each entry is also checked on its own ref.
impl Permissions for wire::ListReflog {
    fn permissions(&self) -> Vec<Permission<'_>> {
        match &self.name {
            Some(name) => vec![Action::ReadBranch.on(Resource::Ref(self.repository.name(), name))],
            None => needs!(self; ReadBranch: SomeRef(repository)),
        }
    }
}

/// Each job is also checked by its kind.
impl Permissions for wire::ListJobs {
    fn permissions(&self) -> Vec<Permission<'_>> {
        match &self.repository {
            Some(repository) => vec![Action::ReadRepository.on(Resource::Repository(repository.name()))],
            None => needs!(self; ReadConfig: Installation),
        }
    }
}

impl Permissions for local::ResetPaths {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = needs!(self; RevertBranch: Ref(repository, branch));
        for action in [Action::WriteObject, Action::DeleteObject] {
            needed.extend(on_each(action, &self.repository, &self.branch, &self.paths));
            for directory in &self.directories {
                needed.push(action.on(Resource::Prefix(
                    self.repository.name(),
                    self.branch.name(),
                    directory.name(),
                )));
            }
        }
        needed
    }
}

impl Permissions for wire::LinkObject {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = needs!(self; WriteObject: Object(repository, branch, path));
        needed.push(Action::ImportFromStorage.on(build_storage_resource(&self.physical_address, false)));
        needed
    }
}

impl Permissions for wire::EditAttributes {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = needs!(self; WriteObject: Object(repository, branch, path));
        if self.if_matches.is_some() {
            needed.extend(needs!(self; ReadObject: Object(repository, branch, path)));
        }
        needed
    }
}

impl Permissions for wire::ListCommitsContaining {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let commits = Action::ListCommits.on(Resource::Ref(self.repository.name(), EVERY_REF));
        vec![commits, require_everywhere(Action::ListObjects, &self.repository)]
    }
}

impl Permissions for wire::ListMergeConflicts {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let on = |side| Action::ListObjects.on(Resource::Within(self.repository.name(), side, ""));
        vec![on(self.source.name()), on(self.destination.name())]
    }
}

/// Dead letters have what the webhook's author may see.
impl Permissions for wire::ReadDeadLetters {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = needs!(self; ManageWebhooks: Repository(repository));
        needed.push(Action::WatchEvents.on(Resource::Ref(self.repository.name(), EVERY_REF)));
        needed.extend(
            [Action::ListObjects, Action::ReadObject]
                .map(|action| require_everywhere(action, &self.repository)),
        );
        needed
    }
}

impl Permissions for wire::StatObjects {
    fn permissions(&self) -> Vec<Permission<'_>> {
        on_each(Action::ReadObject, &self.repository, &self.reference, &self.paths)
    }
}

impl Permissions for local::ListDownloads {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let list = &self.0;
        [list.permissions(), needs!(list; ReadObject: Within(repository, reference, prefix))].concat()
    }
}

impl Permissions for wire::Search {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = needs!(self; ListObjects: Within(repository, reference, prefix));
        if self.presign {
            needed.extend(needs!(self; ReadObject: Within(repository, reference, prefix)));
        }
        needed
    }
}

impl Permissions for wire::CreateUploads {
    fn permissions(&self) -> Vec<Permission<'_>> {
        on_each(
            Action::WriteObject,
            &self.repository,
            &self.branch,
            self.targets.iter().map(|target| &target.path),
        )
    }
}

impl Permissions for wire::LinkUploads {
    fn permissions(&self) -> Vec<Permission<'_>> {
        on_each(Action::WriteObject, &self.repository, &self.branch, self.links.iter().map(|link| &link.path))
    }
}

/// Each link is checked as a request of its own, since it fails alone.
impl Permissions for local::LinkEach {
    fn permissions(&self) -> Vec<Permission<'_>> {
        Vec::new()
    }
}

impl Permissions for wire::DeleteObjects {
    fn permissions(&self) -> Vec<Permission<'_>> {
        on_each(Action::DeleteObject, &self.repository, &self.branch, &self.paths)
    }
}

impl Permissions for wire::MoveDirectory {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = needs!(self;
            ReadObject: Prefix(repository, branch, source),
            DeleteObject: Prefix(repository, branch, source),
            WriteObject: Prefix(repository, branch, destination)
        );
        needed.extend(find_hook_move_permission(&self.repository, self.destination.as_str()));
        if self.overwrite {
            needed.extend(needs!(self; DeleteObject: Prefix(repository, branch, destination)));
        }
        needed
    }
}

impl Permissions for wire::ApplyOperation {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let on = |action, path| on_each(action, &self.repository, &self.branch, [path]);
        match &self.operation {
            Operation::Put(link) => on(Action::WriteObject, &link.path),
            Operation::Delete(removal) => on(Action::DeleteObject, &removal.path),
            Operation::Copy(copy) => {
                let from = copy.reference.as_ref().map_or(self.branch.name(), ResourceName::name);
                let mut needed = on(Action::WriteObject, &copy.path);
                needed.push(Action::ReadObject.on(Resource::Object(
                    self.repository.name(),
                    from,
                    copy.source.name(),
                )));
                needed
            }
        }
    }
}

impl Permissions for wire::Apply {
    fn permissions(&self) -> Vec<Permission<'_>> {
        [all(&self.operations), all(&self.preconditions)].concat()
    }
}

impl Permissions for wire::ApplyFiles {
    fn permissions(&self) -> Vec<Permission<'_>> {
        [all(&self.operations), all(&self.preconditions)].concat()
    }
}

impl Permissions for ApplyStep {
    fn permissions(&self) -> Vec<Permission<'_>> {
        match self {
            Self::Object(operation) => operation.permissions(),
            Self::Attributes(edit) => edit.permissions(),
        }
    }
}

impl Permissions for wire::ApplyWithAttributes {
    fn permissions(&self) -> Vec<Permission<'_>> {
        [all(&self.steps), all(&self.preconditions), all(&self.conditions)].concat()
    }
}

impl Permissions for SetMember {
    fn permissions(&self) -> Vec<Permission<'_>> {
        match self {
            Self::Commit(commit) => commit.permissions(),
            Self::Merge(merge) => merge.permissions(),
            Self::HardReset(reset) => reset.permissions(),
            Self::Tag(tag) => tag.permissions(),
        }
    }
}

impl Permissions for HeadChange {
    fn permissions(&self) -> Vec<Permission<'_>> {
        match self {
            Self::Commit(commit) => commit.permissions(),
            Self::CommitPaths(commit) => commit.permissions(),
            Self::Revert(revert) => revert.permissions(),
            Self::CherryPick(pick) => pick.permissions(),
            Self::Rollback(rollback) => rollback.permissions(),
            Self::Promote(promote) => promote.permissions(),
            Self::MergePullRequest(merge) => merge.permissions(),
            Self::Merge(merge) => merge.permissions(),
        }
    }
}

impl Permissions for wire::CompareRefs {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let on = |side| Action::ListObjects.on(Resource::Within(self.repository.name(), side, ""));
        vec![on(self.source.name()), on(self.destination.name())]
    }
}

impl Permissions for wire::GetChangesDigest {
    fn permissions(&self) -> Vec<Permission<'_>> {
        vec![Action::ListObjects.on(Resource::Within(self.repository.name(), self.branch.name(), ""))]
    }
}

impl Permissions for wire::TryChecks {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let mut needed = match self.source.is_some() || self.pull_request_id.is_some() {
            true => needs!(self; MergeBranch: Ref(repository, branch)),
            false => needs!(self; CommitBranch: Ref(repository, branch)),
        };
        if self.document.is_some() || self.with_hooks {
            needed.extend(needs!(self; SetBranchProtectionRules: Repository(repository)));
        }
        needed
    }
}

impl Permissions for wire::CommitSet {
    fn permissions(&self) -> Vec<Permission<'_>> {
        all(&self.members)
    }
}

impl Permissions for ListConflicts {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let (repository, source, branch) = match self {
            Self::Merge(merge) => (&merge.repository, &merge.source, &merge.destination),
            Self::CherryPick(pick) => (&pick.repository, &pick.reference, &pick.branch),
            Self::Revert(revert) => (&revert.repository, &revert.reference, &revert.branch),
        };
        [source.name(), branch.name()]
            .map(|side| Action::ListObjects.on(Resource::Within(repository.name(), side, "")))
            .into()
    }
}
