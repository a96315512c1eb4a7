//! Garbage collection: deletion of the data and trees that no ref and no retained commit needs.

use braid_types::{
    BranchName, CommitId, Garbage, GcOptions, GcShare, GcState, GcStatus, RefKind, RepositoryName, Time,
};

use crate::field::{enumeration, message, record};
use crate::page::batch;

record! {
    /// Computes what a collection would delete.
    PlanGc = PlanGcRequest {
        /// The repository.
        repository: RepositoryName,
        /// List the whole storage namespace, too.
        full: bool,
        /// Find the refs that hold the most data, too. That may read the trees of all branches and tags.
        by_ref: bool,
    };

    /// Starts a collection.
    StartGc = StartGcRequest {
        /// The repository.
        repository: RepositoryName,
        /// The options of the collection.
        options: GcOptions as required,
    } mutation;

    /// Returns the state of a collection.
    GetGcStatus = GetGcStatusRequest {
        /// The repository.
        repository: RepositoryName,
    };

    /// Pauses a collection.
    PauseGc = PauseGcRequest {
        /// The repository.
        repository: RepositoryName,
    } mutation;

    /// Restores the commits in quarantine.
    UndoGc = UndoGcRequest {
        /// The repository.
        repository: RepositoryName,
    };

    /// The result of an undo.
    RestoredCommits = RestoredCommits {
        /// The commits that can be used again.
        commits: u64,
    };
}

record! {
    /// What collections would delete, including what is in quarantine, and the refs that keep them from deleting more.
    #[derive(Default)]
    GcPlan = GcPlan {
        /// Ranges and metaranges that were read.
        files_read: u64,
        /// All garbage.
        total: Garbage as required,
        /// Garbage that was never committed.
        uncommitted: Garbage as required,
        /// The 100 largest shares, by the last commit that had the data.
        by_commit: Vec<GcShare>,
        /// The 100 largest shares, by the first two directories of the path.
        by_prefix: Vec<GcShare>,
        /// The 100 refs that hold the most data, if that was asked for, among those that the caller may list.
        by_ref: Vec<RefShare>,
        /// The first 1,000 branches by name that a collection would delete as idle, among those that the caller may list.
        idle_branches: Vec<IdleBranch>,
        /// The number of all branches that it would delete.
        idle_branch_count: u64,
        /// Whether the repository has a legal hold. Then no collection can run, and the plan is empty.
        is_held: bool,
    }
}

record! {
    /// The objects of a branch or a tag whose data is an upload of the repository that the default branch does not have.
    RefShare = RefShare {
        /// The ref's name.
        name: String,
        /// Whether it is a branch or a tag.
        kind: RefKind,
        /// The number of objects.
        objects: u64,
        /// Their size.
        bytes: u64,
    } with new
}

record! {
    /// A branch that the rules let expire.
    IdleBranch = IdleBranch {
        /// Its name.
        name: BranchName,
        /// Its head.
        commit_id: CommitId,
        /// When its head last moved, or else when the recording of moves began.
        idle_since: Time as required,
    } with new
}

record! {
    /// Collections delete the branches that match a pattern once their heads have not moved for some days.
    BranchExpiryRule = BranchExpiryRule {
        /// A pattern of names, in which `*` stands for any characters and `?` for one.
        pattern: String,
        /// The number of days; at least 1.
        days: u32,
    } with new
}

record! {
    /// The rules by which idle branches expire. If several match a branch, the longest applies.
    BranchExpiry = BranchExpiry {
        /// The rules.
        rules: Vec<BranchExpiryRule>,
    } with new
}

record! {
    /// Returns the rules by which idle branches expire.
    GetBranchExpiry = GetBranchExpiryRequest {
        /// The repository.
        repository: RepositoryName,
    } with new
}

record! {
    /// Replaces the rules by which idle branches expire.
    SetBranchExpiry = SetBranchExpiryRequest {
        /// The repository.
        repository: RepositoryName,
        /// The rules; none if no branch is to expire.
        rules: Vec<BranchExpiryRule>,
        /// Fail unless these are the rules now.
        expected: Option<BranchExpiry> as optional,
    } mutation, new(repository: RepositoryName, rules: Vec<BranchExpiryRule>) without expected
}

batch!(GcPlan = PlanGcResponse.items);
message!(GcOptions = GcOptions { quarantine_seconds, deletes_per_second, full });
enumeration!(GcState = GcState {
    NeverRun => NeverRun,
    Marking => Marking,
    Deleting => Deleting,
    Paused => Paused,
    Finished => Finished,
    Failed => Failed,
});
message!(Garbage = Garbage { commits, objects, files, bytes });
message!(
    GcStatus = GcStatus {
        state,
        note,
        started_at: optional,
        files_read,
        deleted: required,
        quarantined: required,
        is_held
    }
);
message!(GcShare = GcShare { name, objects, bytes });
