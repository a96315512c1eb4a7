//! The result of verifying a receipt.

use std::fmt;

use braid_client::{ErasureFinding, ErasureId, ErasureReport};
use serde::Serialize;

use super::plan::{RemnantLine, write_remnants};
use super::remaining;
use crate::exit::Exit;
use crate::text::{Count, Plain};

/// What a verification has found.
#[derive(Default, Serialize)]
pub(crate) struct ErasureVerdict {
    id: String,
    faults: u64,
    /// `None` if a fault leaves it in doubt.
    content_remains: Option<bool>,
    /// `None` after a fault, and for a receipt of release 0.5 that lists no content.
    verdict: Option<String>,
    findings: Vec<Finding>,
    remnants: Vec<RemnantLine>,
}

#[derive(Serialize)]
struct Finding {
    is_fault: bool,
    subject: String,
    what: String,
}

impl ErasureVerdict {
    pub(crate) fn new(id: ErasureId) -> Self {
        Self { id: id.to_hex(), ..Self::default() }
    }

    /// Returns the verdict on a file that is not worth checking against the bucket.
    pub(crate) fn faulty(id: ErasureId, file: &str, what: &str) -> Self {
        let finding = Finding { is_fault: true, subject: file.to_owned(), what: what.to_owned() };
        Self { faults: 1, findings: vec![finding], ..Self::new(id) }
    }

    pub(crate) fn add(&mut self, report: ErasureReport) {
        if let Some(ErasureFinding { is_fault, subject, what, .. }) = report.finding {
            self.faults += u64::from(is_fault);
            self.findings.push(Finding { is_fault, subject, what });
        }
        self.remnants.extend(report.remnant.map(RemnantLine::from));
        if let Some(summary) = report.summary {
            self.content_remains =
                Some(summary.content_remains).filter(|remains| *remains || self.faults == 0);
            self.verdict = Some(summary.verdict).filter(|verdict| !verdict.is_empty() && self.faults == 0);
        }
    }

    pub(crate) fn exit(&self) -> Exit {
        match (self.faults, self.content_remains) {
            (0, Some(false)) => Exit::Done,
            (0, _) => Exit::Partial,
            _ => Exit::Faulty,
        }
    }
}

impl fmt::Display for ErasureVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for Finding { is_fault, subject, what } in &self.findings {
            writeln!(f, "{}: {}: {}", if *is_fault { "fault" } else { "note" }, Plain(subject), Plain(what))?;
        }
        write_remnants(f, self.remnants.iter().filter(|remnant| remnant.has_content), None)?;
        self.verdict.iter().try_for_each(|verdict| writeln!(f, "verdict: {}", Plain(verdict)))?;
        match self.exit() {
            Exit::Done if self.verdict.is_none() => {
                write!(f, "receipt {} is valid, and lists no content that remains", self.id)
            }
            Exit::Done => write!(f, "receipt {} is valid, and no content remains", self.id),
            Exit::Partial => {
                write!(f, "receipt {} is valid, but {}", self.id, remaining(self.verdict.as_deref()))
            }
            _ => write!(f, "receipt {} has {}", self.id, Count(self.faults, "fault")),
        }
    }
}
