//! Causes that share an error code.

use std::fmt;

macro_rules! reasons {
    ($($(#[$doc:meta])* $reason:ident = $name:literal;)*) => {
        /// The cause of a failure, where its [`Code`](crate::Code) has several. The codes are fixed, and reasons are added.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        #[non_exhaustive]
        pub enum Reason { $($(#[$doc])* $reason,)* }

        impl Reason {
            /// Every reason.
            pub const ALL: &'static [Self] = &[$(Self::$reason,)*];

            /// Returns the reason's name on the wire.
            pub fn name(self) -> &'static str {
                match self { $(Self::$reason => $name,)* }
            }
        }
    };
}

reasons! {
    /// The caller lacks the permission that is the error's subject.
    MissingPermission = "missing_permission";
    /// There is no such group.
    GroupNotFound = "group_not_found";
    /// A group of that name exists.
    GroupExists = "group_exists";
    /// There is no such policy.
    PolicyNotFound = "policy_not_found";
    /// A policy of that name exists.
    PolicyExists = "policy_exists";
    /// The change would leave the installation without an administrator.
    LastAdministrator = "last_administrator";
    /// The access key or the token has expired.
    CredentialsExpired = "credentials_expired";
    /// A call was refused, and its client has newer credentials by now. No server reports this.
    CredentialsRenewed = "credentials_renewed";
    /// The client certificate is expired, revoked or not trusted.
    CertificateRefused = "certificate_refused";
    /// The token of an OIDC issuer is not accepted.
    TokenRefused = "token_refused";
    /// The user is suspended.
    UserSuspended = "user_suspended";
    /// Too many attempts to sign in have failed.
    TooManyAttempts = "too_many_attempts";
    /// The caller's rights changed while a response was streamed.
    RightsChanged = "rights_changed";
    /// A client cannot connect to the host of a URL for data. No server reports this.
    StoreUnreachable = "store_unreachable";
    /// The server may not send to the webhook's host.
    HostNotAllowed = "host_not_allowed";
    /// The setting was changed after the revision that the request names.
    RevisionChanged = "revision_changed";
    /// A ref or the uncommitted changes are not in the state that the request expects.
    UnexpectedState = "unexpected_state";
    /// A required check or a hook has refused the change. The subject is the id of their run.
    CheckFailed = "check_failed";
    /// A webhook of that name exists.
    WebhookExists = "webhook_exists";
    /// A garbage collection is running.
    CollectionRunning = "collection_running";
    /// The server has more work than it can do.
    Overloaded = "overloaded";
    /// The user or the repository is above its rate of requests.
    RateLimited = "rate_limited";
    /// Too many requests are waiting for the branch.
    QueueFull = "queue_full";
    /// The branch has too many uncommitted layers.
    TooManyLayers = "too_many_layers";
    /// A name on the way to the path is a file.
    ParentNotDirectory = "parent_not_directory";
    /// The directory is not empty.
    DirectoryNotEmpty = "directory_not_empty";
    /// A file cannot replace a directory, nor a directory a file.
    KindMismatch = "kind_mismatch";
    /// The object exists, but its data is missing from the object store.
    DataLost = "data_lost";
    /// Another installation has taken over from this one, which accepts no more writes.
    Replaced = "replaced";
    /// The installation was restored from a backup, and accepts no writes until it has taken over.
    Standby = "standby";
    /// The position in the change feed is later than the backup from which the installation was restored.
    Restored = "restored";
    /// The commit's tree is still being written. Repeating the request waits for the same work.
    CommitRunning = "commit_running";
    /// The commit was cancelled, and its changes are still uncommitted.
    CommitCancelled = "commit_cancelled";
    /// The object exists, but its data was erased. The message says when, and names the receipt.
    Erased = "erased";
    /// A legal hold forbids the erasure of the path that is the error's subject.
    LegalHold = "legal_hold";
    /// The erasure would now affect other objects than its plan shows.
    PlanChanged = "plan_changed";
}

impl Reason {
    /// Returns the reason with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|reason| reason.name() == name)
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
