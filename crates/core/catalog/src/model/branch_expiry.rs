//! The rules by which idle branches expire.

use std::collections::HashSet;

use braid_types::{BranchName, Code, Error, Result, Time, limits};

use super::protection::{check_pattern, fits};

const DAY_SECONDS: i64 = 24 * 3600;

/// Branches that match a pattern expire once their heads have not moved for some days.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BranchExpiryRule {
    /// A pattern of names, as for [protection](crate::Protection::new).
    pub pattern: String,
    /// The number of days; at least 1.
    pub days: u32,
}

/// All such rules of a repository. If several match a branch, the longest applies.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct BranchExpiry {
    /// The rules, in the order in which they were given.
    pub rules: Vec<BranchExpiryRule>,
}

impl BranchExpiry {
    /// Returns whether a rule lets a branch expire that has been idle since this time.
    pub fn is_due(&self, branch: &BranchName, idle_since: Time, now: Time) -> bool {
        let matching =
            self.rules.iter().filter(|rule| fits(rule.pattern.as_bytes(), branch.as_str().as_bytes()));
        let days = matching.map(|rule| rule.days).max();
        days.is_some_and(|days| now.seconds - idle_since.seconds >= i64::from(days) * DAY_SECONDS)
    }

    /// Rejects too many rules, and names a rule that is invalid or repeated.
    pub fn check(&self) -> Result<()> {
        let most = limits::PROTECTION_PATTERNS;
        if self.rules.len() > most {
            let message =
                format!("too many rules for idle branches ({}): the limit is {most}", self.rules.len());
            return Err(Error::new(Code::LimitExceeded, "rules", message));
        }
        let mut patterns = HashSet::new();
        for BranchExpiryRule { pattern, days } in &self.rules {
            check_pattern(pattern)?;
            let message = if *days == 0 {
                format!(
                    "the rule for '{pattern}' would delete branches that are in use: give it at least 1 day"
                )
            } else if !patterns.insert(pattern) {
                format!("there are two rules for the idle branches '{pattern}': remove one")
            } else {
                continue;
            };
            return Err(Error::new(Code::InvalidArgument, pattern, message));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn expiry(rules: &[(&str, u32)]) -> BranchExpiry {
        let rule = |&(pattern, days): &(&str, u32)| BranchExpiryRule { pattern: pattern.to_owned(), days };
        BranchExpiry { rules: rules.iter().map(rule).collect() }
    }

    #[test]
    fn the_longest_matching_rule_applies() {
        let rules = expiry(&[("job-*", 2), ("job-big-*", 9)]);
        let is_due = |name, seconds| {
            rules.is_due(&BranchName::new(name).unwrap(), Time::from_seconds(0), Time::from_seconds(seconds))
        };
        assert!(is_due("job-1", 2 * DAY_SECONDS) && !is_due("job-1", 2 * DAY_SECONDS - 1));
        assert!(is_due("job-big-1", 9 * DAY_SECONDS) && !is_due("job-big-1", 8 * DAY_SECONDS));
        assert!(!is_due("other", 99 * DAY_SECONDS));
    }

    #[test]
    fn a_wrong_rule_is_named() {
        for wrong in [("a/b", 1), ("b", 0), ("a", 2)] {
            let error = expiry(&[("a", 1), wrong]).check().unwrap_err();
            assert_eq!((error.code(), error.subject()), (Code::InvalidArgument, wrong.0));
        }
        let many = expiry(&[("a", 1); limits::PROTECTION_PATTERNS + 1]);
        assert_eq!(many.check().unwrap_err().code(), Code::LimitExceeded);
    }
}
