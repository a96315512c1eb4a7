//! How one object or table has changed: in its rows, its lines or its picture.

use std::collections::BTreeSet;

use askama::Template;
use braid_metadata::{ObjectData, Service};
use braid_policy::Action;
use braid_preview::{Kind, one_line};
use braid_tables::TableSummary;
use braid_types::{Code, CommitId, DiffMode, Error, PathPrefix, RefExpression, Result, View, limits};
use braid_wire::FindMergeBase;

use super::line_change::{LineChange, TEXT_BYTES};
use super::pinned::Pinned;
use super::row_change::RowChange;
use crate::browse::catalog;
use crate::browse::preview::{self, PICTURE_BYTES};
use crate::format::{count_change, slot};
use crate::link::Link;
use crate::place::by_id;
use crate::problem::sentence;
use crate::read_options::OptionsForm;
use crate::review::changes::Sides;
use crate::visit::{Answer, Visit, unless, when_allowed, within};

#[derive(Template)]
#[template(path = "file_change.html")]
struct Page {
    name: String,
    slot: String,
    /// `None` for an uncommitted change.
    pinned: Option<Pinned>,
    conflict: Option<ConflictNote>,
    /// The versions that exist: the words for each, and its page.
    versions: Vec<(String, Link)>,
    /// What the catalog counts of a whole table.
    totals: Vec<(&'static str, String)>,
    attributes: Vec<NameChange>,
    shown: Shown,
}

#[derive(Default)]
struct Shown {
    /// Whether it compares the two sides of a conflict.
    is_direct: bool,
    /// Why something was not compared.
    warnings: Vec<String>,
    pictures: Vec<(&'static str, Link)>,
    rows: Option<RowChange>,
    lines: Option<LineChange>,
    note: Option<&'static str>,
    options: Option<OptionsForm>,
    /// The other of the rows and the lines.
    other_view: Option<(&'static str, Link)>,
}

/// An attribute or a column that differs. A side that lacks it is `None`.
pub(super) struct NameChange {
    pub(super) name: String,
    pub(super) before: Option<String>,
    pub(super) after: Option<String>,
}

struct Version {
    word: &'static str,
    reference: RefExpression,
    data: ObjectData,
}

impl Version {
    async fn open(visit: &Visit, reference: RefExpression, word: &'static str) -> Result<Option<Self>> {
        let data =
            unless(Code::ObjectNotFound, preview::open(visit, &reference, visit.query.get("path")).await)?;
        Ok(data.map(|data| Self { word, reference, data }))
    }

    fn link(&self, visit: &Visit, page: &str) -> Link {
        link(visit, page, &self.reference)
    }
}

fn link(visit: &Visit, page: &str, side: &RefExpression) -> Link {
    let version = visit.link(page).with("ref", side.text().trim_end_matches('$'));
    version.with("path", visit.query.get("path")).with("branch", visit.query.get("branch"))
}

/// Returns what the list of changes has compared: commits, unless a side has a `$`. For a merge, see [`Baseline`].
async fn sides(visit: &Visit) -> Result<([RefExpression; 2], Option<ConflictNote>)> {
    let (old, new) = (side(visit, "old").await?, side(visit, "new").await?);
    if !visit.query.has("merge") {
        return Ok(([old, new], None));
    }
    let Baseline { reference, note } = Baseline::of(visit, old, &new).await?;
    Ok(([reference, new], note))
}

pub(super) async fn side(visit: &Visit, key: &str) -> Result<RefExpression> {
    let reference: RefExpression = visit.query.parsed(key)?;
    if reference.view() == View::Staged {
        return Ok(reference);
    }
    Ok(by_id(visit.head(&reference).await?))
}

/// Returns the commit of the new version, with the ref under review if the address names one that is still there.
async fn pinned(visit: &Visit, new: &RefExpression) -> Result<Option<Pinned>> {
    let Ok(commit) = new.text().parse::<CommitId>() else { return Ok(None) };
    let source = visit.query.optional::<RefExpression>("ref")?.unwrap_or_else(|| new.clone());
    let may_resolve = source != *new && visit.may_on_ref(Action::ReadCommit, source.base());
    let found = when_allowed(may_resolve, || visit.head(&source)).await;
    let (source, newest) = match unless(Code::RefNotFound, found)?.flatten() {
        Some(newest) => (&source, newest),
        None => (new, commit),
    };
    let unpinned = visit.here_without(&["new"]).with("new", source);
    Ok(Some(Pinned::new(visit, source, newest, Some(commit), &unpinned)))
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let path = visit.query.get("path");
    let (sides, conflict) = sides(visit).await?;
    let mut page = Page {
        name: one_line(path),
        slot: slot(path),
        pinned: pinned(visit, &sides[1]).await?,
        versions: Vec::new(),
        totals: Vec::new(),
        attributes: Vec::new(),
        shown: Shown { is_direct: conflict.as_ref().is_some_and(|note| note.is_direct), ..Shown::default() },
        conflict,
    };
    if visit.query.get("view") == "table" {
        page.add_folder(visit, &sides).await?;
    } else {
        page.add_object(visit, &sides).await?;
    }
    visit.page(&page.name, &page)
}

impl Page {
    async fn add_folder(&mut self, visit: &Visit, sides: &[RefExpression; 2]) -> Result<()> {
        match RowChange::of(visit, sides, None, self.shown.is_direct).await {
            Err(error) if error.code() == Code::PermissionDenied => return Err(error),
            compared => self.shown.add_rows(compared),
        }
        let words = ["Files before", "Files after"].map(str::to_owned);
        self.versions = words.into_iter().zip(sides.iter().map(|side| link(visit, "", side))).collect();
        Ok(())
    }

    async fn add_object(&mut self, visit: &Visit, sides: &[RefExpression; 2]) -> Result<()> {
        let (path, [old, new]) = (visit.query.get("path"), sides.clone());
        let versions =
            [Version::open(visit, old, "Before").await?, Version::open(visit, new, "After").await?];
        let Some(newest) = versions[1].as_ref().or(versions[0].as_ref()) else {
            if self.conflict.is_some() {
                self.shown.note = Some("The source has not changed this path.");
                return Ok(());
            }
            return Err(Error::new(Code::ObjectNotFound, path, format!("neither version has '{path}'")));
        };
        if let Err(error) = self.shown.compare(visit, sides, &versions, &newest.data).await {
            self.shown.warnings.push(sentence(&error));
        }
        let version = |version: &Version| {
            (
                format!("{}, {}", version.word, catalog::size_of(&version.data.object)),
                version.link(visit, "object"),
            )
        };
        self.versions = versions.iter().flatten().map(version).collect();
        self.totals = table_totals(&versions);
        self.attributes = attribute_changes(&versions);
        Ok(())
    }
}

fn table_totals(versions: &[Option<Version>; 2]) -> Vec<(&'static str, String)> {
    let total = |label, count: fn(TableSummary) -> Option<u64>| {
        let [old, new] = versions.each_ref().map(|version| match version {
            Some(version) => count(catalog::summary(&version.data.object)?),
            None => Some(0),
        });
        Some((label, count_change(old?, new?)))
    };
    [total("Files", |table| table.files), total("Stored rows", |table| table.rows)]
        .into_iter()
        .flatten()
        .collect()
}

fn attribute_changes(versions: &[Option<Version>; 2]) -> Vec<NameChange> {
    let [old, new] =
        versions.each_ref().map(|version| version.as_ref().map(|version| &version.data.object.entry));
    let own = versions.iter().flatten().flat_map(|version| catalog::attributes(&version.data.object));
    let names: BTreeSet<&String> = own.map(|(name, _)| name).collect();
    let attributes = names.into_iter().map(|name| {
        let [before, after] = [old, new].map(|entry| entry?.metadata.get(name).cloned());
        NameChange { name: name.clone(), before, after }
    });
    let content_type = old.zip(new).map(|(old, new)| NameChange {
        name: "content type".to_owned(),
        before: Some(old.content_type.clone()),
        after: Some(new.content_type.clone()),
    });
    content_type.into_iter().chain(attributes).filter(|change| change.before != change.after).collect()
}

impl Shown {
    async fn compare(
        &mut self,
        visit: &Visit,
        sides: &[RefExpression; 2],
        versions: &[Option<Version>; 2],
        newest: &ObjectData,
    ) -> Result<()> {
        let data = versions.each_ref().map(|version| version.as_ref().map(|version| &version.data));
        let [old, new] =
            data.map(|data| data.map(|data| (data.object.entry.size, &data.object.entry.checksum)));
        let largest = old.max(new).map_or(0, |(size, _)| size);
        if old == new || largest == 0 {
            self.note = Some(if old == new { "The data is the same." } else { "The object is empty." });
            return Ok(());
        }
        data.into_iter().flatten().try_for_each(ObjectData::refuse_erased)?;
        let kind = preview::read_as(visit, newest).await?;
        if let Kind::Picture(_) = kind {
            if largest > PICTURE_BYTES {
                return Err(preview::too_large("pictures", PICTURE_BYTES));
            }
            self.pictures = versions
                .iter()
                .flatten()
                .map(|version| (version.word, version.link(visit, "picture")))
                .collect();
            return Ok(());
        }
        let is_table = catalog::summary(&newest.object).as_ref().is_some_and(catalog::has_rows);
        let (has_rows, as_lines) = (is_table || kind.has_rows(), visit.query.get("view") == "lines");
        let plain = visit.here_without(&["view"]);
        self.options =
            OptionsForm::of(visit, if as_lines { Kind::Other } else { kind }).filter(|_| !is_table);
        if as_lines {
            self.other_view = has_rows.then_some(("Compare the rows", plain));
        } else if has_rows {
            self.add_rows(RowChange::of(visit, sides, (!is_table).then_some(largest), self.is_direct).await);
            if largest > TEXT_BYTES || !preview::has_lines(newest, kind) {
                return Ok(());
            }
            if self.rows.is_some() {
                let label = if is_table { "Compare the metadata files" } else { "Compare the lines" };
                self.other_view = Some((label, plain.with("view", "lines")));
                return Ok(());
            }
        }
        self.lines =
            Some(within(preview::SECONDS, "the comparison", LineChange::of(visit, kind, data)).await?);
        Ok(())
    }

    fn add_rows(&mut self, compared: Result<RowChange>) {
        match compared {
            Ok(rows) => self.rows = Some(rows),
            Err(error) if error.code() == Code::InvalidArgument => self.warnings.push(sentence(&error)),
            Err(error) => self.warnings.push(format!("The rows were not compared. {}", sentence(&error))),
        }
    }
}

// The version with which a change in a merge is compared.
//
// A merge replaces the destination's version of an object, also if a conflict is resolved for the source. So that is the baseline.
// The files of a folder are merged one by one, so its rows are compared with the merge base, unless it is a table that conflicts.

const REPLACED: &str = "This is a conflict. Here is what taking the source's version does to the destination, whose own \
                        changes it undoes. Keeping the destination's version changes nothing.";
const OWN: &str = "This is a conflict. Here is only what the source has changed since the branches parted. Taking its version also \
                   undoes the destination's changes.";
const IN_FOLDER: &str = "Files of this folder conflict. Here is only what the source has changed since the branches parted. Open \
                         such a file to see what taking it does to the destination.";

struct Baseline {
    reference: RefExpression,
    note: Option<ConflictNote>,
}

/// Says what the comparison of a conflict shows.
struct ConflictNote {
    text: &'static str,
    /// Whether the source's version is compared with the destination's.
    is_direct: bool,
    /// The other comparison.
    other: Option<(&'static str, Link)>,
}

/// What a merge does to the path of the page.
enum Effect {
    Replaces,
    Conflicts,
    /// It changes files in the folder, or nothing.
    MergesFiles {
        has_conflicts: bool,
    },
}

impl Baseline {
    async fn of(visit: &Visit, destination: RefExpression, source: &RefExpression) -> Result<Self> {
        let may_find_base =
            [&destination, source].iter().all(|side| visit.may_on_ref(Action::ListCommits, side.base()));
        let (left, right) = (destination.clone(), source.clone());
        let effect =
            find_effect(visit, &Sides { left, right, mode: DiffMode::ThreeDot, source: String::new() })
                .await?;
        let plain = visit.here_without(&["own"]);
        let note = match effect {
            Effect::Replaces => return Ok(Self { reference: destination, note: None }),
            Effect::MergesFiles { .. } if !may_find_base => {
                return Ok(Self { reference: destination, note: None });
            }
            Effect::MergesFiles { has_conflicts } => {
                has_conflicts.then_some(ConflictNote { text: IN_FOLDER, is_direct: false, other: None })
            }
            Effect::Conflicts if may_find_base && visit.query.has("own") => Some(ConflictNote {
                text: OWN,
                is_direct: false,
                other: Some(("See what taking it does", plain)),
            }),
            Effect::Conflicts => {
                let other = may_find_base.then(|| ("See only the source's changes", plain.with("own", 1)));
                return Ok(Self {
                    reference: destination,
                    note: Some(ConflictNote { text: REPLACED, is_direct: true, other }),
                });
            }
        };
        let repository = visit.repository().clone();
        let asked = FindMergeBase { repository, left: destination, right: source.base().parse()? };
        Ok(Self { reference: by_id(visit.call(Service::find_merge_base, asked).await?.base_commit_id), note })
    }
}

async fn find_effect(visit: &Visit, merge: &Sides) -> Result<Effect> {
    let path = visit.query.prefix("path")?;
    if visit.query.get("view") != "table" {
        return Ok(match merge.paths(visit, &path, None, 1).await?.first() {
            Some(change) if change.path.as_str() == path.as_str() && change.conflict => Effect::Conflicts,
            Some(change) if change.path.as_str() == path.as_str() => Effect::Replaces,
            _ => Effect::MergesFiles { has_conflicts: false },
        });
    }
    if has_conflicts(visit, merge, &PathPrefix::new(format!("{path}_delta_log/"))?).await? {
        return Ok(Effect::Conflicts);
    }
    Ok(Effect::MergesFiles { has_conflicts: has_conflicts(visit, merge, &path).await? })
}

/// Looks among the first changes of a folder.
async fn has_conflicts(visit: &Visit, merge: &Sides, folder: &PathPrefix) -> Result<bool> {
    Ok(merge.paths(visit, folder, None, limits::PAGE_ITEMS).await?.iter().any(|change| change.conflict))
}
