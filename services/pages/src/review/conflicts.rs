//! The conflicts of a merge, with a choice of sides for each path, table and folder.

use std::collections::{BTreeMap, BTreeSet};

use askama::Template;
use braid_metadata::{ReviewRequests, Service, UnitPatterns};
use braid_policy::Action;
use braid_preview::one_line;
use braid_types::{
    Code, DiffMode, Error, PathPattern, ROW_KEYS_KEY, RefExpression, Result, RowKeys, TABLES_KEY,
};
use braid_wire::{
    ConflictChoice, GetRepositoryMetadata, HeadChange, ListConflicts, ListMergeConflicts, Merge,
    MergeConflict, MergeSide, MergeStrategy, Object, Preview,
};
use http::StatusCode;

use super::changes::Sides;
use super::merge::{Proposal, Resolution, field};
use super::pinned::{Pinned, warn_of_uncommitted};
use super::row_choices::name_keyed_file;
use super::row_conflicts::{RowFacts, RowFiles};
use super::warnings::without_options;
use crate::browse::catalog;
use crate::fields::Fields;
use crate::format::counted;
use crate::frame::Frame;
use crate::link::Link;
use crate::place::{by_id, parent};
use crate::problem::sentence;
use crate::visit::{Answer, Visit, within};

/// Number of conflicts on the page, and of the paths that are read for them. A table can have many.
const CONFLICTS: usize = 200;
const PATHS: usize = 1000;

/// A path with its conflict, or the folder of a table that has some.
type Conflict<'a> = (&'a str, Option<&'a MergeConflict>);

