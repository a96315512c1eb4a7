//! Changing a set of rules that the server replaces as a whole, such as the patterns of protected branches.
//!
//! A *replacement* names the rules that it removes, and needs a confirmation for that. An *edit* adds and removes single rules. Without
//! `--yes`, both are written only over the rules that were read, so they lose no concurrent change.

mod change;

use std::fmt;

use braid_client::Client;
use braid_types::{Code, Error, Reason};
use clap::Args;
use serde::Serialize;

use self::change::lost;
pub(crate) use self::change::{Change, Rule};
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
