//! Erasures, their plans and receipts, and legal holds.

use braid_types::{ErasureId, ObjectPath, PathPrefix, RepositoryName, Time};

use crate::field::record;
use crate::page::{batch, page};

record! {
    /// What to erase. Each item must match some data.
    #[derive(Default)]
    ErasureSelection = ErasureSelection {
        /// Every version of the objects at these paths.
        paths: Vec<ObjectPath>,
        /// Every version of the objects whose paths begin with one of these.
        prefixes: Vec<PathPrefix>,
        /// Every object with one of these checksums, at any path of the repository.
        checksums: Vec<String>,
        /// The data files of these tables that no branch's current snapshot needs. A table is the directory of a Delta table, or
        /// the name of a table in the Iceberg catalog.
        tables: Vec<String>,
        /// Whether to delete the output of the hooks and scripted checks that could read the data, too.
        check_logs: bool,
    }
}

record! {
    /// Shows what an erasure would affect.
    PlanErasure = PlanErasureRequest {
        /// The repository.
        repository: RepositoryName,
        /// What to erase.
        selection: ErasureSelection as required,
    } with new
}

record! {
    /// Starts the erasure that a plan has shown.
    StartErasure = StartErasureRequest {
        /// The repository.
        repository: RepositoryName,
        /// The selection of the plan.
        selection: ErasureSelection as required,
        /// The digest in the plan's summary.
        plan_digest: String,
        /// Why the data is erased, for the receipt and the audit log. It is kept for good.
        reason: String,
        /// Whether the plan has said that a second user must approve. If that is no longer so, fail with the reason `plan_changed`.
        expects_approval: bool,
    } mutation, new(repository: RepositoryName, selection: ErasureSelection, plan_digest: String, reason: String) without expects_approval
}

record! {
    /// Approves and starts an erasure that another user has requested.
    ApproveErasure = ApproveErasureRequest {
        /// The repository.
        repository: RepositoryName,
        /// The erasure.
        id: ErasureId,
    } mutation, new(repository: RepositoryName, id: ErasureId) without
}

record! {
    /// Returns the state of an erasure.
    GetErasure = GetErasureRequest {
        /// The repository.
        repository: RepositoryName,
        /// The erasure.
        id: ErasureId,
    } with new
}

record! {
    /// Streams the plan of an erasure, or what its receipt lists once it has finished.
    ReadErasure = ReadErasureRequest {
        /// The repository.
        repository: RepositoryName,
        /// The erasure.
        id: ErasureId,
    } with new
}

record! {
    /// Streams the signed receipt of a finished erasure.
    GetErasureReceipt = GetErasureReceiptRequest {
        /// The repository.
        repository: RepositoryName,
        /// The erasure.
        id: ErasureId,
    } with new
}

record! {
    /// Returns a page of the erasures that were started in a repository, the newest first.
    ListErasures = ListErasuresRequest {
        /// The repository.
        repository: RepositoryName,
    } with new and {
        /// Maximum number of items on the page.
        page_size: Option<u32>,
        /// The token from the previous page.
        page_token: Option<String>,
    }
}

record! {
    /// Checks the receipt of an erasure against the bucket.
    VerifyErasure = VerifyErasureRequest {
        /// The repository.
        repository: RepositoryName,
        /// The erasure.
        id: ErasureId,
    } with new and {
        /// The digest of the caller's copy of the receipt, which the stored one must have too.
        receipt_digest: Option<String>,
        /// The key that must have signed the receipt. The default is the installation's.
        public_key: Option<String>,
    }
}

record! {
    /// A version of an object whose data an erasure covers.
    #[derive(Default)]
    ErasureObject = ErasureObject {
        /// Its repository.
        repository: String,
        /// Its path. A file of an Iceberg table has the path of the table's entry. Empty for a copy that no path has.
        path: String,
        /// The physical address of its data. Empty for inline data.
        address: String,
        /// Its size in bytes.
        size: u64,
        /// Its checksum, if one is recorded.
        checksum: String,
        /// `selected`, `shared` if a move, copy or link gave it the data of a selected object, or `copy` if Braid copied such bytes into it.
        relation: String,
        /// `upload`, which Braid deletes, or `inline` or `imported`, which it only refuses to serve.
        storage: String,
        /// The first 20 branches and tags that have it. Without any, it is only in history.
        refs: Vec<String>,
        /// An earlier erasure of the same data.
        erased_by: Option<ErasureId>,
    }
}

record! {
    /// A branch or a tag that has objects of an erasure.
    #[derive(Default)]
    ErasureRef = ErasureRef {
        /// Its repository.
        repository: String,
        /// Its name.
        name: String,
        /// `branch` or `tag`.
        kind: String,
        /// The number of those objects.
        objects: u64,
    }
}

record! {
    /// Something that an erasure does not remove.
    #[derive(Default)]
    ErasureRemnant = ErasureRemnant {
        /// For example `metadata`, `inline`, `imported`, `locked`, `replica` or `client_caches`. Expect more to be added.
        kind: String,
        /// The address, path, bucket or worker. Empty for a general statement.
        subject: String,
        /// What remains, and what to do about it, in words for people.
        what: String,
        /// Whether erased content remains there, or may. Then the verdict is not `complete`.
        has_content: bool,
        /// Whether Braid cannot tell if it does.
        is_unknown: bool,
    }
}