#[derive(Template)]
#[template(path = "conflicts.html")]
struct Page {
    here: Link,
    action: Link,
    pinned: Pinned,
    source: String,
    destination: String,
    count: String,
    is_cut: bool,
    sees_all: bool,
    /// Why the choices that were sent give no result.
    failure: Option<String>,
    /// Why paths conflict that only one side seems to have changed.
    causes: Option<String>,
    message: String,
    metadata: String,
    squashes: bool,
    combines: bool,
    follows: bool,
    has_tables: bool,
    has_moves: bool,
    rows: Vec<Row>,
    row_files: RowFiles,
    /// Hidden fields for the files that the repository's keys combine, which a choice for their folder must spare.
    keyed_files: Vec<(String, &'static str)>,
}

#[derive(Default)]
struct Row {
    icon: &'static str,
    name: String,
    link: Option<Link>,
    is_nested: bool,
    is_table: bool,
    source: String,
    destination: String,
    choice: Option<Choice>,
}

struct Choice {
    field: String,
    label: String,
    /// The words for choosing no side.
    neither: &'static str,
    takes_source: bool,
    keeps_destination: bool,
}

impl Choice {
    fn new(form: &Fields, path: &str, label: &str) -> Self {
        let field = field(path);
        let chosen = form.get(&field);
        Self {
            label: label.to_owned(),
            neither: if path.is_empty() { "Choose" } else { "As above" },
            takes_source: chosen == "source",
            keeps_destination: chosen == "destination",
            field,
        }
    }
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    page(visit, Proposal::asked(&visit.query)?, None).await
}

/// Returns the page, with the choices of the request's form if it has one.
pub(super) async fn page(visit: &Visit, mut proposal: Proposal, failure: Option<&Error>) -> Answer {
    let destination: RefExpression = proposal.destination.as_str().parse()?;
    let (onto, newest) = (visit.head(&destination).await?, visit.head(&proposal.source).await?);
    proposal.onto = Some(onto);
    let pinned = Pinned::new(visit, &proposal.source, newest, Some(proposal.head), &proposal.review(visit));
    warn_of_uncommitted(visit, &proposal.source, newest).await?;
    let found = within(60, "the search for conflicts", find(visit, &proposal)).await?;
    let stored = read_repository_metadata(visit).await;
    let mut conflicts = grouped(&found, &UnitPatterns::of(&stored).unwrap_or_default());
    let is_cut = found.len() > PATHS || conflicts.len() > CONFLICTS;
    conflicts.truncate(CONFLICTS);
    let count = counted(conflicts.len() as u64, "conflict");
    let rows = rows(visit, &pinned.sides(onto, DiffMode::TwoDot), &conflicts);
    let listed: Vec<_> = conflicts.iter().filter_map(|conflict| conflict.1).collect();
    let row_files = Box::pin(describe_rows(visit, &proposal, &found, &listed, &stored)).await?;
    let keyed_files = Box::pin(list_keyed_files(visit, &proposal, &found, &stored)).await?;
    let needs_causes = failure.is_none() && listed.iter().copied().any(seems_one_sided);
    let causes = if needs_causes { causes(visit, &proposal).await } else { None };
    let typed = if visit.form.0.is_empty() { &visit.query } else { &visit.form };
    let page = Page {
        here: proposal.link(visit, "conflicts"),
        action: proposal.action(visit, "merge-result"),
        source: proposal.source.to_string(),
        destination: destination.to_string(),
        count: if is_cut { format!("At least {count}") } else { count },
        sees_all: visit.sees_all(destination.base()) && visit.sees_all(proposal.source.base()),
        failure: failure.map(explained),
        causes,
        message: typed.text("message"),
        metadata: typed.text("metadata"),
        squashes: typed.has("squash"),
        combines: typed.has("combine"),
        follows: typed.has("follow"),
        has_moves: found.iter().any(seems_one_sided) && found.iter().any(is_changed_and_removed),
        has_tables: is_cut || rows.iter().any(|row| row.is_table),
        pinned,
        is_cut,
        rows,
        row_files,
        keyed_files,
    };
    let status = if failure.is_some() { StatusCode::CONFLICT } else { StatusCode::OK };
    Ok(Frame::of(visit).around(status, "Conflicts", &page))
}

fn explained(error: &Error) -> String {
    if error.code() == Code::MergeConflict {
        format!("Choose a version for each conflict, or one for all. {}", without_options(&sentence(error)))
    } else {
        sentence(error)
    }
}

/// Returns whether one side has a path as the base has it. Then a move, a cherry-pick or several merge bases cause its conflict.
fn seems_one_sided(conflict: &MergeConflict) -> bool {
    conflict.base == conflict.source || conflict.base == conflict.destination
}

/// Returns whether one side has changed a file that the other has removed, as it is at the old path of a move.
fn is_changed_and_removed(conflict: &MergeConflict) -> bool {
    conflict.base.is_some() && conflict.source.is_some() != conflict.destination.is_some()
}

/// Returns the error of a preview, which names such causes; `None` if the user may not merge.
async fn causes(visit: &Visit, proposal: &Proposal) -> Option<String> {
    if !visit.may_on_ref(Action::MergeBranch, proposal.destination.as_str()) {
        return None;
    }
    let merge = plain_merge(visit, proposal);
    let error = visit.call(Service::preview, Preview::new(HeadChange::Merge(merge))).await.err()?;
    (error.code() == Code::MergeConflict).then(|| without_options(&sentence(&error)))
}

fn plain_merge(visit: &Visit, proposal: &Proposal) -> Merge {
    Merge {
        repository: visit.repository().clone(),
        source: by_id(proposal.head),
        destination: proposal.destination.clone(),
        strategy: MergeStrategy::Refuse,
        message: None,
        metadata: BTreeMap::new(),
        squash: false,
        allow_empty: false,
        choices: Vec::new(),
    }
}

/// Returns the paths that need a choice, up to one more than [`PATHS`].
async fn find(visit: &Visit, proposal: &Proposal) -> Result<Vec<MergeConflict>> {
    let plain = ListMergeConflicts {
        repository: visit.repository().clone(),
        source: by_id(proposal.head),
        destination: proposal.destination.clone(),
    };
    if visit.first(1, Service::list_merge_conflicts, plain).await?.is_empty() {
        return Ok(Vec::new());
    }
    list_conflicts(visit, proposal, BTreeMap::new()).await
}

async fn list_conflicts(
    visit: &Visit,
    proposal: &Proposal,
    metadata: BTreeMap<String, String>,
) -> Result<Vec<MergeConflict>> {
    let merge = Merge { metadata, ..plain_merge(visit, proposal) };
    // A merge with any choice needs one for every table that both sides changed. No commit has a path that is its own id.
    let choices = vec![ConflictChoice::new(PathPattern::new(proposal.head.to_hex())?, MergeSide::Source)];
    visit.first(PATHS + 1, Service::list_conflicts, ListConflicts::Merge(Merge { choices, ..merge })).await
}

/// Merges the rows of the `listed` files with the keys of the form. Its decisions are left out, so that each can still be changed.
async fn describe_rows(
    visit: &Visit,
    proposal: &Proposal,
    found: &[MergeConflict],
    listed: &[&MergeConflict],
    stored: &BTreeMap<String, String>,
) -> Result<RowFiles> {
    let Resolution { metadata, rows: asked, .. } = Resolution::read(&visit.form)?;
    let is_asked = metadata.contains_key(ROW_KEYS_KEY) || metadata.contains_key(TABLES_KEY);
    let keyed = match is_asked && listed.iter().any(|conflict| conflict.rows.is_some()) {
        true => Some(within(300, "the merge of rows", list_conflicts(visit, proposal, metadata)).await?),
        false => None,
    };
    let stored = RowKeys::from_metadata(stored).unwrap_or_default();
    let remaining = keyed.as_deref().unwrap_or(found);
    Ok(RowFiles::new(
        proposal,
        listed,
        &RowFacts { form: &visit.form, asked: &asked, stored: &stored, remaining },
    ))
}

/// If the repository combines by default, the files that it merges without a conflict are not among those `found`.
async fn list_keyed_files(
    visit: &Visit,
    proposal: &Proposal,
    found: &[MergeConflict],
    stored: &BTreeMap<String, String>,
) -> Result<Vec<(String, &'static str)>> {
    let keys = RowKeys::from_metadata(stored).unwrap_or_default();
    let is_default = stored.get(TABLES_KEY).is_some_and(|value| value == "combine");
    let refusing = BTreeMap::from([(TABLES_KEY.to_owned(), "refuse".to_owned())]);
    let uncombined = match is_default && !keys.is_empty() && !found.is_empty() {
        true => {
            Some(within(60, "the search for conflicts", list_conflicts(visit, proposal, refusing)).await?)
        }
        false => None,
    };
    let files = uncombined.as_deref().unwrap_or(found).iter().filter(|conflict| conflict.rows.is_some());
    let keyed = files.map(|conflict| conflict.path.as_str()).filter(|path| keys.columns_of(path).is_some());
    Ok(keyed.map(|path| name_keyed_file(path, is_default)).collect())
}

/// Returns what names the repository's units and keys. A user who may not read it sees the files of units one by one, and types keys.
async fn read_repository_metadata(visit: &Visit) -> BTreeMap<String, String> {
    let request = GetRepositoryMetadata { repository: visit.repository().clone() };
    let found = visit.call(Service::get_repository_metadata, request).await;
    found.map(|found| found.metadata).unwrap_or_default()
}

/// Makes one conflict of all that are in the folder of a table, because a merge takes that whole.
fn grouped<'a>(found: &'a [MergeConflict], units: &UnitPatterns) -> Vec<Conflict<'a>> {
    let tables: BTreeSet<&str> =
        found.iter().filter_map(|conflict| units.whole_directory_of(conflict.path.as_str())).collect();
    let mut conflicts: Vec<Conflict<'_>> = Vec::new();
    for conflict in found {
        let path = conflict.path.as_str();
        conflicts.push(match tables.iter().find(|table| path.starts_with(**table)) {
            Some(table) => (&path[..table.len()], None),
            None => (path, Some(conflict)),
        });
    }
    conflicts.dedup_by_key(|conflict| conflict.0);
    conflicts
}

