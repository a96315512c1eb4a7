//! The rules that decide what a GC run takes for garbage.

use braid_metadata::{GcRequests, Service};
use braid_types::{Code, Result};
use braid_wire::{BranchExpiry, GetBranchExpiry, GetRetention, Retention};

use crate::format::counted;
use crate::visit::{Visit, unless};

#[derive(Debug)]
pub(super) struct Rules {
    /// `None` if all commits are kept.
    retention: Option<Retention>,
    expiry: BranchExpiry,
}

impl Rules {
    pub(super) async fn read(visit: &Visit) -> Result<Self> {
        let repository = visit.repository().clone();
        let expiry = visit.call(Service::get_branch_expiry, GetBranchExpiry::new(repository.clone())).await?;
        let retention = visit.call(Service::get_retention, GetRetention { repository }).await;
        Ok(Self { retention: unless(Code::SettingNotFound, retention)?, expiry })
    }

    /// Returns a sentence for each rule.
    pub(super) fn describe(&self) -> Vec<String> {
        let days = |count: u32| counted(count.into(), "day");
        let mut sentences = vec![match &self.retention {
            Some(retention) => format!("Commits are kept for {}.", days(retention.default_days)),
            None => "All commits are kept.".to_owned(),
        }];
        for rule in self.retention.iter().flat_map(|retention| &retention.branches) {
            sentences.push(format!("Those of {} are kept for {}.", rule.branch, days(rule.days)));
        }
        for rule in &self.expiry.rules {
            let (pattern, idle) = (&rule.pattern, days(rule.days));
            sentences.push(format!("Branches named {pattern} are deleted after {idle} without activity."));
        }
        sentences
    }
}