record! {
    /// The totals of a plan or a receipt.
    #[derive(Default)]
    ErasureSummary = ErasureSummary {
        /// Identifies the objects of the plan.
        plan_digest: String,
        /// The number of versions of objects.
        objects: u64,
        /// The number of distinct pieces of data.
        files: u64,
        /// Their total size.
        bytes: u64,
        /// The repositories that have them.
        repositories: Vec<String>,
        /// Whether a second user must approve the erasure.
        needs_approval: bool,
        /// Whether content remains, or may.
        content_remains: bool,
        /// `complete`, `incomplete` if content is known to remain, or `unknown`. Empty for a receipt of release 0.5 that lists no content.
        /// A plan has the one that is expected.
        verdict: String,
        /// Of an erasure that awaits approval: the legal hold that now forbids it, in words for people.
        legal_hold: Option<String>,
    }
}

record! {
    /// An erasure that was requested.
    Erasure = Erasure {
        /// Its id, which is also that of its receipt. Its job is `erase:REPOSITORY:ID`.
        id: ErasureId,
        /// The repository in which it was started.
        repository: RepositoryName,
    } with new and {
        /// `awaiting_approval`, `running`, `finished`, `failed` or `cancelled`.
        state: String,
        /// Why the data is erased.
        reason: String,
        /// Who requested it.
        requested_by: String,
        /// When it was requested.
        requested_at: Option<Time> as optional,
        /// Who approved it.
        approved_by: Option<String>,
        /// When it began. Without this time, it has erased nothing.
        erased_at: Option<Time> as optional,
        /// The number of distinct pieces of data.
        files: u64,
        /// The number of those that it has dealt with.
        files_done: u64,
        /// Whether its receipt says that content remains, or may.
        content_remains: bool,
        /// That of its receipt: `complete`, `incomplete` or `unknown`. Empty until it has finished, and for one of release 0.5.
        verdict: String,
        /// The last error. A running erasure tries again.
        error: Option<String>,
    }
}

record! {
    /// A difference between a receipt and the bucket, or a note on what could not be checked.
    #[derive(Default)]
    ErasureFinding = ErasureFinding {
        /// Whether it contradicts the receipt.
        is_fault: bool,
        /// The address, or the part of the receipt.
        subject: String,
        /// What is the matter with it.
        what: String,
    }
}

record! {
    /// An item of a stream about an erasure. It has one of its fields.
    #[derive(Default)]
    ErasureReport = ErasureReport {
        /// How far the work is, in a few words for people.
        progress: Option<String>,
        /// An object that it covers.
        object: Option<ErasureObject> as optional,
        /// A ref that has such objects.
        reference: Option<ErasureRef> as optional,
        /// What it does not remove.
        remnant: Option<ErasureRemnant> as optional,
        /// What a verification has found.
        finding: Option<ErasureFinding> as optional,
        /// The totals, which end a plan, a stored erasure and a verification.
        summary: Option<ErasureSummary> as optional,
        /// The result of a start or an approval.
        erasure: Option<Erasure> as optional,
    }
}

record! {
    /// A part of a receipt. All parts together are its JSON.
    #[derive(Default)]
    ReceiptPart = ReceiptPart {
        /// The text.
        text: String,
    }
}

record! {
    /// Forbids the erasure of all data that a path has or has had, and stops GC and the deletion of its repository.
    #[derive(Default)]
    LegalHold = LegalHold {
        /// The path. One that ends with `/` covers a directory, and an empty one the repository.
        path: String,
        /// Why it is held.
        reason: String,
        /// Who set the hold.
        user: String,
        /// When it was set.
        created_at: Option<Time> as optional,
    }
}

record! {
    /// What a repository demands of erasures.
    #[derive(Default)]
    ErasureRules = ErasureRules {
        /// Whether a second user must approve each erasure.
        needs_approval: bool,
        /// Who has asked to end that. It ends when another user asks too.
        waiver_requested_by: Option<String>,
        /// The legal holds, ordered by path.
        holds: Vec<LegalHold>,
    }
}

record! {
    /// Returns the legal holds of a repository, and whether it demands approvals.
    GetErasureRules = GetErasureRulesRequest {
        /// The repository.
        repository: RepositoryName,
    } with new
}

record! {
    /// Demands an approval for each erasure, or asks to end that.
    SetErasureApproval = SetErasureApprovalRequest {
        /// The repository.
        repository: RepositoryName,
        /// Whether a second user must approve each erasure.
        needs_approval: bool,
    } with new
}

record! {
    /// Sets a legal hold.
    AddLegalHold = AddLegalHoldRequest {
        /// The repository.
        repository: RepositoryName,
        /// The path. One that ends with `/` covers a directory, and an empty one the repository.
        path: String,
        /// Why it is held.
        reason: String,
    } with new and {
        /// Whether to set it, with a warning, even if nothing is found at the path. Otherwise that fails with `object_not_found`.
        allow_unmatched: bool,
    }
}

record! {
    /// Releases a legal hold.
    ReleaseLegalHold = ReleaseLegalHoldRequest {
        /// The repository.
        repository: RepositoryName,
        /// The path of the hold.
        path: String,
    } with new
}

batch!(ErasureReport = PlanErasureResponse.reports);
batch!(ErasureReport = StartErasureResponse.reports);
batch!(ErasureReport = ApproveErasureResponse.reports);
batch!(ErasureReport = ReadErasureResponse.reports);
batch!(ErasureReport = VerifyErasureResponse.reports);
batch!(ReceiptPart = GetErasureReceiptResponse.parts);
page!(Erasure = ListErasuresResponse.erasures);
