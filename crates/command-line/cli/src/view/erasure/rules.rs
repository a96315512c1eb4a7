//! Legal holds, and whether erasures need an approval.

use std::fmt;

use braid_client::{ErasureRules, LegalHold};
use serde::Serialize;

use crate::text::Plain;

/// A legal hold, on one line.
#[derive(Serialize)]
pub(crate) struct HoldLine {
    path: String,
    reason: String,
    user: String,
    created_at: Option<String>,
}

impl From<LegalHold> for HoldLine {
    fn from(LegalHold { path, reason, user, created_at, .. }: LegalHold) -> Self {
        Self { path, reason, user, created_at: created_at.map(|time| time.whole_seconds().to_string()) }
    }
}

impl fmt::Display for HoldLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = self.created_at.as_deref().unwrap_or("-");
        write!(f, "{time}  {}  {}  {}", Plain(&self.user), held(&self.path), Plain(&self.reason))
    }
}

/// A hold that was released.
#[derive(Serialize)]
pub(crate) struct ReleasedHoldView {
    pub(crate) released: String,
}

impl fmt::Display for ReleasedHoldView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "released the hold on {}", held(&self.released))
    }
}

fn held(path: &str) -> Plain<'_> {
    Plain(if path.is_empty() { "the whole repository" } else { path })
}

/// Whether erasures need an approval.
#[derive(Serialize)]
pub(crate) struct ErasureApprovalView {
    needs_approval: bool,
    waiver_requested_by: Option<String>,
}

impl From<ErasureRules> for ErasureApprovalView {
    fn from(ErasureRules { needs_approval, waiver_requested_by, .. }: ErasureRules) -> Self {
        Self { needs_approval, waiver_requested_by }
    }
}

impl fmt::Display for ErasureApprovalView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.needs_approval, &self.waiver_requested_by) {
            (false, _) => f.write_str("approval: off"),
            (true, None) => f.write_str("approval: on"),
            (true, Some(user)) => {
                write!(f, "approval: on, until a user other than '{}' turns it off too", Plain(user))
            }
        }
    }
}
