//! Statements and grants in the form in which they are evaluated.

use std::net::IpAddr;

use crate::action::{Action, Actions};
use crate::condition::Condition;
use crate::glob::{Coverage, Glob};
use crate::resource::Query;

/// The rules of one policy or grant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rules {
    /// Names their source in explanations, such as `policy 'x'`.
    pub(crate) label: String,
    pub(crate) rules: Vec<Rule>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Rule {
    pub(crate) is_deny: bool,
    pub(crate) actions: Actions,
    /// If set, the rule holds only in repositories with such names, and `resources` match what follows the
    /// repository's ARN. A `*` in the name then cannot reach into paths.
    pub(crate) repositories: Option<Glob>,
    pub(crate) resources: Vec<Glob>,
    pub(crate) conditions: Vec<Condition>,
}

impl Rules {
    /// Returns only the rules that deny. Explanations give the `reason` why they apply.
    #[must_use]
    pub fn denies(&self, reason: &str) -> Self {
        let rules = self.rules.iter().filter(|rule| rule.is_deny).cloned().collect();
        Self { label: format!("{} ({reason})", self.label), rules }
    }
}

impl Rule {
    /// Returns a rule that allows actions on the ARNs that match.
    pub(crate) fn allow(actions: Actions, resources: Vec<Glob>) -> Self {
        Self { is_deny: false, actions, repositories: None, resources, conditions: Vec::new() }
    }

    /// Returns whether it holds for every resource and request.
    pub(crate) fn is_universal(&self) -> bool {
        self.repositories.is_none()
            && self.conditions.is_empty()
            && self.resources.iter().any(Glob::matches_everything)
    }

    /// Returns to how much of a query the rule applies.
    pub(crate) fn coverage(&self, query: &Query<'_>, address: Option<IpAddr>) -> Coverage {
        if !self.actions.contains(query.action) {
            return Coverage::None;
        }
        match self.resource_coverage(query) {
            Coverage::None => Coverage::None,
            coverage => coverage.min(self.condition_coverage(query, address)),
        }
    }

    /// Returns the patterns of the paths to which the rule applies. `query` is for all paths of a ref.
    pub(crate) fn paths(&self, query: &Query<'_>, address: Option<IpAddr>) -> Vec<Glob> {
        let needed = if self.is_deny { Coverage::Some } else { Coverage::All };
        if self.coverage(query, address) == Coverage::None || self.condition_coverage(query, address) < needed
        {
            return Vec::new();
        }
        match self.resource_coverage(query) {
            Coverage::All => vec![Glob::under("")],
            _ => self.resources.iter().flat_map(|glob| glob.after(&query.arn[self.start(query)..])).collect(),
        }
    }

    /// Returns the position in the query's ARN from which the resources are matched.
    fn start(&self, query: &Query<'_>) -> usize {
        if self.repositories.is_some() { query.repository_end() } else { 0 }
    }

    fn resource_coverage(&self, query: &Query<'_>) -> Coverage {
        match (&self.repositories, query.repository) {
            (Some(_), None) if query.action == Action::ListRepositories => return Coverage::Some,
            (Some(_), None) => return Coverage::None,
            (Some(names), Some(name)) if !names.matches(name) => return Coverage::None,
            _ => {}
        }
        let (start, end) = (self.start(query), query.repository_end());
        let coverage = |glob: &Glob| {
            // lakeFS asks for this action on the repository, where it means every path.
            if query.action == Action::ListObjects && glob.matches(&query.arn[start..end]) {
                return Coverage::All;
            }
            let arn = &query.arn[start..];
            if query.is_prefix { glob.coverage(arn) } else { Coverage::of(glob.matches(arn)) }
        };
        self.resources.iter().map(coverage).max().unwrap_or(Coverage::None)
    }

    fn condition_coverage(&self, query: &Query<'_>, address: Option<IpAddr>) -> Coverage {
        let each = self.conditions.iter().map(|condition| condition.holds(query, address, self.is_deny));
        each.min().unwrap_or(Coverage::All)
    }
}