/// Returns the row for all conflicts, and then each conflict below its folder.
fn rows(visit: &Visit, sides: &Sides, conflicts: &[Conflict<'_>]) -> Vec<Row> {
    let mut folders: BTreeMap<&str, Vec<Row>> = BTreeMap::new();
    for &conflict in conflicts {
        folders.entry(parent(conflict.0)).or_default().push(row(visit, sides, conflict));
    }
    let mut rows = Vec::new();
    if !folders.is_empty() {
        let choice = Some(Choice::new(&visit.form, "", "all other paths"));
        rows.push(Row { name: "All conflicts".to_owned(), choice, ..Row::default() });
    }
    for (folder, inside) in folders {
        if !folder.is_empty() {
            let name = one_line(folder);
            let choice = Some(Choice::new(&visit.form, folder, &name));
            rows.push(Row { icon: "folder", name, choice, ..Row::default() });
        }
        rows.extend(inside);
    }
    rows
}

fn row(visit: &Visit, sides: &Sides, (path, conflict): Conflict<'_>) -> Row {
    let (name, is_nested) = (one_line(&path[parent(path).len()..]), !parent(path).is_empty());
    let Some(MergeConflict { base, source, destination, .. }) = conflict else {
        return Row {
            icon: "table",
            // A table at the top has every path, so the choice for all conflicts is its own.
            choice: (!path.is_empty()).then(|| Choice::new(&visit.form, path, &name)),
            name: format!("{} (a table, taken whole)", if path.is_empty() { "/" } else { name.as_str() }),
            link: None,
            is_nested,
            is_table: true,
            source: "changed".to_owned(),
            destination: "changed".to_owned(),
        };
    };
    Row {
        icon: "file",
        // The marker of a folder has no choice, because its pattern would match the whole folder.
        choice: (!path.ends_with('/')).then(|| Choice::new(&visit.form, path, &name)),
        name,
        link: sides.link(visit, path),
        is_nested,
        is_table: source.iter().chain(destination).any(|object| catalog::summary(object).is_some()),
        source: what_happened(base.as_ref(), source.as_ref()),
        destination: what_happened(base.as_ref(), destination.as_ref()),
    }
}

fn what_happened(base: Option<&Object>, side: Option<&Object>) -> String {
    match (base, side) {
        (None, None) => "not at this path".to_owned(),
        (Some(_), None) => "removed".to_owned(),
        (None, Some(object)) => format!("added, {}", catalog::size_of(object)),
        (Some(_), Some(object)) => format!("changed, {}", catalog::size_of(object)),
    }
}

#[cfg(test)]
mod tests {
    use braid_types::ObjectPath;

    use super::*;

    #[test]
    fn all_conflicts_in_a_table_are_one() {
        let paths = [
            "a",
            "t/NOTES",
            "t/_delta_log/1.json",
            "t/in/_delta_log/1.json",
            "t/part",
            "t2/metadata/x.json",
            "z.zarr/0",
            "z.zarr/1",
        ];
        let named = BTreeMap::from([(".braid.merge.units".to_owned(), r#"["*.zarr"]"#.to_owned())]);
        let units = UnitPatterns::of(&named).unwrap();
        let found = paths.map(|path| MergeConflict {
            path: ObjectPath::new(path).unwrap(),
            base: None,
            source: None,
            destination: None,
            rows: None,
        });
        let shown: Vec<_> =
            grouped(&found, &units).into_iter().map(|(path, conflict)| (path, conflict.is_none())).collect();
        assert_eq!(shown, [("a", false), ("t/", true), ("t2/metadata/x.json", false), ("z.zarr/", true)]);
    }
}
