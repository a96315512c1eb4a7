//! The description of a request: how it is run, and what it adds to the audit log.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use braid_audit::Record;
use braid_types::{RepositoryName, RequestId};
use braid_wire::Call as Effect;
use braid_wire::rpc::{Kind, Properties, TimeLimit};
use parking_lot::Mutex;
use tracing::Span;

use crate::call::audit::{PendingAuditRecord, narrow_to_path};
use crate::service::caller::Caller;

/// How a request is run.
pub struct Call {
    /// The request's name in spans and in the audit log.
    pub name: &'static str,
    pub(super) span: Span,
    /// That of one attempt of a caller in this process. A gRPC client sends its own deadline.
    pub(super) time_limit: TimeLimit,
    pub(super) effect: Effect,
    pub(super) is_idempotent: bool,
    pub(super) is_scan: bool,
    pub(super) is_cpu_bound: bool,
    pub(super) is_revocable: bool,
    pub(super) is_following: bool,
    /// Whether its success says that a write has happened, which it may only have read.
    pub(super) must_confirm: bool,
    /// For a sign-in: what stands for the user in its rate.
    pub(super) applicant: Option<u64>,
    /// For the audit log.
    pub(super) request_id: Option<RequestId>,
    pub(super) audit: AuditDetails,
    /// Takes the audit entry of a stream that was opened.
    pub(super) stream_entry: Option<Arc<Mutex<Option<PendingAuditRecord>>>>,
}

impl Call {
    /// Describes a short read that may be repeated.
    pub fn new(name: &'static str, span: Span) -> Self {
        Self {
            name,
            span,
            time_limit: TimeLimit::Short,
            effect: Effect::Read,
            is_idempotent: true,
            is_scan: false,
            is_cpu_bound: false,
            is_revocable: false,
            is_following: false,
            must_confirm: false,
            applicant: None,
            request_id: None,
            audit: AuditDetails::default(),
            stream_entry: None,
        }
    }

    /// Applies what the table of requests says.
    pub fn with_properties(self, Properties { kind, time_limit }: Properties) -> Self {
        let (effect, is_idempotent) = (kind.effect(), kind != Kind::WriteOnce);
        Self { time_limit, effect, is_idempotent, must_confirm: effect == Effect::Write, ..self }
    }

    /// Marks a read whose answer acknowledges a write, as the state of a job does.
    pub fn acknowledging(self) -> Self {
        Self { must_confirm: true, ..self }
    }

    /// Adds to the audit log what the request's permissions do not say.
    pub fn about(self, detail: String) -> Self {
        Self { audit: AuditDetails { detail, ..self.audit }, ..self }
    }

    /// Puts the request into the audit log of a repository.
    pub fn concerning(self, concerned: Option<RepositoryName>) -> Self {
        Self { audit: AuditDetails { concerned, ..self.audit }, ..self }
    }

    /// Names a path in the audit log, for a request whose permissions are on the whole repository.
    pub fn at_path(self, path: String) -> Self {
        Self { audit: AuditDetails { path, ..self.audit }, ..self }
    }

    /// Marks a read of many entries.
    pub fn scan(self) -> Self {
        Self { is_scan: true, ..self }
    }

    /// Marks a request that computes for long stretches, and so leaves the async threads.
    pub fn cpu_bound(self) -> Self {
        Self { is_cpu_bound: true, ..self }
    }

    /// Marks a request that may wait for minutes before it has its effect. It ends if its caller loses access meanwhile.
    pub fn revocable(self) -> Self {
        Self { is_revocable: true, ..self }
    }

    /// Marks a stream that waits for events or for a job. Only its opening can be slow.
    pub fn following(self) -> Self {
        Self { is_following: true, ..self }
    }

    /// Marks a sign-in. It has no user yet, so its rate is that of its address and of the credentials that it presents.
    pub fn signing_in(self, caller: &Caller, presented: &str) -> Self {
        let mut hasher = DefaultHasher::new();
        (caller.principal.rights.address(), presented).hash(&mut hasher);
        // Users must be able to sign in while the store takes no writes.
        Self { applicant: Some(hasher.finish()), must_confirm: false, ..self }
    }

    /// Forbids retries.
    pub fn unrepeated(self) -> Self {
        Self { is_idempotent: false, ..self }
    }

    /// Marks a write that has no request id, and so is never retried.
    pub fn once(self) -> Self {
        Self { effect: Effect::Write, must_confirm: self.applicant.is_none(), ..self.unrepeated() }
    }

    /// Marks a request that changes nothing, and is judged only by rows whose durability an earlier request has confirmed.
    pub fn already_confirmed(self) -> Self {
        Self { must_confirm: false, ..self }
    }

    /// Allows a request without an RPC the time for work that grows with the branch.
    pub fn long(self) -> Self {
        Self { time_limit: TimeLimit::Long, ..self }
    }
}

/// What the audit log says of a request beyond its permissions.
#[derive(Default)]
pub(super) struct AuditDetails {
    detail: String,
    /// The repository in whose log it belongs, although its permissions name none.
    concerned: Option<RepositoryName>,
    /// The path that it is about, although its permissions name none; otherwise empty.
    path: String,
}

impl AuditDetails {
    pub(super) fn add_to(&self, record: &mut Record) {
        record.detail.clone_from(&self.detail);
        if let Some(repository) = &self.concerned {
            record.targets.iter_mut().for_each(|target| target.repository = repository.to_string());
        }
        if !self.path.is_empty() {
            record.targets.iter_mut().for_each(|target| *target = narrow_to_path(target, &self.path));
        }
    }
}
