//! Merging a ref or a pull request, and resolving its conflicts by path or folder.

use std::collections::BTreeMap;

use askama::Template;
use braid_metadata::Service;
use braid_preview::one_line;
use braid_types::{
    BranchName, Code, CommitId, DiffMode, Error, PathPattern, PullId, RefExpression, Result, TABLES_KEY,
};
use braid_wire::{
    ConflictChoice, ListMergeConflicts, Merge, MergeConflict, MergePullRequest, MergePullRequestWithChoices,
    MergeSide, MergeStrategy, MergeWithChoices, Object, ResolveRef,
};

use super::changes::Sides;
use crate::browse::catalog;
use crate::fields::{Fields, decoded};
use crate::format::counted;
use crate::link::{Link, encoded};
use crate::place::parent;
use crate::visit::{Answer, Visit, done, within};

/// Number of conflicts on the page.
const CONFLICTS: usize = 200;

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
}

#[derive(Template)]
#[template(path = "conflicts.html")]
struct Page {
    here: Link,
    action: Link,
    source: String,
    destination: String,
    count: String,
    is_cut: bool,
    message: String,
    squashes: bool,
    /// Whether a conflict is in an Iceberg or Delta table.
    has_tables: bool,
    /// The name of each folder, that of its field, and its conflicts.
    folders: Vec<(String, String, Vec<Row>)>,
}

struct Row {
    name: String,
    link: Option<Link>,
    /// The marker of a folder has none, because its pattern would match the whole folder.
    field: Option<String>,
    source: String,
    destination: String,
}

impl Proposal {
    fn asked(query: &Fields) -> Result<Self> {
        Ok(Self {
            source: query.parsed("ref")?,
            destination: query.parsed("base")?,
            head: query.parsed("head")?,
            pull: query.optional("pull")?,
        })
    }

    fn link(&self, visit: &Visit, page: &str) -> Link {
        let pull = self.pull.map(|id| id.to_string()).unwrap_or_default();
        visit
            .link(page)
            .with("base", &self.destination)
            .with("ref", &self.source)
            .with("head", self.head)
            .with("pull", pull)
    }

    pub(super) fn form(&self, visit: &Visit) -> MergeForm {
        let [action, conflicts, trial] =
            ["merge", "conflicts", "try-checks"].map(|page| self.link(visit, page));
        MergeForm { action, conflicts, trial, destination: self.destination.to_string() }
    }
}

async fn head(visit: &Visit, reference: &str) -> Result<CommitId> {
    let asked = ResolveRef { repository: visit.repository().clone(), reference: reference.parse()? };
    Ok(visit.call(Service::resolve_ref, asked).await?.commit_id)
}

async fn check_unmoved(visit: &Visit, reference: &str, seen: CommitId) -> Result<()> {
    if head(visit, reference).await? == seen {
        return Ok(());
    }
    let message =
        format!("'{reference}' has new commits since this page was loaded: open it again and review them");
    Err(Error::new(Code::PreconditionFailed, reference, message))
}

pub(crate) async fn conflicts(visit: &Visit) -> Answer {
    let proposal = Proposal::asked(&visit.query)?;
    let (source, destination) = (proposal.source.clone(), proposal.destination.clone());
    let onto = head(visit, destination.as_str()).await?;
    let sides =
        Sides { left: format!("{destination}@").parse()?, right: source.clone(), mode: DiffMode::TwoDot };
    let asked = ListMergeConflicts { repository: visit.repository().clone(), source, destination };
    let found = within(
        60,
        "the search for conflicts",
        visit.first(CONFLICTS + 1, Service::list_merge_conflicts, asked),
    )
    .await?;
    let mut folders: BTreeMap<&str, Vec<Row>> = BTreeMap::new();
    for MergeConflict { path, base, source, destination } in found.iter().take(CONFLICTS) {
        let (path, folder) = (path.as_str(), parent(path.as_str()));
        folders.entry(folder).or_default().push(Row {
            name: one_line(&path[folder.len()..]),
            link: sides.link(visit, path),
            field: (!path.ends_with('/')).then(|| field(path)),
            source: what_happened(base.as_ref(), source.as_ref()),
            destination: what_happened(base.as_ref(), destination.as_ref()),
        });
    }
    let is_cut = found.len() > CONFLICTS;
    let page = Page {
        here: proposal.link(visit, "conflicts"),
        action: proposal.link(visit, "merge").with("onto", onto),
        source: proposal.source.to_string(),
        destination: proposal.destination.to_string(),
        count: if is_cut {
            format!("More than {CONFLICTS} conflicts")
        } else {
            counted(found.len() as u64, "conflict")
        },
        is_cut,
        message: visit.query.text("message"),
        has_tables: found.iter().any(is_in_table),
        squashes: visit.query.has("squash"),
        folders: folders.into_iter().map(|(folder, rows)| (one_line(folder), field(folder), rows)).collect(),
    };
    visit.page("Conflicts", &page)
}

fn is_in_table(conflict: &MergeConflict) -> bool {
    conflict.path.as_str().split('/').any(|name| name == "_delta_log")
        || conflict.source.as_ref().and_then(catalog::summary).is_some()
}

fn field(path: &str) -> String {
    format!("side:{}", encoded(path))
}

fn what_happened(base: Option<&Object>, side: Option<&Object>) -> String {
    let verb = if base.is_some() { "changed" } else { "added" };
    side.map_or_else(|| "removed".to_owned(), |object| format!("{verb}, {}", catalog::size_of(object)))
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
    check_unmoved(visit, proposal.source.text(), proposal.head).await?;
    if let Some(onto) = visit.query.optional("onto")? {
        check_unmoved(visit, proposal.destination.as_str(), onto).await?;
    }
    let (repository, strategy) = (visit.repository().clone(), MergeStrategy::Refuse);
    let metadata =
        form.has("combine").then(|| (TABLES_KEY.to_owned(), "combine".to_owned())).into_iter().collect();
    let (message, squash, choices) = (form.optional_text("message"), form.has("squash"), choices(form)?);
    let merged = match proposal.pull {
        Some(id) => {
            let merge = MergePullRequest { repository, id, strategy, message, metadata, squash };
            let merged =
                visit.call(Service::merge_pull_request, MergePullRequestWithChoices { merge, choices }).await;
            merged.map(|_| visit.link("pull").with("id", id))
        }
        None => {
            let (source, destination) = (proposal.source.clone(), proposal.destination.clone());
            let merge = Merge {
                repository,
                source,
                destination,
                strategy,
                message,
                metadata,
                squash,
                allow_empty: false,
            };
            let merged = visit.call(Service::merge, MergeWithChoices { merge, choices }).await;
            merged.map(|_| visit.link("commits").with("ref", &proposal.destination))
        }
    };
    match merged {
        Ok(page) => done(&page, "merged"),
        Err(error) if error.code() != Code::MergeConflict => Err(error),
        Err(error) if visit.query.has("onto") => {
            let message = format!("choose a version for each conflict, or one for all: {error}");
            Err(Error::new(Code::MergeConflict, error.subject(), message))
        }
        Err(_) => {
            let page = proposal.link(visit, "conflicts").with("squash", form.get("squash"));
            done(&page.with("message", form.text("message")), "conflicts")
        }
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
