//! The results of verifying the audit log.

use std::fmt;

use braid_client::{AuditFinding, AuditSummary};
use braid_types::Time;
use serde::Serialize;

use crate::exit::Exit;
use crate::text::{Plain, WholeSeconds};

/// A fault, or a note on what the chain does not prove.
#[derive(Serialize)]
pub(crate) struct AuditFindingView {
    finding: Finding,
}

#[derive(Serialize)]
struct Finding {
    kind: String,
    is_fault: bool,
    subject: String,
    what: String,
}

impl From<AuditFinding> for AuditFindingView {
    fn from(AuditFinding { kind, is_fault, subject, what, .. }: AuditFinding) -> Self {
        Self { finding: Finding { kind, is_fault, subject, what } }
    }
}

impl fmt::Display for AuditFindingView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Finding { kind, is_fault, subject, what } = &self.finding;
        let level = if *is_fault { "fault" } else { "note" };
        write!(f, "{level}: {}: {}: {}", Plain(kind), Plain(subject), Plain(what))
    }
}

/// The totals of a verification.
#[derive(Default, Serialize)]
pub(crate) struct AuditVerdict {
    summary: Totals,
}

#[derive(Default, Serialize)]
struct Totals {
    files: u64,
    faults: u64,
    unsigned: u64,
    unverified: u64,
    public_key: Option<String>,
    checkpoint: Option<String>,
    signed_since: Option<String>,
    expired_before: Option<String>,
    unsealed_since: Option<String>,
}

impl AuditVerdict {
    pub(crate) fn count(&mut self, finding: &AuditFinding) {
        self.summary.faults += u64::from(finding.is_fault);
        self.summary.unsigned += u64::from(finding.kind == "unsigned");
        self.summary.unverified += u64::from(finding.kind == "unverified");
    }

    pub(crate) fn follow(&mut self, summary: AuditSummary) {
        let text = |time: Option<Time>| time.map(|time| time.to_string());
        self.summary = Totals {
            files: summary.checked_files,
            public_key: summary.public_key,
            checkpoint: summary.checkpoint,
            signed_since: text(summary.signed_since),
            expired_before: text(summary.expired_before),
            unsealed_since: text(summary.unsealed_since),
            ..self.summary
        };
    }

    pub(crate) fn exit(&self) -> Exit {
        match self.summary {
            Totals { faults: 1.., .. } => Exit::Faulty,
            Totals { unverified: 1.., .. } => Exit::Partial,
            _ => Exit::Done,
        }
    }
}

impl fmt::Display for AuditVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Totals { files, faults, unsigned, unverified, .. } = self.summary;
        let verdict = match self.exit() {
            Exit::Faulty => "The audit log was tampered with or is damaged.",
            Exit::Partial => "No fault was found, but a part of the audit log could not be verified.",
            _ if self.summary.public_key.is_none() => {
                "The audit log has no files yet. Signing begins with the first."
            }
            _ => "The sealed audit log is intact.",
        };
        write!(
            f,
            "{verdict}\nFiles: {files}, unsigned: {unsigned}, unverified: {unverified}, faults: {faults}"
        )?;
        let show = |time: &Option<String>| time.as_ref().map(|time| WholeSeconds(time).to_string());
        let lines = [
            ("Signed since", &show(&self.summary.signed_since)),
            ("Expired before", &show(&self.summary.expired_before)),
            ("Not sealed yet, and so unprotected, are records since", &show(&self.summary.unsealed_since)),
            ("Public key", &self.summary.public_key),
            ("Checkpoint", &self.summary.checkpoint),
        ];
        for (name, value) in lines {
            if let Some(value) = value {
                write!(f, "\n{name}: {}", Plain(value))?;
            }
        }
        Ok(())
    }
}
