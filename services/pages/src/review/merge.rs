//! Merging a ref or a pull request as the user has seen it, with the choices that resolve its conflicts.

use std::collections::BTreeMap;

use askama::Template;
use braid_metadata::{ReviewRequests, Service};
use braid_types::{
    BranchName, Code, CommitId, MOVES_KEY, PathPattern, PullId, RefExpression, Result, TABLES_KEY,
};
use braid_wire::{
    ConflictChoice, ExpectedState, HeadChange, Merge, MergePullRequest, MergeSide, MergeStrategy, Publish,
};

use crate::fields::{Fields, decoded};
use crate::format::short;
use crate::link::{Link, encoded};
use crate::visit::{Answer, Visit, done};

/// A merge as the user has seen it.
pub(super) struct Proposal {
    pub(super) source: RefExpression,
    pub(super) destination: BranchName,
    /// The commit of the source.
    pub(super) head: CommitId,
    /// The commit of the destination, if the page has shown its conflicts or the result. Other merges do what their page has
    /// shown wherever the destination is, or conflict.
    pub(super) onto: Option<CommitId>,
    pub(super) pull: Option<PullId>,
}

#[derive(Template)]
#[template(path = "merge_form.html")]
pub(super) struct MergeForm {
    action: Link,
    conflicts: Link,
    trial: Link,
    destination: String,
    commit: String,
    /// Whether a required check is waiting or has failed.
    pub(super) is_held: bool,
}

impl Proposal {
    /// Reads the address of a page.
    pub(super) fn asked(query: &Fields) -> Result<Self> {
        Self::at(query, query.parsed("head")?, None)
    }

    /// Reads the [action](Self::action) of a form.
    pub(super) fn shown(visit: &Visit) -> Result<Self> {
        let mut commits = visit.shown_state()?.splitn(2, '-');
        let head = commits.next().unwrap_or_default().parse()?;
        Self::at(&visit.query, head, commits.next().map(str::parse::<CommitId>).transpose()?)
    }

    fn at(query: &Fields, head: CommitId, onto: Option<CommitId>) -> Result<Self> {
        let (source, destination) = (query.parsed("ref")?, query.parsed("base")?);
        Ok(Self { source, destination, head, onto, pull: query.optional("pull")? })
    }

    /// Returns the address of a page about it.
    pub(super) fn link(&self, visit: &Visit, page: &str) -> Link {
        self.unpinned_link(visit, page).with("head", self.head)
    }

    /// Returns the address for a form, whose state is the commits that the user has seen.
    pub(super) fn action(&self, visit: &Visit, page: &str) -> Link {
        let onto = self.onto.map(|onto| format!("-{onto}")).unwrap_or_default();
        self.unpinned_link(visit, page).with("state", format!("{}{onto}", self.head))
    }

    fn unpinned_link(&self, visit: &Visit, page: &str) -> Link {
        let pull = self.pull.map(|id| id.to_string()).unwrap_or_default();
        visit.link(page).with("base", &self.destination).with("ref", &self.source).with("pull", pull)
    }

    pub(super) fn form(&self, visit: &Visit, is_held: bool) -> MergeForm {
        let [action, trial] = ["merge", "try-checks"].map(|page| self.action(visit, page));
        let (destination, commit) = (self.destination.to_string(), short(&self.head));
        MergeForm { action, conflicts: self.link(visit, "conflicts"), trial, destination, commit, is_held }
    }

    /// Returns the page on which it is reviewed, without a commit.
    pub(super) fn review(&self, visit: &Visit) -> Link {
        match self.pull {
            Some(id) => visit.link("pull").with("id", id),
            None => visit.link("compare").with("base", &self.destination).with("ref", &self.source),
        }
    }

    /// Returns the merge that the request's form asks for.
    pub(super) fn change(&self, visit: &Visit) -> Result<HeadChange> {
        let (form, repository, strategy) = (&visit.form, visit.repository().clone(), MergeStrategy::Refuse);
        let mut metadata = form.metadata()?;
        metadata.extend(form.has("combine").then(|| (TABLES_KEY.to_owned(), "combine".to_owned())));
        metadata.extend(form.has("follow").then(|| (MOVES_KEY.to_owned(), "follow".to_owned())));
        let (message, squash, choices) = (form.optional_text("message"), form.has("squash"), choices(form)?);
        if let Some(id) = self.pull {
            let merge = MergePullRequest { repository, id, strategy, choices, message, metadata, squash };
            return Ok(HeadChange::MergePullRequest(merge));
        }
        let (source, destination) = (self.source.clone(), self.destination.clone());
        let merge = Merge {
            repository,
            source,
            destination,
            strategy,
            choices,
            message,
            metadata,
            squash,
            allow_empty: false,
        };
        Ok(HeadChange::Merge(merge))
    }

    pub(super) fn expected(&self) -> ExpectedState {
        ExpectedState::new(self.onto, Some(self.head), None::<String>)
    }
}

/// Returns the name of the field that has the choice for a path or a folder.
pub(super) fn field(path: &str) -> String {
    format!("side:{}", encoded(path))
}

/// Returns the choices of a form. The last that matches wins, so those for folders come before those for what is in them.
fn choices(form: &Fields) -> Result<Vec<ConflictChoice>> {
    let mut chosen = BTreeMap::new();
    for (key, value) in &form.0 {
        let side = match value.as_str() {
            "source" => MergeSide::Source,
            "destination" => MergeSide::Destination,
            _ => continue,
        };
        chosen.extend(key.strip_prefix("side:").map(decoded).transpose()?.map(|path| (path, side)));
    }
    let choice = |(path, side): (String, _)| {
        let literal = path.replace('\\', r"\\").replace('*', r"\*").replace('?', r"\?");
        Ok(ConflictChoice {
            pattern: PathPattern::new(if path.is_empty() { "**".to_owned() } else { literal })?,
            side,
        })
    };
    chosen.into_iter().map(choice).collect()
}

pub(crate) async fn merge(visit: &Visit) -> Answer {
    let (proposal, form) = (Proposal::shown(visit)?, &visit.form);
    let asked = Publish::new(proposal.change(visit)?, proposal.expected());
    match visit.call(Service::publish, asked).await {
        Ok(_) if proposal.pull.is_some() => done(&proposal.review(visit), "merged"),
        Ok(_) => done(&visit.link("commits").with("ref", &proposal.destination), "merged"),
        // A conflict without a subject is in paths that the user may not list, so no page could show it.
        Err(error)
            if error.code() == Code::MergeConflict
                && !error.subject().is_empty()
                && proposal.onto.is_none() =>
        {
            let page = proposal.link(visit, "conflicts").with("squash", form.get("squash"));
            done(
                &page.with("message", form.text("message")).with("metadata", form.text("metadata")),
                "conflicts",
            )
        }
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_closest_choice_wins_and_a_path_is_no_pattern() {
        let fields = [("a/*", "destination"), ("a/b", ""), ("a/", "source"), ("", "destination")];
        let choices =
            choices(&Fields(fields.map(|(path, side)| (field(path), side.to_owned())).into())).unwrap();
        let side =
            |path| choices.iter().rev().find(|choice| choice.pattern.matches(path)).map(|choice| choice.side);
        let (source, destination) = (Some(MergeSide::Source), Some(MergeSide::Destination));
        assert_eq!(["a/*", "a/b", "a/c/d", "e/f"].map(side), [destination, source, source, destination]);
    }
}
