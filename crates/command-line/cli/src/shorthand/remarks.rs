//! What a command on the server means for the working copy that it was typed in, with or without addresses.

use std::collections::BTreeSet;
use std::path::Path;

use braid_client::Client;
use braid_types::RefExpression;
use clap::CommandFactory;

use super::call::Call;
use super::here::Here;
use super::rules::{Meaning, meaning};
use crate::address::{NamedRef, PullAddress, TreeAddress};
use crate::command::Cli;
use crate::commands::working::few;
use crate::console::Console;
use crate::session::Session;
use crate::text::Count;
use crate::working_copy::{Access, WorkingCopy};

/// Remarks to print once the command has succeeded. They are advice, so a failure to find one out is not an error.
pub(crate) struct Remarks {
    here: Here,
    /// The words that were taken for paths, and could have been refs.
    doubtful: Vec<String>,
    effect: Effect,
    /// The local changes that the command leaves out.
    left_out: BTreeSet<String>,
}

/// What a command does with refs of the working copy's repository.
#[derive(Debug, Default)]
enum Effect {
    #[default]
    None,
    /// It lists branches.
    Lists,
    /// It compares two refs at or below a path.
    Compares {
        sides: [String; 2],
        path: String,
    },
    /// It makes `what` of the commit that a ref is at.
    Takes {
        what: &'static str,
        reference: String,
    },
    Merges {
        source: String,
        destination: String,
        is_dry_run: bool,
    },
    /// It gives a branch another commit.
    Moves(String),
}

impl Remarks {
    /// Looks at the working copy before the session's command runs. Returns `None` outside of one.
    pub(crate) async fn gather(session: &mut Session<'_>) -> Option<Self> {
        if session.console.quiet {
            return None;
        }
        let here = Here::of(&Call::default(), Path::new(".")).ok()??;
        let typed = Call::read(&session.words, &Cli::command())?;
        let (effect, doubtful) = match meaning(&typed, &here).ok()? {
            Some((Meaning::LocalDiff, call)) => (None, call.doubtful),
            Some((_, call)) if call.command == "branch list" => (Some(Effect::Lists), Vec::new()),
            Some((_, call)) => (effect(&call, &here, &session.client).await, call.doubtful),
            None => (effect(&typed, &here, &session.client).await, Vec::new()),
        };
        let mut remarks =
            Self { here, doubtful, effect: effect.unwrap_or_default(), left_out: BTreeSet::new() };
        remarks.left_out = Box::pin(remarks.local_changes(session)).await.unwrap_or_default();
        Some(remarks)
    }

    /// Returns whether a ref is the one that the folder follows, with or without its uncommitted changes.
    fn is_own(&self, reference: &str) -> bool {
        reference.trim_end_matches(['@', '$']) == self.here.own()
    }

    async fn local_changes(&self, session: &mut Session<'_>) -> Option<BTreeSet<String>> {
        let within = match &self.effect {
            Effect::Compares { sides, path } if sides.iter().any(|side| self.is_own(side)) => path.as_str(),
            Effect::Takes { reference, .. } if self.is_own(reference) => "",
            Effect::Merges { source, destination, .. } if self.is_own(source) || self.is_own(destination) => {
                ""
            }
            _ => return None,
        };
        let mut copy = WorkingCopy::open(&self.here.folder, Access::Read, session).await.ok()?;
        let changes = copy.scan(session.console).await.ok()?.changes;
        let prefix = &self.here.link.source.prefix;
        Some(changes.into_keys().filter(|path| format!("{prefix}{path}").starts_with(within)).collect())
    }

    /// Prints the remarks.
    pub(crate) async fn print(self, client: &Client, console: &mut Console) {
        self.warn_of_local_changes(console);
        for word in &self.doubtful {
            if let Ok(reference) = RefExpression::parse(word)
                && client.resolve_ref(&self.here.link.source.repository, &reference).await.is_ok()
            {
                console.warn(&format!(
                    "'{word}' was taken for the path: for the ref of that name, write `{word} --`"
                ));
            }
        }
        let own = self.here.own();
        match &self.effect {
            Effect::Lists => console.note(format_args!("this folder is on '{own}'")),
            Effect::Takes { what, reference } if self.is_own(reference) => {
                self.warn_if_behind(what, client, console).await;
            }
            Effect::Merges { source, destination, is_dry_run: false } if self.is_own(destination) => {
                console
                    .note(format_args!("merged '{source}' into '{own}': `braid pull` updates this folder"));
            }
            Effect::Merges { source, destination, is_dry_run: false } if self.is_own(source) => {
                self.warn_if_behind("the merge", client, console).await;
                console.note(format_args!(
                    "merged '{own}' into '{destination}': `braid checkout {destination}` switches this folder to it"
                ));
            }
            Effect::Moves(branch) if self.is_own(branch) && self.is_behind(client).await => {
                console.note(format_args!("'{own}' has moved: `braid pull` updates this folder"));
            }
            _ => {}
        }
    }

    fn warn_of_local_changes(&self, console: &mut Console) {
        let Some(paths) = few(&self.left_out) else { return };
        let (what, way_out) = match &self.effect {
            Effect::Compares { .. } => ("this diff of versions on the server", "`braid diff` shows"),
            Effect::Takes { what, .. } => (*what, "`braid commit` commits"),
            _ => ("the merge", "`braid commit` commits"),
        };
        let count = Count(self.left_out.len() as u64, "local change");
        console.warn(&format!("{what} leaves out {count}: {paths}. {way_out} local changes"));
    }

    async fn warn_if_behind(&self, what: &str, client: &Client, console: &mut Console) {
        if self.is_behind(client).await {
            console.warn(&format!(
                "{what} has the newest commit of '{}', which this folder lacks: `braid pull` updates it",
                self.here.own()
            ));
        }
    }

    async fn is_behind(&self, client: &Client) -> bool {
        let link = &self.here.link;
        link.source.newest(client).await.is_ok_and(|newest| newest != link.commit)
    }
}

/// Returns the effect of a call that has its addresses; `None` if it has none, or is about another repository.
async fn effect(call: &Call, here: &Here, client: &Client) -> Option<Effect> {
    let words = call.positionals();
    let first: TreeAddress = words.first()?.parse().ok()?;
    if first.repository != here.link.source.repository {
        return None;
    }
    let second = words.get(1).copied().or(call.value("from")).and_then(|word| {
        let reference = word.parse::<NamedRef>().ok()?.beside(&first.repository, &first.path).ok()?;
        Some(reference.text().to_owned())
    });
    let (reference, is_dry_run) = (first.reference.text().to_owned(), call.has("dry-run"));
    Some(match call.command.as_str() {
        "diff" => Effect::Compares {
            sides: [reference, second.unwrap_or_default()],
            path: call.value("prefix").unwrap_or(first.path.as_str()).to_owned(),
        },
        "tag create" => Effect::Takes { what: "the tag", reference: second? },
        "pr create" => Effect::Takes { what: "the pull request", reference },
        "merge" => Effect::Merges { source: reference, destination: second?, is_dry_run },
        "pr merge" => {
            let address: PullAddress = words[0].parse().ok()?;
            let pull = client.get_pull_request(&address.repository, address.reference).await.ok()?;
            let (source, destination) = (pull.source.to_string(), pull.destination.to_string());
            Effect::Merges { source, destination, is_dry_run }
        }
        "revert" | "cherry-pick" | "branch rollback" if !is_dry_run => Effect::Moves(reference),
        "branch reset" if call.has("hard") => Effect::Moves(reference),
        _ => return None,
    })
}
