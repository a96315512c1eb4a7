//! Conditions of statements.

use std::net::IpAddr;

use braid_types::CommitId;
use ipnet::IpNet;

use crate::glob::{Coverage, Glob};
use crate::resource::{EVERY_REF, Query};

/// A test of one field. One of its values must match, or none if it is negated.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Condition {
    pub(crate) field: Field,
    pub(crate) is_negated: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Field {
    SourceIp(Vec<IpNet>),
    Ref(Vec<Glob>),
    /// The caller has created the branch. Only roles have this condition.
    OwnBranch,
    /// A field of lakeFS's Iceberg catalog, which no request has.
    Absent,
}

/// Returns whether a name is a commit's id, and the pattern means neither that commit nor all. `a*` is meant for branches, but
/// would match one commit in sixteen.
fn matches_by_chance(pattern: &Glob, name: &str) -> bool {
    CommitId::spelled_by(name).is_some()
        && pattern.head() != name
        && !["0", "f"].iter().all(|digit| pattern.matches(&digit.repeat(name.len())))
}

impl Condition {
    pub(crate) fn on_ref(pattern: Glob) -> Self {
        Self { field: Field::Ref(vec![pattern]), is_negated: false }
    }

    /// Returns for how many of the refs in question the condition holds. As in lakeFS, it fails without its
    /// field, also if it is negated. An unknown address decides nothing, which denies.
    pub(crate) fn holds(&self, query: &Query<'_>, address: Option<IpAddr>, is_deny: bool) -> Coverage {
        let matching =
            match (&self.field, query.reference, address) {
                (Field::OwnBranch, ..) => Coverage::of(query.is_own),
                (Field::Absent, ..) | (Field::Ref(_), None, _) => return Coverage::None,
                (Field::SourceIp(_), _, None) => return Coverage::of(is_deny),
                (Field::SourceIp(networks), _, Some(address)) => {
                    Coverage::of(networks.iter().any(|network| network.contains(&address.to_canonical())))
                }
                (Field::Ref(patterns), Some(EVERY_REF), _) => {
                    if patterns.iter().any(Glob::matches_everything) { Coverage::All } else { Coverage::Some }
                }
                (Field::Ref(patterns), Some(name), _) => {
                    let would_allow = self.is_negated == is_deny;
                    let counts = |pattern: &&Glob| !(would_allow && matches_by_chance(pattern, name));
                    Coverage::of(patterns.iter().filter(counts).any(|pattern| pattern.matches(name)))
                }
            };
        if self.is_negated { matching.inverse() } else { matching }
    }
}
