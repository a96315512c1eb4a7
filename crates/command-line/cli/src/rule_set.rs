//! Changing a set of rules that the server replaces as a whole, such as the patterns of protected branches.
//!
//! A *replacement* names the rules that it removes, and needs a confirmation for that. An *edit* adds and removes single rules. Without
//! `--yes`, both are written only over the rules that were read, so they lose no concurrent change.

use std::fmt;

use braid_client::Client;
use braid_types::{Code, Error, Reason};
use clap::Args;
use serde::Serialize;

use crate::confirm::confirm;
use crate::console::Console;
use crate::failure::Failure;
use crate::session::Session;

/// Maximum number of writes. Of several concurrent edits, each round lets at least one succeed.
const ATTEMPTS: usize = 100;

/// A set of rules on the server.
pub(crate) trait RuleSet {
    type Rule: Rule;
    /// The set as the server gives it.
    type Stored: PartialEq;
    /// Whether its command has `--add`.
    const CAN_ADD: bool = true;

    /// Returns its name in a sentence, such as `the protected branches of 'lake'`.
    fn title(&self) -> String;

    fn rules(stored: &Self::Stored) -> Vec<Self::Rule>;

    async fn read(&self, client: &Client) -> Result<Self::Stored, Error>;

    /// Replaces the set. If `seen` is given and is no longer the set, it fails with [`Reason::RevisionChanged`].
    async fn write(
        &self,
        client: &Client,
        rules: Vec<Self::Rule>,
        seen: Option<&Self::Stored>,
    ) -> Result<Self::Stored, Error>;
}

/// The options of every command that can replace or edit a set.
#[derive(Debug, Clone, Copy, Args)]
pub(crate) struct Manner {
    /// Add or change the given rules, and keep the others
    #[arg(long)]
    pub(crate) add: bool,
    /// Remove other rules without asking; without a terminal, they are removed only with this
    #[arg(long, short)]
    pub(crate) yes: bool,
}

impl Manner {
    /// Returns the change that sets `rules` and removes the rules with the keys `removed`. A removal keeps the others too.
    pub(crate) fn change<R>(self, rules: Vec<R>, removed: Vec<String>) -> Change<R> {
        match self.add || !removed.is_empty() {
            true => Change::Edit { added: rules, removed },
            false => Change::Replace(rules),
        }
    }
}

/// A change that is ready to be written. A command with two sets asks all its questions before it changes anything.
pub(crate) struct Plan<S: RuleSet> {
    set: S,
    change: Change<S::Rule>,
    /// The set before the change; `None` if the user may not read it.
    seen: Option<S::Stored>,
    /// The rules whose removal the user has confirmed; `None` for an edit, and with `--yes`.
    confirmed: Option<Vec<String>>,
}

/// A set after its change.
pub(crate) struct Changed<T> {
    pub(crate) stored: T,
    pub(crate) removed: Vec<String>,
}

impl<S: RuleSet> Plan<S> {
    /// Reads the set. Unless `yes` is set, a replacement that removes rules needs a confirmation.
    pub(crate) async fn new(
        set: S,
        change: Change<S::Rule>,
        yes: bool,
        session: &mut Session<'_>,
    ) -> Result<Self, Failure> {
        let is_asking = change.is_replacement() && !yes;
        let seen = match set.read(&session.client).await {
            // The permission to set rules does not include that to read them.
            Err(error) if error.code() == Code::PermissionDenied && change.is_replacement() => None,
            stored => Some(stored?),
        };
        let mut plan = Self { set, change, seen, confirmed: None };
        let going = lost(&plan.present(), &plan.wanted()?);
        let title = plan.set.title();
        if is_asking && plan.seen.is_none() {
            confirm(session, false, format_args!("replace {title}, which you may not read")).await?;
        } else if is_asking {
            let instead = if plan.could_add() { " (--add keeps the other rules)" } else { "" };
            let what = format!("remove {} from {title}{instead}", going.join(", "));
            confirm(session, going.is_empty(), what).await?;
            plan.confirmed = Some(going);
        }
        Ok(plan)
    }

    /// Writes the change, and notes the rules that it has removed.
    pub(crate) async fn apply(mut self, session: &mut Session<'_>) -> Result<Changed<S::Stored>, Failure> {
        let stored = self.write_until_done(&session.client).await?;
        let removed = lost(&self.present(), &S::rules(&stored));
        self.note(&removed, session.console);
        Ok(Changed { stored, removed })
    }

    async fn write_until_done(&mut self, client: &Client) -> Result<S::Stored, Failure> {
        let mut attempts = 1;
        loop {
            let conflict = match self.write(client).await {
                Err(Failure::Service(error))
                    if error.reason() == Some(Reason::RevisionChanged) && self.seen.is_some() =>
                {
                    error
                }
                ended => return ended,
            };
            let now = self.set.read(client).await?;
            let has_changed = self.seen.as_ref() != Some(&now);
            self.seen = Some(now);
            if !has_changed || attempts == ATTEMPTS || !self.is_still_agreed()? {
                return Err(conflict.into());
            }
            attempts += 1;
        }
    }

    async fn write(&self, client: &Client) -> Result<S::Stored, Failure> {
        let is_conditional = !self.change.is_replacement() || self.confirmed.is_some();
        let condition = self.seen.as_ref().filter(|_| is_conditional);
        Ok(self.set.write(client, self.wanted()?, condition).await?)
    }

    /// Returns whether the change removes no more than the user has confirmed.
    fn is_still_agreed(&self) -> Result<bool, Failure> {
        let going = lost(&self.present(), &self.wanted()?);
        Ok(self.confirmed.as_ref().is_none_or(|confirmed| going.iter().all(|rule| confirmed.contains(rule))))
    }

    fn present(&self) -> Vec<S::Rule> {
        self.seen.as_ref().map(S::rules).unwrap_or_default()
    }

    fn wanted(&self) -> Result<Vec<S::Rule>, Failure> {
        self.change.applied_to(self.present(), &self.set.title())
    }

    /// Returns whether the user may have meant `--add`.
    fn could_add(&self) -> bool {
        S::CAN_ADD && matches!(&self.change, Change::Replace(rules) if !rules.is_empty())
    }

    fn note(&self, removed: &[String], console: &mut Console) {
        let title = self.set.title();
        if self.seen.is_none() {
            console.note(format_args!("replaced {title}, which you may not read"));
        }
        for rule in removed {
            console.note(format_args!("removed from {title}: {rule}"));
        }
    }
}

/// The result of a command with the rules that it has removed. In text, notes have named those.
#[derive(Serialize)]
pub(crate) struct WithRemoved<V> {
    #[serde(flatten)]
    pub(crate) view: V,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) removed: Vec<String>,
}

impl<V: fmt::Display> fmt::Display for WithRemoved<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.view.fmt(f)
    }
}

// What a command does to a set of rules.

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
    fn is_replacement(&self) -> bool {
        matches!(self, Self::Replace(_))
    }

    /// Returns the rules after the change. `title` names the set in errors.
    fn applied_to(&self, present: Vec<R>, title: &str) -> Result<Vec<R>, Failure> {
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
fn lost<R: Rule>(before: &[R], after: &[R]) -> Vec<String> {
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
