//! The audit log.

use braid_types::Time;

use crate::field::record;
use crate::page::batch;

record! {
    /// One action of a request. Fields that do not apply are empty.
    #[derive(Default)]
    AuditRecord = AuditRecord {
        /// When the request ended.
        time: Time as required,
        /// The user; empty if the caller was not authenticated.
        user: String,
        /// The access key that was used, or from which a token was made.
        access_key_id: String,
        /// The caller's IP address.
        address: String,
        /// The request, such as `commit.merge`.
        operation: String,
        /// The action, such as `fs:WriteObject`.
        action: String,
        /// The repository.
        repository: String,
        /// The ref.
        reference: String,
        /// The path.
        path: String,
        /// Whether all paths that begin with it are meant.
        is_prefix: bool,
        /// A resource outside of repositories, such as `user 'ada'`.
        resource: String,
        /// `ok`, the code of an error, or `started` if the end is not recorded.
        result: String,
        /// The request id.
        request_id: String,
        /// What the other fields do not say, or the reason of a refusal.
        detail: String,
        /// The id of the session or token that was used.
        token_id: String,
    }
}

record! {
    /// Reads the audit log. An empty field selects all.
    #[derive(Default)]
    ReadAudit = ReadAuditRequest {
        /// The user.
        user: String,
        /// An action, such as `fs:WriteObject` or `WriteObject`, with those that are part of it. Or an operation, such as `commit.merge`.
        action: String,
        /// The repository. With it, the permission on that repository is enough.
        repository: String,
        /// A prefix of paths. A change of a directory around it counts, too.
        path: String,
        /// The earliest time.
        since: Option<Time> as optional,
        /// The time before which requests ended.
        until: Option<Time> as optional,
        /// Only requests that lacked credentials or permissions, or that protection, a read-only repository or a check refused.
        only_refused: bool,
        /// Maximum number of records; without it, all.
        limit: Option<u32>,
        /// The ref.
        reference: String,
        /// The result, such as `ok` or `permission_denied`.
        result: String,
        /// Text in the place, the resource, the detail, the address or an id, in upper or lower case.
        text: String,
        /// Leave out the requests that only read, unless they were refused.
        without_reads: bool,
    }
}

batch!(AuditRecord = ReadAuditResponse.records);

record! {
    /// Verifies the audit log.
    #[derive(Default)]
    VerifyAudit = VerifyAuditRequest {
        /// The key that must have signed the log, from an earlier [`AuditSummary`].
        public_key: Option<String>,
        /// An earlier end of the log, from which it must go on.
        checkpoint: Option<String>,
    }
}

record! {
    /// A fault in the audit log, or a note on what its chain does not prove.
    #[derive(Default)]
    AuditFinding = AuditFinding {
        /// A fault is `changed`, `missing`, `inserted` or `broken`, and a note `unsigned`, `late`, `foreign` or `unverified`.
        kind: String,
        /// Whether it shows tampering or damage.
        is_fault: bool,
        /// The URI or the name of a file, or a part of the chain.
        subject: String,
        /// What is the matter with it.
        what: String,
    }
}

record! {
    /// The state of the audit log, and the progress of its verification.
    #[derive(Default)]
    AuditSummary = AuditSummary {
        /// The Ed25519 key that signs the log, in hexadecimal; `None` without an intact chain.
        public_key: Option<String>,
        /// The end of the chain.
        checkpoint: Option<String>,
        /// When the chain began.
        signed_since: Option<Time> as optional,
        /// The time before which retention has removed records.
        expired_before: Option<Time> as optional,
        /// The time from which there are records that are not sealed yet.
        unsealed_since: Option<Time> as optional,
        /// Number of files to read.
        files: u64,
        /// Number of those that were read so far.
        checked_files: u64,
    }
}

record! {
    /// An item of a verification. It has one of its fields, and the last one has the summary.
    #[derive(Default)]
    AuditReport = AuditReport {
        /// What was found.
        finding: Option<AuditFinding> as optional,
        /// The progress so far.
        summary: Option<AuditSummary> as optional,
    }
}

batch!(AuditReport = VerifyAuditResponse.reports);
