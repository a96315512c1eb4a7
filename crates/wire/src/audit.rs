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
        /// An action, such as `fs:WriteObject` or `WriteObject`, with those that are part of it.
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
    }
}

batch!(AuditRecord = ReadAuditResponse.records);
