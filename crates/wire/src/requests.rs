//! The table of requests. The service, the Rust client and `clients/python/generate` read it.

/// Calls the macro `$with` with one row for each RPC of the public API.
///
/// A row is `RPC: kind, time limit, method(request) -> response;`, with a [`Kind`](crate::rpc::Kind) and a
/// [`TimeLimit`](crate::rpc::TimeLimit). The response of a stream is one of its items. Each row becomes:
///
/// * a constant in [`rpc`](crate::rpc);
/// * a method of the Rust client with the row's documentation, unless the row has `custom(client)`;
/// * a gRPC handler that calls the service's method of that name, unless the row has `custom(handler)`.
#[macro_export]
macro_rules! with_requests { ($with:ident) => { $with! {
    // RepositoryService
    GET_REPOSITORY: Read, Short, get_repository(GetRepository) -> Repository, custom(client);
    /// Deletes a repository with its branches, tags and history.
    DELETE_REPOSITORY: Write, Short, delete_repository(DeleteRepository) -> ();
    MEASURE_REPOSITORY_DATA: Read, Stream, measure_repository_data(MeasureRepositoryData) -> RepositoryDataProgress, custom(client);
    DELETE_REPOSITORY_DATA: Write, Stream, delete_repository_data(DeleteRepositoryData) -> RepositoryDataProgress, custom(client);
    FSCK: Read, Stream, fsck(Fsck) -> FsckReport, custom(client);
    DUMP_REFS: Read, Stream, dump_refs(DumpRefs) -> DumpEvent, custom(client);
    RESTORE_REFS: Write, Stream, restore_refs(RestoreRefs) -> RestoreEvent, custom(client, handler);
    /// Creates a repository with one branch at an empty first commit.
    ///
    /// # Errors
    /// `repository_exists`, `namespace_in_use`.
    CREATE_REPOSITORY: Write, Short, create_repository(CreateRepository) -> Repository;
    /// Lists a page of repositories, ordered by name.
    LIST_REPOSITORIES: Read, Short, list_repositories(ListRepositories) -> Page<Repository>;

    // RefService
    GET_BRANCH: Read, Short, get_branch(GetBranch) -> Branch, custom(client);
    DELETE_BRANCH: Write, Waiting, delete_branch(DeleteBranch) -> Option<CommitId>, custom(client);
    RESET_BRANCH: Write, Short, reset_branch(ResetBranch) -> Branch, custom(client);
    HARD_RESET_BRANCH: Write, Long, hard_reset_branch(HardResetBranch) -> Branch, custom(client);
    GET_TAG: Read, Short, get_tag(GetTag) -> Tag, custom(client);
    DELETE_TAG: Write, Waiting, delete_tag(DeleteTag) -> Option<CommitId>, custom(client);
    RESOLVE_REF: Read, Short, resolve_ref(ResolveRef) -> ResolvedRef, custom(client);
    FIND_MERGE_BASE: Read, Short, find_merge_base(FindMergeBase) -> MergeBase, custom(client);
    /// Creates a branch at a commit.
    ///
    /// # Errors
    /// `branch_exists`, `ref_name_taken`, `ref_not_found`.
    CREATE_BRANCH: Write, Waiting, create_branch(CreateBranch) -> Branch;
    /// Lists a page of branches with their last activity, ordered by name.
    LIST_BRANCHES: Read, Short, list_branches(ListBranches) -> Page<Branch>;
    /// Creates a tag at a commit.
    ///
    /// # Errors
    /// `tag_exists`, `ref_name_taken`, `ref_not_found`.
    CREATE_TAG: Write, Waiting, create_tag(CreateTag) -> Tag;
    /// Lists a page of tags, ordered by name.
    LIST_TAGS: Read, Short, list_tags(ListTags) -> Page<Tag>;

    // UndoService
    /// Lists a page of the changes of branches and tags, newest first. [`Client::reflog`] streams all pages.
    ///
    /// # Errors
    /// `ref_not_found` for a name that has neither a ref nor an entry.
    LIST_REFLOG: Read, Long, list_reflog(ListReflog) -> Page<ReflogEntry>;
    /// Creates a deleted branch again at its last head.
    ///
    /// # Errors
    /// `branch_exists`, `ref_name_taken`; `branch_not_found` if no deletion is recorded; `data_not_found` if the head has expired.
    RESTORE_BRANCH: Write, Waiting, restore_branch(RestoreBranch) -> Branch;
    /// Gives a branch the content of another ref, by a new commit. It has the permissions, checks and hooks of a revert.
    ///
    /// # Errors
    /// `dirty_branch`, `nothing_to_commit`; `data_not_found` if the ref's commit has expired; `merge_conflict` for a table.
    ROLLBACK: Write, Long, rollback(Rollback) -> CommitInfo;

    // ObjectService
    STAT_OBJECT: Read, Short, stat_object(StatObject) -> Object, custom(client);
    STAT_OBJECTS: Read, Short, stat_objects(StatObjects) -> Vec<ObjectSummary>, custom(client, handler);
    CREATE_UPLOAD: Read, Short, create_upload(CreateUpload) -> Upload, custom(client);
    CREATE_UPLOADS: Read, Short, create_uploads(CreateUploads) -> Vec<Upload>, custom(client, handler);
    LINK_UPLOAD: Write, Short, link_upload(LinkUpload) -> Object, custom(client);
    LINK_UPLOADS: Write, Short, link_uploads(LinkUploads) -> Vec<Object>, custom(client, handler);
    LINK_EACH: WriteOnce, Short, link_each(proto::LinkEachRequest) -> Vec<LinkAnswer>, custom(client, handler);
    GET_DOWNLOAD_URL: Read, Short, get_download_url(GetDownloadUrl) -> Download, custom(client);
    DELETE_OBJECT: Write, Short, delete_object(DeleteObject) -> bool, custom(client);
    SET_OBJECT_METADATA: Write, Short, set_object_metadata(SetObjectMetadata) -> Object, custom(client);
    DELETE_OBJECTS: Write, Short, delete_objects(DeleteObjects) -> Vec<bool>, custom(client);
    APPLY: Write, Short, apply(Apply) -> Vec<ApplyResult>, custom(client, handler);
    /// Lists a page of objects, ordered by path.
    LIST_OBJECTS: Read, Short, list_objects(ListObjects) -> Page<ListItem>;
    /// Streams all objects from one snapshot, ordered by path.
    STREAM_OBJECTS: Read, Stream, stream_objects(StreamObjects) -> ListItem, custom(handler);
    /// Returns the storage usage under a prefix.
    GET_USAGE: Read, Long, get_usage(GetUsage) -> Usage;
    /// Loads the committed entries under a prefix into the cache of the server's workers.
    WARM: Read, Long, warm(Warm) -> Warmed;
    /// Loads the data of all objects under a prefix into the workers' cache, and streams the totals so far. The last are the
    /// result. The work stops when the stream is dropped.
    ///
    /// # Errors
    /// `precondition_failed` if no worker caches data.
    WARM_DATA: Read, Stream, warm_data(WarmData) -> WarmDataProgress;
    /// Streams the usage under each common prefix, ordered by path, and then under the whole prefix; all from
    /// one snapshot.
    STREAM_USAGE: Read, Stream, stream_usage(StreamUsage) -> PrefixUsage;
    /// Stages an object that is already in a bucket, without copying it.
    ///
    /// # Errors
    /// `invalid_argument` if it cannot be linked, `upload_mismatch`, `precondition_failed`.
    LINK_OBJECT: Write, Short, link_object(LinkObject) -> Object;
    /// Streams the download URLs of all objects under a prefix from one snapshot, ordered by path.
    ///
    /// URLs arrive ahead of a slow reader, and can expire before their turn. `Client::get` renews those.
    STREAM_DOWNLOADS: Read, Stream, stream_downloads(StreamDownloads) -> Download;
    COPY_OBJECT: Write, Short, copy_object(CopyObject) -> Object, custom(client);
    /// Atomically deletes everything under a prefix. Returns whether there was anything.
    ///
    /// # Errors
    /// `busy`.
    DELETE_PREFIX: Write, Short, delete_prefix(DeletePrefix) -> bool;
    MOVE_OBJECT: Write, Short, move_object(MoveObject) -> (), custom(client);
    MOVE_DIRECTORY: Write, Short, move_directory(MoveDirectory) -> (), custom(client);

    // MultipartService
    GET_MULTIPART_UPLOAD: Read, Short, get_multipart_upload(GetMultipartUpload) -> MultipartUpload, custom(client);
    PRESIGN_PARTS: Read, Short, presign_parts(PresignParts) -> Vec<PartUpload>, custom(client, handler);
    ABORT_MULTIPART_UPLOAD: Read, Short, abort_multipart_upload(AbortMultipartUpload) -> (), custom(client);
    /// Starts a multipart upload. [`Client::put_parts`] does this and also sends all parts.
    CREATE_MULTIPART_UPLOAD: Read, Short, create_multipart_upload(CreateMultipartUpload) -> MultipartUpload;
    /// Lists the multipart uploads in progress on a branch, ordered by path and then by id.
    LIST_MULTIPART_UPLOADS: Read, Short, list_multipart_uploads(ListMultipartUploads) -> MultipartUploads;
    /// Lists the uploaded parts, ordered by number.
    ///
    /// # Errors
    /// `upload_not_found`.
    LIST_PARTS: Read, Short, list_parts(ListParts) -> Parts;
    /// Completes a multipart upload and stages the object.
    ///
    /// # Errors
    /// `upload_not_found`, `invalid_parts`, `precondition_failed`.
    COMPLETE_MULTIPART_UPLOAD: Write, Long, complete_multipart_upload(CompleteMultipartUpload) -> Object;
    /// Assembles the parts of an upload, and returns the link that stages it, for example in [`apply`](Self::apply).
    ASSEMBLE_MULTIPART_UPLOAD: Read, Long, assemble_multipart_upload(AssembleMultipartUpload) -> Link;

    // CommitService
    GET_COMMIT_JOB: Read, Short, get_commit_job(GetCommitJob) -> Option<CommitJob>, custom(client);
    GET_COMMIT: Read, Short, get_commit(GetCommit) -> CommitInfo, custom(client);
    GET_DURABILITY: Read, Short, get_durability(GetCommit) -> bool, custom(client);
    COMMIT_SET: Write, Long, commit_set(CommitSet) -> Vec<CommitInfo>, custom(client, handler);
    /// Commits a branch's uncommitted changes, and waits however long that takes.
    ///
    /// # Errors
    /// `nothing_to_commit`.
    COMMIT: Write, Long, commit(CommitBranch) -> CommitInfo;
    /// Commits the uncommitted changes of some objects and directories. All others stay uncommitted.
    ///
    /// # Errors
    /// `nothing_to_commit`, `limit_exceeded`; `object_not_found` for a path that neither the branch nor its head has.
    COMMIT_PATHS: Write, Long, commit_paths(CommitPaths) -> CommitInfo;
    /// Commits an existing tree from the repository's storage namespace, unchanged, onto a branch without
    /// uncommitted changes.
    ///
    /// # Errors
    /// `metarange_not_found`, `dirty_branch`, `protected_branch`.
    COMMIT_TREE: Write, Long, commit_tree(CommitTree) -> CommitInfo;
    /// Cancels a branch's long commit, and returns whether one was running. Its changes stay uncommitted.
    CANCEL_COMMIT_JOB: WriteOnce, Short, cancel_commit_job(CancelCommitJob) -> bool;
    /// Streams the history of a ref, newest first.
    LOG: Read, Stream, log(Log) -> CommitInfo;
    /// Streams the differences between two refs, ordered by path.
    DIFF: Read, Stream, diff(Diff) -> DiffItem;
    /// Lists a page of the differences between two refs, ordered by path.
    LIST_DIFF: Read, Long, list_diff(ListDiff) -> Page<DiffItem>;
    /// Streams a branch's uncommitted changes, ordered by path.
    DIFF_BRANCH: Read, Stream, diff_branch(DiffBranch) -> DiffItem;
    /// Merges a ref into a branch.
    ///
    /// # Errors
    /// `dirty_branch`, `nothing_to_merge`, `merge_conflict`, `same_branch`, `no_merge_base`, `limit_exceeded`.
    MERGE: Write, Long, merge(Merge) -> CommitInfo;
    /// Streams all paths on which a merge would conflict.
    LIST_MERGE_CONFLICTS: Read, Stream, list_merge_conflicts(ListMergeConflicts) -> MergeConflict;
    /// Streams all paths on which a merge, a cherry-pick or a revert would conflict.
    LIST_CONFLICTS: Read, Stream, list_conflicts(ListConflicts) -> MergeConflict;
    /// Creates a commit that undoes another one.
    ///
    /// # Errors
    /// `parent_required`, `merge_conflict`, `dirty_branch`, `nothing_to_commit`, `limit_exceeded`.
    REVERT: Write, Long, revert(Revert) -> CommitInfo;
    /// Applies the changes of a commit to a branch, as a new commit.
    ///
    /// # Errors
    /// `parent_required`, `merge_conflict`, `dirty_branch`, `nothing_to_commit`, `limit_exceeded`.
    CHERRY_PICK: Write, Long, cherry_pick(CherryPick) -> CommitInfo;

    // HistoryService
    /// Returns the committed objects under a prefix, by path, each with the commit that put it there.
    BLAME: Read, Stream, blame(Blame) -> BlameLine;
    /// Returns all commits that contain an object with the given size and checksum, newest first.
    LIST_COMMITS_CONTAINING: Read, Stream, list_commits_containing(ListCommitsContaining) -> CommitInfo;
    /// Packs the history of a repository while the stream is read. The last item is the result.
    PACK: Read, Stream, pack(Pack) -> PackProgress;

    // RowService
    DIFF_ROWS: Read, Stream, diff_rows(DiffRows) -> RowDiffProgress, custom(client);

    // SearchService
    /// Returns one page of the objects that match a query. All pages show one state.
    SEARCH: Read, Long, search(Search) -> SearchResults;

    // FileSystemService
    APPLY_FILES: Write, Short, apply_files(ApplyFiles) -> Vec<ApplyResult>, custom(client, handler);
    /// Returns the file or the directory at a path.
    GET_FILE_STATUS: Read, Short, get_file_status(GetFileStatus) -> FileStatus;
    /// Streams the entries of a directory in the order of their names, from one snapshot.
    LIST_DIRECTORY: Read, Stream, list_directory(ListDirectory) -> FileStatus;
    /// Counts the files and directories at a path.
    COUNT_FILES: Read, Long, count_files(CountFiles) -> FileCounts;
    /// Stages an upload as a file.
    ///
    /// # Errors
    /// `destination_exists`; `object_not_found` for a missing parent; `precondition_failed` below a file.
    CREATE_FILE: Write, Short, create_file(CreateFile) -> Object;
    /// Creates a directory and those around it, unless it exists.
    MAKE_DIRECTORY: Write, Short, make_directory(MakeDirectory) -> ();
    /// Makes a new upload from a file and an upload that follows it. Its link requires the file's present generation.
    PREPARE_APPEND: Read, Long, prepare_append(PrepareAppend) -> Link;
    /// Has the object store copy a file's data into a new upload, which has an address of its own, and returns its link.
    PREPARE_COPY: Read, Long, prepare_copy(PrepareCopy) -> Link;
    /// Returns a URL of the object store for a file, or for an upload that is not staged yet.
    PRESIGN_FILE: Read, Short, presign_file(PresignFile) -> Download;
    /// Renames a file or a directory.
    ///
    /// # Errors
    /// `object_not_found`, `destination_exists`, `into_itself`, `busy`; `precondition_failed` with its reason.
    RENAME_PATH: Write, Short, rename_path(RenamePath) -> ();
    /// Deletes a file or a directory. Returns whether it existed.
    DELETE_PATH: Write, Short, delete_path(DeletePath) -> bool;

    // AttributeService
    APPLY_WITH_ATTRIBUTES: Write, Short, apply_with_attributes(ApplyWithAttributes) -> Vec<ApplyResult>, custom(client, handler);
    /// Returns the attributes of a branch or a commit.
    GET_REF_ATTRIBUTES: Read, Short, get_ref_attributes(GetRefAttributes) -> ObjectMetadata;
    /// Changes attributes of a branch or a commit, and returns all.
    EDIT_REF_ATTRIBUTES: Write, Short, edit_ref_attributes(EditRefAttributes) -> ObjectMetadata;

    // FeedService
    /// Streams events in their order, and a checkpoint every few seconds while there are none.
    WATCH: Read, Stream, watch(Watch) -> Event;
    /// Stores a consumer's position, creating the consumer if it is new.
    SET_CONSUMER: Write, Short, set_consumer(SetConsumer) -> ();
    /// Deletes a consumer.
    DELETE_CONSUMER: Write, Short, delete_consumer(DeleteConsumer) -> ();
    /// Lists consumers by name.
    LIST_CONSUMERS: Read, Stream, list_consumers(ListConsumers) -> Consumer;
    /// Creates a webhook. The server must allow its host.
    CREATE_WEBHOOK: Write, Short, create_webhook(CreateWebhook) -> WebhookSecret;
    /// Returns a webhook's secret, which changes with the master key.
    GET_WEBHOOK_SECRET: Read, Short, get_webhook_secret(GetWebhookSecret) -> WebhookSecret;
    /// Deletes a webhook and its dead letters.
    DELETE_WEBHOOK: Write, Short, delete_webhook(DeleteWebhook) -> ();
    /// Lists webhooks by name.
    LIST_WEBHOOKS: Read, Stream, list_webhooks(ListWebhooks) -> WebhookStatus;
    /// Streams a webhook's dead letters, oldest first.
    READ_DEAD_LETTERS: Read, Stream, read_dead_letters(ReadDeadLetters) -> DeadLetter;

    // GcService
    /// Computes what a collection would delete, and deletes nothing. The last item is the result; those before it show progress.
    PLAN_GC: Read, Stream, plan_gc(PlanGc) -> GcPlan;
    /// Measures what takes the space of a repository, and changes nothing. The last item is the result; those before it show progress.
    MEASURE_SPACE: Read, Stream, measure_space(MeasureSpace) -> RepositorySpace;
    /// Starts a collection in the background. It continues if the caller disconnects or the node stops.
    START_GC: Write, Short, start_gc(StartGc) -> GcStatus;
    /// Returns the state of the current or the last collection.
    GET_GC_STATUS: Read, Short, get_gc_status(GetGcStatus) -> GcStatus;
    /// Asks a running collection to stop after its current step. The next one resumes from there.
    PAUSE_GC: Write, Short, pause_gc(PauseGc) -> GcStatus;
    /// Restores the expired commits that are still in quarantine. May be repeated.
    UNDO_GC: WriteOnce, Short, undo_gc(UndoGc) -> RestoredCommits;
    /// Returns the rules by which idle branches expire.
    GET_BRANCH_EXPIRY: Read, Short, get_branch_expiry(GetBranchExpiry) -> BranchExpiry;
    /// Replaces the rules by which idle branches expire. The default branch, protected branches, and those with uncommitted
    /// changes or an open pull request never do.
    ///
    /// # Errors
    /// `invalid_argument` names a wrong rule; `precondition_failed` before the key-value store was upgraded.
    SET_BRANCH_EXPIRY: Write, Short, set_branch_expiry(SetBranchExpiry) -> BranchExpiry;

    // ImportService
    START_IMPORT: Write, Short, start_import(StartImport) -> Import, custom(client);
    GET_IMPORT: Read, Short, get_import(GetImport) -> Import, custom(client);
    CANCEL_IMPORT: Write, Short, cancel_import(CancelImport) -> Import, custom(client);
    /// Lists a page of a repository's imports.
    LIST_IMPORTS: Read, Short, list_imports(ListImports) -> Page<Import>;
    /// Starts an import in the background that reads an S3 Inventory instead of listing.
    ///
    /// # Errors
    /// `invalid_argument` if the source or the inventory's folder cannot be imported, `protected_branch`.
    START_INVENTORY_IMPORT: Write, Short, start_inventory_import(StartInventoryImport) -> Import;

    // PullRequestService
    GET_PULL_REQUEST: Read, Short, get_pull_request(GetPullRequest) -> PullRequest, custom(client);
    LIST_COMMENTS: Read, Short, list_comments(ListComments) -> Page<Comment>, custom(client);
    /// Creates a pull request.
    ///
    /// # Errors
    /// `branch_not_found`, `same_branch`, `limit_exceeded`.
    CREATE_PULL_REQUEST: Write, Short, create_pull_request(CreatePullRequest) -> PullRequest;
    /// Lists a page of a repository's pull requests, without their descriptions.
    LIST_PULL_REQUESTS: Read, Short, list_pull_requests(ListPullRequests) -> Page<PullRequest>;
    /// Edits, closes or reopens a pull request.
    ///
    /// # Errors
    /// `pull_request_not_open` if it was merged, `pull_request_not_found`, `limit_exceeded`.
    UPDATE_PULL_REQUEST: Write, Short, update_pull_request(UpdatePullRequest) -> PullRequest;
    /// Merges an open pull request. The response includes the merge commit.
    ///
    /// # Errors
    /// Those of [`merge`](Self::merge), and `pull_request_not_open`, `pull_request_not_found`, `branch_not_found`.
    MERGE_PULL_REQUEST: Write, Long, merge_pull_request(MergePullRequest) -> PullRequest;
    /// Lists the commits that a pull request proposes, or proposed when it was closed or merged.
    ///
    /// # Errors
    /// `pull_request_not_found`, `branch_not_found`, `commit_not_found`, `no_merge_base`.
    LIST_PULL_REQUEST_COMMITS: Read, Long, list_pull_request_commits(ListPullRequestCommits) -> PullRequestCommits;
    /// Returns the state of each check that the merge of an open pull request must pass.
    ///
    /// # Errors
    /// `pull_request_not_found`, `pull_request_not_open`, `branch_not_found`, `no_merge_base`.
    LIST_PULL_REQUEST_CHECKS: Read, Long, list_pull_request_checks(ListPullRequestChecks) -> PullRequestChecks;
    /// Comments on a pull request, which need not be open.
    ///
    /// # Errors
    /// `pull_request_not_found`, `invalid_argument`, `limit_exceeded`.
    ADD_COMMENT: Write, Short, add_comment(AddComment) -> Comment;
    /// Deletes one of the caller's own comments.
    ///
    /// # Errors
    /// `invalid_argument` if the caller has no such comment.
    DELETE_COMMENT: Write, Short, delete_comment(DeleteComment) -> ();

    // ServerService
    GET_SERVER_INFO: Read, Short, get_server_info(proto::GetServerInfoRequest) -> ServerInfo, custom(client);
    WHO_AM_I: Read, Short, who_am_i(proto::WhoAmIRequest) -> Identity, custom(client);

    // SettingsService
    UPGRADE_REPOSITORY: Write, Short, upgrade_repository(UpgradeRepository) -> Repository, custom(client);
    SET_READ_ONLY: Write, Short, set_read_only(SetReadOnly) -> Repository, custom(client);
    SET_DEFAULT_BRANCH: Write, Short, set_default_branch(SetDefaultBranch) -> Repository, custom(client);
    GET_REPOSITORY_METADATA: Read, Short, get_repository_metadata(GetRepositoryMetadata) -> RepositoryMetadata, custom(client);
    UPDATE_REPOSITORY_METADATA: Write, Short, update_repository_metadata(UpdateRepositoryMetadata) -> RepositoryMetadata, custom(client);
    GET_BRANCH_PROTECTION: Read, Short, get_branch_protection(GetBranchProtection) -> BranchProtection, custom(client);
    GET_RETENTION: Read, Short, get_retention(GetRetention) -> Retention, custom(client);
    SET_RETENTION: Write, Short, set_retention(SetRetention) -> Retention, custom(client);
    DELETE_RETENTION: Write, Short, delete_retention(DeleteRetention) -> (), custom(client);
    SWAP_REPOSITORY_METADATA: Write, Short, swap_repository_metadata(SwapRepositoryMetadata) -> RepositoryMetadata, custom(client);
    /// Sets or deletes the retention rules if they are the expected ones.
    ///
    /// # Errors
    /// `precondition_failed` with the reason `revision_changed`.
    SWAP_RETENTION: Write, Short, swap_retention(SwapRetention) -> ();
    /// Replaces the rules that protect branches.
    ///
    /// # Errors
    /// `precondition_failed`, `invalid_argument`, `limit_exceeded`.
    SET_BRANCH_PROTECTION: Write, Short, set_branch_protection(SetBranchProtection) -> BranchProtection;
    /// Returns a repository's options.
    GET_OPTIONS: Read, Short, get_options(GetOptions) -> RepositoryOptions;
    /// Sets the options that are given, and returns all.
    UPDATE_OPTIONS: Write, Short, update_options(UpdateOptions) -> RepositoryOptions;

    // AuthService
    CREATE_USER: WriteOnce, Short, create_user(CreateUser) -> User, custom(client);
    GET_USER: Read, Short, get_user(GetUser) -> User, custom(client);
    DELETE_USER: WriteOnce, Short, delete_user(DeleteUser) -> (), custom(client);
    CREATE_ACCESS_KEY: WriteOnce, Short, create_access_key(CreateAccessKey) -> NewAccessKey, custom(client);
    GET_ACCESS_KEY: Read, Short, get_access_key(GetAccessKey) -> AccessKey, custom(client);
    DELETE_ACCESS_KEY: WriteOnce, Short, delete_access_key(DeleteAccessKey) -> (), custom(client);
    /// Lists a page of users, and tells which are suspended.
    LIST_USERS: Read, Short, list_users(ListUsers) -> Users;
    /// Refuses all credentials of a user, and ends its sessions and tokens for good.
    SUSPEND_USER: WriteOnce, Short, suspend_user(SuspendUser) -> ();
    /// Ends a suspension.
    RESUME_USER: WriteOnce, Short, resume_user(ResumeUser) -> ();
    /// Creates a key that expires. The request is sent once.
    CREATE_EXPIRING_ACCESS_KEY: WriteOnce, Short, create_expiring_access_key(CreateExpiringAccessKey) -> NewAccessKey;
    /// Lists a page of a user's keys, ordered by id.
    LIST_ACCESS_KEYS: Read, Short, list_access_keys(ListAccessKeys) -> AccessKeys;

    // AccessService
    LIST_GRANTS: Read, Stream, list_grants(proto::ListGrantsRequest) -> SubjectGrant, custom(client);
    /// Creates a user with these grants and no other right.
    CREATE_USER_WITH_GRANTS: WriteOnce, Short, create_user_with_grants(CreateUserWithGrants) -> User;
    /// Creates a group.
    CREATE_GROUP: WriteOnce, Short, create_group(CreateGroup) -> Group;
    /// Returns a group.
    GET_GROUP: Read, Short, get_group(GetGroup) -> Group;
    /// Lists a page of groups, ordered by name.
    LIST_GROUPS: Read, Short, list_groups(ListGroups) -> Groups;
    /// Deletes a group.
    DELETE_GROUP: WriteOnce, Short, delete_group(DeleteGroup) -> ();
    /// Adds a user to a group.
    ADD_GROUP_MEMBER: WriteOnce, Short, add_group_member(AddGroupMember) -> ();
    /// Removes a user from a group.
    REMOVE_GROUP_MEMBER: WriteOnce, Short, remove_group_member(RemoveGroupMember) -> ();
    /// Lists a page of a group's members, ordered by name.
    LIST_GROUP_MEMBERS: Read, Short, list_group_members(ListGroupMembers) -> Users;
    /// Makes those who have a claim of an OIDC issuer members of a group, from their next sign-in.
    BIND_GROUP: WriteOnce, Short, bind_group(BindGroup) -> ();
    /// Ends a binding, and at once the memberships that only it gave.
    UNBIND_GROUP: WriteOnce, Short, unbind_group(UnbindGroup) -> ();
    /// Returns the claims that lead into a group.
    LIST_GROUP_BINDINGS: Read, Short, list_group_bindings(ListGroupBindings) -> GroupBindings;
    /// Releases a user from its issuer and `sub`, or its CA and subject. The next identity that signs in under its name
    /// becomes this user.
    UNBIND_USER: WriteOnce, Short, unbind_user(UnbindUser) -> ();
    /// Gives a user the identity of another, which is deleted.
    REBIND_USER: WriteOnce, Short, rebind_user(RebindUser) -> ();
    /// Creates a policy.
    CREATE_POLICY: WriteOnce, Short, create_policy(CreatePolicy) -> Policy;
    /// Replaces the statements of a policy.
    UPDATE_POLICY: WriteOnce, Short, update_policy(UpdatePolicy) -> Policy;
    /// Returns a policy.
    GET_POLICY: Read, Short, get_policy(GetPolicy) -> Policy;
    /// Lists a page of policies, ordered by name.
    LIST_POLICIES: Read, Short, list_policies(ListPolicies) -> Policies;
    /// Deletes a policy, and so detaches it everywhere.
    DELETE_POLICY: WriteOnce, Short, delete_policy(DeletePolicy) -> ();
    /// Attaches a policy to a user or a group.
    ATTACH_POLICY: WriteOnce, Short, attach_policy(AttachPolicy) -> ();
    /// Detaches a policy.
    DETACH_POLICY: WriteOnce, Short, detach_policy(DetachPolicy) -> ();
    /// Gives a user or a group a role.
    ADD_GRANT: WriteOnce, Short, add_grant(AddGrant) -> ();
    /// Takes a role away.
    REMOVE_GRANT: WriteOnce, Short, remove_grant(RemoveGrant) -> ();
    /// Streams the grants that name a repository, also by a pattern.
    LIST_REPOSITORY_GRANTS: Read, Stream, list_repository_grants(ListRepositoryGrants) -> SubjectGrant;
    /// Returns what a user or a group was given.
    GET_ACCESS: Read, Short, get_access(GetAccess) -> Access;
    /// Tells whether a user may do something, and why.
    CHECK_ACCESS: Read, Short, check_access(CheckAccess) -> AccessDecision;

    // AuditService
    READ_AUDIT: Read, Stream, read_audit(ReadAudit) -> AuditRecord, custom(client);
    /// Verifies the files of the audit log against its signed chain. The last item has the totals.
    VERIFY_AUDIT: Read, Stream, verify_audit(VerifyAudit) -> AuditReport;

    // BackupService
    START_BACKUP: WriteOnce, Short, start_backup(proto::StartBackupRequest) -> Backup, custom(client);
    LIST_BACKUPS: Read, Short, list_backups(proto::ListBackupsRequest) -> Backups, custom(client);
    TAKE_OVER: WriteOnce, Waiting, take_over(proto::TakeOverRequest) -> TakeOverReport, custom(client);
    /// Deletes a backup, or stops a running one.
    DELETE_BACKUP: WriteOnce, Waiting, delete_backup(DeleteBackup) -> ();

    // ErasureService
    START_ERASURE: Write, Stream, start_erasure(StartErasure) -> ErasureReport, custom(client);
    APPROVE_ERASURE: Write, Stream, approve_erasure(ApproveErasure) -> ErasureReport, custom(client);
    /// Finds all that an erasure would affect, and erases nothing. The last item has the summary. A stream that breaks is not
    /// continued, because the next plan may differ.
    ///
    /// # Errors
    /// Whatever would refuse the erasure, such as the reason `legal_hold`.
    PLAN_ERASURE: Read, Stream, plan_erasure(PlanErasure) -> ErasureReport;
    /// Returns the state of an erasure.
    ///
    /// # Errors
    /// `setting_not_found` if there is none.
    GET_ERASURE: Read, Short, get_erasure(GetErasure) -> Erasure;
    /// Lists a page of a repository's erasures, newest first. [`Client::erasures`] streams all pages.
    LIST_ERASURES: Read, Short, list_erasures(ListErasures) -> Page<Erasure>;
    /// Streams the objects, refs and remnants of an erasure. The last item has the summary.
    READ_ERASURE: Read, Stream, read_erasure(ReadErasure) -> ErasureReport;
    /// Streams the signed JSON receipt of a finished erasure.
    GET_ERASURE_RECEIPT: Read, Stream, get_erasure_receipt(GetErasureReceipt) -> ReceiptPart;
    /// Checks a receipt against the bucket. Faults are items and not errors. The last item has the summary.
    VERIFY_ERASURE: Read, Stream, verify_erasure(VerifyErasure) -> ErasureReport;
    /// Returns a repository's legal holds, and whether its erasures need an approval.
    GET_ERASURE_RULES: Read, Short, get_erasure_rules(GetErasureRules) -> ErasureRules;
    /// Demands an approval for each erasure. To end that takes this request from two users.
    SET_ERASURE_APPROVAL: WriteOnce, Short, set_erasure_approval(SetErasureApproval) -> ErasureRules;
    /// Forbids the erasure of all data that a path has or has had.
    ADD_LEGAL_HOLD: WriteOnce, Short, add_legal_hold(AddLegalHold) -> ErasureRules;
    /// Releases a legal hold.
    ///
    /// # Errors
    /// `setting_not_found` if there is none.
    RELEASE_LEGAL_HOLD: WriteOnce, Short, release_legal_hold(ReleaseLegalHold) -> ErasureRules;

    // JobService
    /// Lists a page of the jobs that the caller may see, ordered by id. [`Client::jobs`] streams all pages.
    LIST_JOBS: Read, Short, list_jobs(ListJobs) -> Page<Job>;
    /// Returns a job.
    ///
    /// # Errors
    /// `setting_not_found` if there is no such job.
    GET_JOB: Read, Short, get_job(GetJob) -> Job;
    /// Cancels a job, and says what becomes of its work.
    ///
    /// # Errors
    /// `precondition_failed` if it has nothing to cancel.
    CANCEL_JOB: WriteOnce, Short, cancel_job(CancelJob) -> JobCancellation;

    // SecretService
    /// Lists the secrets, variables and hosts that a repository's hooks and checks can use.
    LIST_SECRETS: Read, Short, list_secrets(ListSecrets) -> Secrets;
    /// Stores a secret, or replaces its value. It cannot be read back.
    ///
    /// # Errors
    /// `precondition_failed` before `braid kv upgrade`.
    SET_SECRET: WriteOnce, Short, set_secret(SetSecret) -> Secrets;
    /// Deletes a secret.
    ///
    /// # Errors
    /// `setting_not_found` if there is none.
    DELETE_SECRET: WriteOnce, Short, delete_secret(DeleteSecret) -> Secrets;
    /// Lists the server's variables and allowed hosts, each with the repositories that get it.
    LIST_SERVER_BINDINGS: Read, Short, list_server_bindings(ListServerBindings) -> ServerBindings;
    /// Changes which repositories get one of the server's variables or allowed hosts.
    CHANGE_SERVER_BINDING: WriteOnce, Short, change_server_binding(ChangeServerBinding) -> ServerBindings;

    // PublishService
    PUBLISH_SET: Write, Long, publish_set(PublishSet) -> Vec<CommitInfo>, custom(client);
    /// Makes a change if the refs are in the expected state.
    ///
    /// # Errors
    /// Those of the change; `precondition_failed` with the reason `unexpected_state`.
    PUBLISH: Write, Long, publish(Publish) -> CommitInfo;
    /// Returns the commit that a merge, a revert, a rollback or a cherry-pick would make. It can be read by its id for two hours.
    PREVIEW: Read, Long, preview(Preview) -> CommitInfo;
    /// Returns the commits of two refs, and whether the caller can see all that the source changes.
    COMPARE_REFS: Read, Long, compare_refs(CompareRefs) -> Comparison;
    /// Returns a digest of the uncommitted changes that the caller may list.
    GET_CHANGES_DIGEST: Read, Long, get_changes_digest(GetChangesDigest) -> ChangesDigest;

    // CheckService
    LIST_CHECK_RUNS: Read, Short, list_check_runs(ListCheckRuns) -> Page<CheckRun>, custom(client);
    /// Returns a repository's checks.
    GET_CHECKS: Read, Short, get_checks(GetChecks) -> Checks;
    /// Changes a repository's checks.
    SET_CHECKS: Write, Long, set_checks(SetChecks) -> Checks;
    /// Returns a run with its logs.
    GET_CHECK_RUN: Read, Short, get_check_run(GetCheckRun) -> CheckRun;
    /// Runs the checks of a commit or a merge without making it.
    TRY_CHECKS: Read, Long, try_checks(TryChecks) -> CheckRun;
    /// Approves a pull request, and returns all its approvals.
    APPROVE_PULL_REQUEST: Write, Short, approve_pull_request(ApprovePullRequest) -> Vec<Approval>;
    /// Lists the approvals of a pull request.
    LIST_APPROVALS: Read, Short, list_approvals(ListApprovals) -> Vec<Approval>;
    /// Sets the caller's status on a commit, and returns all its statuses.
    REPORT_STATUS: Write, Short, report_status(ReportStatus) -> Statuses;
    /// Lists the statuses of a commit.
    LIST_STATUSES: Read, Short, list_statuses(ListStatuses) -> Statuses;

    // LoginService
    EXCHANGE_TOKEN: Read, Short, exchange_token(ExchangeToken) -> Login, custom(client);
    START_DEVICE_LOGIN: Read, Short, start_device_login(StartDeviceLogin) -> DeviceLogin, custom(client);
    POLL_DEVICE_LOGIN: Read, Short, poll_device_login(PollDeviceLogin) -> DeviceLoginState, custom(client);
    SIGN_OUT: WriteOnce, Short, sign_out(SignOut) -> bool, custom(client);

    // TokenService
    /// Creates short-lived credentials with a part of the caller's rights.
    CREATE_TOKEN: Read, Short, create_token(CreateToken) -> TemporaryCredentials;
    /// Lists a page of a user's valid sessions and tokens, oldest first.
    LIST_TOKENS: Read, Short, list_tokens(ListTokens) -> TokenInfos;
    /// Ends a session or a token, and all that was made from it.
    ///
    /// # Errors
    /// `key_not_found`.
    REVOKE_TOKEN: WriteOnce, Short, revoke_token(RevokeToken) -> ();
    /// Ends all sessions and tokens of a user. Its access keys stay.
    REVOKE_ALL_TOKENS: WriteOnce, Short, revoke_all_tokens(RevokeAllTokens) -> ();

    // ClusterService
    /// Lists the processes of the installation with their versions.
    LIST_NODES: Read, Short, list_nodes(ListNodes) -> ClusterNodes;
    LIST_WORKERS: Read, Short, list_workers(proto::ListWorkersRequest) -> ClusterWorkers, custom(client);
    SET_WORKER_DRAINING: WriteOnce, Short, set_worker_draining(SetWorkerDraining) -> (), custom(client);
    LIST_COORDINATORS: Read, Short, list_coordinators(proto::ListCoordinatorsRequest) -> ClusterCoordinators, custom(client);
    ADD_COORDINATOR: WriteOnce, Short, add_coordinator(AddCoordinator) -> (), custom(client);
    REMOVE_COORDINATOR: WriteOnce, Short, remove_coordinator(RemoveCoordinator) -> (), custom(client);
    TRANSFER_LEADERSHIP: WriteOnce, Short, transfer_leadership(TransferLeadership) -> (), custom(client);
} }; }
