//! What a command does to a set of rules.

use braid_types::{Code, Error};

use crate::failure::Failure;

/// A member of a set.
pub(crate) trait Rule: Clone {
    /// Returns what tells it from the others. A new rule with the same key takes its place.
    fn key(&self) -> &str;

    /// Returns it as a message names it.
    fn shown(&self) -> String {
        self.key().to_owned()
    }
}

/// A pattern.
impl Rule for String {
    fn key(&self) -> &str {
        self
    }
}

/// A change of a set.
pub(crate) enum Change<R> {
    /// These are all its rules.
    Replace(Vec<R>),
    /// Some rules are added or changed, and those with some keys are removed.
    Edit { added: Vec<R>, removed: Vec<String> },
}

impl<R: Rule> Change<R> {
    pub(super) fn is_replacement(&self) -> bool {
        matches!(self, Self::Replace(_))
    }

    /// Returns the rules after the change. `title` names the set in errors.
    pub(super) fn applied_to(&self, present: Vec<R>, title: &str) -> Result<Vec<R>, Failure> {
        let (added, removed) = match self {
            Self::Replace(rules) => return Ok(rules.clone()),
            Self::Edit { added, removed } => (added, removed),
        };
        if added.is_empty() && removed.is_empty() {
            return Err(Failure::Usage("--add needs a rule to add".into()));
        }
        if let Some(key) = removed.iter().find(|key| has(added, key)) {
            return Err(Failure::Usage(format!("'{key}' cannot be both added and removed")));
        }
        if let Some(key) = removed.iter().find(|key| !has(&present, key)) {
            let all: Vec<_> = present.iter().map(R::shown).collect();
            let all = if all.is_empty() { "none".to_owned() } else { all.join(", ") };
            let message = format!("'{key}' is not among {title}, which are: {all}");
            return Err(Error::new(Code::SettingNotFound, key, message).into());
        }
        let mut waiting = added.clone();
        let mut rules = Vec::new();
        for rule in present {
            if has(added, rule.key()) {
                rules.extend(waiting.extract_if(.., |new| new.key() == rule.key()));
            } else if !removed.iter().any(|key| key == rule.key()) {
                rules.push(rule);
            }
        }
        rules.append(&mut waiting);
        Ok(rules)
    }
}

fn has<R: Rule>(rules: &[R], key: &str) -> bool {
    rules.iter().any(|rule| rule.key() == key)
}

/// Returns the rules of `before` that have no successor in `after`, as messages name them.
pub(super) fn lost<R: Rule>(before: &[R], after: &[R]) -> Vec<String> {
    before.iter().filter(|rule| !has(after, rule.key())).map(R::shown).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Rule for &'static str {
        fn key(&self) -> &str {
            &self[..1]
        }

        fn shown(&self) -> String {
            (*self).to_owned()
        }
    }

    fn edited(added: &[&'static str], removed: &[&str]) -> Result<Vec<&'static str>, String> {
        let change = Change::Edit {
            added: added.to_vec(),
            removed: removed.iter().map(ToString::to_string).collect(),
        };
        change.applied_to(vec!["a=1", "b=2", "c=3"], "the rules").map_err(|failure| failure.to_string())
    }

    #[test]
    fn an_edit_keeps_the_other_rules_in_their_order() {
        assert_eq!(edited(&["d=4", "a=5"], &["b"]), Ok(vec!["a=5", "c=3", "d=4"]));
        // The server refuses two rules with one key, so neither may win here.
        assert_eq!(edited(&["a=5", "a=6"], &[]), Ok(vec!["a=5", "a=6", "b=2", "c=3"]));
    }

    #[test]
    fn an_edit_that_cannot_be_meant_is_refused() {
        assert_eq!(edited(&[], &["x"]).unwrap_err(), "'x' is not among the rules, which are: a=1, b=2, c=3");
        assert!(edited(&["a=5"], &["a"]).unwrap_err().contains("both added and removed"));
        assert!(edited(&[], &[]).unwrap_err().contains("needs a rule"));
    }

    #[test]
    fn a_rule_with_a_new_value_is_not_lost() {
        assert_eq!(lost(&["a=1", "b=2"], &["a=5", "c=3"]), ["b=2"]);
    }
}
