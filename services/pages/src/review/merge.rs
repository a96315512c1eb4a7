//! Merging a ref or a pull request as the user has seen it, with the choices that resolve its conflicts.

use std::collections::{BTreeMap, BTreeSet};

use askama::Template;
use braid_metadata::{ReviewRequests, Service};
use braid_types::{
    BranchName, Code, CommitId, MOVES_KEY, PathPattern, PullId, RefExpression, Result, TABLES_KEY,
};
use braid_wire::{
    ConflictChoice, ExpectedState, HeadChange, Merge, MergePullRequest, MergeSide, MergeStrategy, Publish,
};

use super::row_choices::RowRequests;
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
        let Resolution { metadata, choices, .. } = Resolution::read(form)?;
        let (message, squash) = (form.optional_text("message"), form.has("squash"));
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

/// Returns the side that the value of a field names.
pub(super) fn read_side(value: &str) -> Option<MergeSide> {
    match value {
        "source" => Some(MergeSide::Source),
        "destination" => Some(MergeSide::Destination),
        _ => None,
    }
}

/// How a form resolves the conflicts of a merge.
pub(super) struct Resolution {
    /// The typed metadata, with the options that travel in it.
    pub(super) metadata: BTreeMap<String, String>,
    pub(super) rows: RowRequests,
    choices: Vec<ConflictChoice>,
}

impl Resolution {
    pub(super) fn read(form: &Fields) -> Result<Self> {
        let (mut sides, mut rows) = (BTreeMap::new(), RowRequests::read(form)?);
        for (key, value) in &form.0 {
            let Some(path) = key.strip_prefix("side:").map(decoded).transpose()? else { continue };
            if read_side(value).is_some() {
                rows.forget(&path);
            }
            sides.insert(path, read_side(value));
        }
        let mut metadata = form.metadata()?;
        metadata.extend(form.has("combine").then(|| (TABLES_KEY.to_owned(), "combine".to_owned())));
        metadata.extend(form.has("follow").then(|| (MOVES_KEY.to_owned(), "follow".to_owned())));
        rows.list_keys()?.append_to(&mut metadata)?;
        let choices = [choose_paths(&sides, &rows.list_paths())?, rows.list_choices()].concat();
        Ok(Self { metadata, rows, choices })
    }
}

/// Returns the choices for whole paths. The last that matches wins, so those for folders come before those for what is in them.
///
/// The pattern of a folder would also take the files whole whose rows are `combined`. So the side of such a folder goes to the other
/// paths that the form has in it.
fn choose_paths(
    sides: &BTreeMap<String, Option<MergeSide>>,
    combined: &BTreeSet<&str>,
) -> Result<Vec<ConflictChoice>> {
    let is_in = |path: &str, folder: &str| {
        path == folder || ((folder.is_empty() || folder.ends_with('/')) && path.starts_with(folder))
    };
    let (mut choices, mut folders) = (Vec::new(), Vec::<(&str, Option<MergeSide>)>::new());
    for (path, own) in sides {
        folders.retain(|(folder, _)| is_in(path, folder));
        let side = own.or_else(|| folders.last().and_then(|(_, handed_down)| *handed_down));
        let is_spared = combined.iter().any(|file| is_in(file, path));
        folders.push((path.as_str(), side.filter(|_| is_spared)));
        if let Some(side) = side.filter(|_| !is_spared) {
            let pattern = if path.is_empty() { "**".to_owned() } else { PathPattern::escape(path) };
            choices.push(ConflictChoice::new(PathPattern::new(pattern)?, side));
        }
    }
    Ok(choices)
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
    use crate::review::row_choices::name_typed_key;

    #[test]
    fn the_closest_choice_wins_and_a_path_is_no_pattern() {
        let fields = [("a/*", "destination"), ("a/b", ""), ("a/", "source"), ("", "destination")];
        let form = Fields(fields.map(|(path, side)| (field(path), side.to_owned())).into());
        let choices = Resolution::read(&form).unwrap().choices;
        let side =
            |path| choices.iter().rev().find(|choice| choice.pattern.matches(path)).map(|choice| choice.side);
        let (source, destination) = (Some(MergeSide::Source), Some(MergeSide::Destination));
        assert_eq!(["a/*", "a/b", "a/c/d", "e/f"].map(side), [destination, source, source, destination]);
    }

    #[test]
    fn only_its_own_choice_takes_a_file_whole_whose_rows_are_to_be_combined() {
        let resolve = |own: &str| {
            let sides = [("", "source"), ("a/", ""), ("a/b", ""), ("a/x.csv", own), ("c/", ""), ("c/d", "")];
            let mut form = Fields(sides.map(|(path, side)| (field(path), side.to_owned())).into());
            form.0.push((name_typed_key("a/x.csv"), "id".to_owned()));
            let Resolution { metadata, choices, .. } = Resolution::read(&form).unwrap();
            (Vec::from_iter(choices.iter().map(|choice| choice.pattern.as_str())).join(" "), metadata.len())
        };
        assert_eq!(resolve(""), ("a/b c/".to_owned(), 1));
        assert_eq!(resolve("destination"), ("** a/x.csv".to_owned(), 0));
    }
}
