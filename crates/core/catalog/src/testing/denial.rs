//! A caller who may do everything but one action on one path.

use std::sync::Arc;

use braid_policy::{Action, Document, Rights};
use braid_types::{BranchName, Code, Error, RepositoryName, Result};
use serde_json::json;

use crate::model::restriction::{ChangeGuard, PathLimits};
use crate::scope::OwnedScope;

#[derive(Debug)]
struct Denial(Rights);

pub fn deny(action: Action, path: &str) -> OwnedScope {
    let resource = format!("arn:lakefs:fs:::repository/lake/object/{path}");
    let policy = json!({"statement": [
        {"effect": "allow", "action": ["*"], "resource": "*"},
        {"effect": "deny", "action": [action.name()], "resource": resource},
    ]});
    let rules = Document::parse(&policy.to_string()).unwrap().rules("denial", "tester");
    OwnedScope { guard: Some(Arc::new(Denial(Rights::new([Arc::new(rules)])))), ..OwnedScope::system() }
}

impl ChangeGuard for Denial {
    fn user_id(&self) -> Option<u64> {
        None
    }

    fn rights(&self) -> &Rights {
        &self.0
    }

    fn is_scoped(&self) -> bool {
        false
    }

    fn limits(&self, repository: &RepositoryName, branch: &BranchName) -> PathLimits {
        let paths = |action| self.0.paths(action, repository.as_str(), branch.as_str(), "");
        let [visible, writable, removable] =
            [Action::ListObjects, Action::WriteObject, Action::DeleteObject].map(paths);
        PathLimits { visible, writable, removable }
    }

    fn refusal(&self, _: &RepositoryName, _: &BranchName, path: Option<&str>, _: bool) -> Error {
        Error::new(Code::PermissionDenied, path.unwrap_or_default(), "the path may not change")
    }

    fn check_unprotect(&self, _: &RepositoryName, _: &BranchName) -> Result<()> {
        Ok(())
    }

    fn check_source(&self, _: &RepositoryName, _: &str, _: &str) -> Result<()> {
        Ok(())
    }

    fn ref_prefixes(&self) -> Vec<String> {
        Vec::new()
    }
}
