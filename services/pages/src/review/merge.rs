//! Merging a ref or a pull request as the user has seen it, with the choices that resolve its conflicts.

use std::collections::BTreeMap;

use askama::Template;
use braid_metadata::Service;
use braid_types::{BranchName, Code, CommitId, PathPattern, PullId, RefExpression, Result, TABLES_KEY};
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
    pub(super) fn asked(query: &Fields) -> Result<Self> {
        Ok(Self {
            source: query.parsed("ref")?,
            destination: query.parsed("base")?,
            head: query.parsed("head")?,
            pull: query.optional("pull")?,
        })
    }

    pub(super) fn link(&self, visit: &Visit, page: &str) -> Link {
        let pull = self.pull.map(|id| id.to_string()).unwrap_or_default();
        visit
            .link(page)
            .with("base", &self.destination)
            .with("ref", &self.source)
            .with("head", self.head)
            .with("pull", pull)
    }

    pub(super) fn form(&self, visit: &Visit, is_held: bool) -> MergeForm {
        let [action, conflicts, trial] =
            ["merge", "conflicts", "try-checks"].map(|page| self.link(visit, page));
        let (destination, commit) = (self.destination.to_string(), short(&self.head));
        MergeForm { action, conflicts, trial, destination, commit, is_held }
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

    /// Returns the state that the user has seen. A page of conflicts has also shown the destination, and names it as `onto`.
    pub(super) fn expected(&self, visit: &Visit) -> Result<ExpectedState> {
        Ok(ExpectedState::new(visit.query.optional::<CommitId>("onto")?, Some(self.head), None::<String>))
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
    let (proposal, form) = (Proposal::asked(&visit.query)?, &visit.form);
    let asked = Publish::new(proposal.change(visit)?, proposal.expected(visit)?);
    match visit.call(Service::publish, asked).await {
        Ok(_) if proposal.pull.is_some() => done(&proposal.review(visit), "merged"),
        Ok(_) => done(&visit.link("commits").with("ref", &proposal.destination), "merged"),
        // A conflict without a subject is in paths that the user may not list, so no page could show it.
        Err(error)
            if error.code() == Code::MergeConflict
                && !error.subject().is_empty()
                && !visit.query.has("onto") =>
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
