//! The list of what differs between two refs. Its cost follows its rows: a large folder is skipped, and counted in a second
//! request.

use askama::Template;
use braid_metadata::{ReviewRequests, Service};
use braid_policy::{Action, Resource};
use braid_preview::one_line;
use braid_types::{Code, CommitId, DiffMode, PathPrefix, PrefixChanges, RefExpression, Result, View, limits};
use braid_wire::{CompareRefs, DiffEntry, DiffItem, DiffKind, ListDiff};
use sha2::{Digest, Sha256};

use super::previews::{Previews, moves};
use crate::browse::catalog;
use crate::browse::rows::suggests_table;
use crate::format::{number, slot};
use crate::link::{Link, encoded};
use crate::place::{Crumbs, by_id};
use crate::visit::{Pager, ROWS, Visit, unless, within};

/// Time for the search for changes that the user cannot see, in seconds.
const HIDDEN_SECONDS: u64 = 3;

const HIDDEN: &str = "There are also changes in paths that you may not read. This page does not show them.";
const MAYBE_HIDDEN: &str =
    "You may read only some paths. If others have changed too, this page does not show that.";

pub(crate) struct Sides {
    pub(crate) left: RefExpression,
    pub(crate) right: RefExpression,
    pub(crate) mode: DiffMode,
    /// The ref under review, whose commit `right` is; empty if there is none.
    pub(crate) source: String,
}

#[derive(Template)]
#[template(path = "changes.html")]
pub(crate) struct ChangeList {
    crumbs: Crumbs,
    rows: Vec<Row>,
    /// Set if the page has all changes.
    total: Option<Counts>,
    /// Says that the user does not see all changes, or may not.
    hidden: Option<&'static str>,
    is_selectable: bool,
    details: Option<Link>,
    pager: Pager,
    /// A page shows them below the list, in its whole width.
    pub(crate) previews: Previews,
    /// The page that compares the rows of the whole folder.
    as_table: Option<Link>,
}

struct Row {
    path: String,
    name: String,
    slot: String,
    link: Option<Link>,
    /// `None` for a folder.
    kind: Option<&'static str>,
    size: String,
    /// Those of a folder, once they are known.
    counts: Option<Counts>,
    is_conflict: bool,
    is_nested: bool,
    /// That of an object's change.
    fingerprint: Option<String>,
    /// Where its content came from or went.
    moved: Option<String>,
}

#[derive(Clone, Copy, Default)]
struct Counts {
    added: u64,
    changed: u64,
    removed: u64,
    conflicts: u64,
}

impl Counts {
    fn of<'a>(entries: impl IntoIterator<Item = &'a DiffEntry>) -> Self {
        entries.into_iter().fold(Self::default(), |sum, entry| Self {
            added: sum.added + u64::from(entry.kind == DiffKind::Added),
            changed: sum.changed + u64::from(entry.kind == DiffKind::Changed),
            removed: sum.removed + u64::from(entry.kind == DiffKind::Removed),
            conflicts: sum.conflicts + u64::from(entry.conflict),
        })
    }

    /// Returns those that are not 0, each with its word.
    fn parts(&self) -> Vec<(String, &'static str)> {
        let all = [
            (self.added, "added"),
            (self.changed, "changed"),
            (self.removed, "removed"),
            (self.conflicts, "conflicting"),
        ];
        all.into_iter().filter(|(count, _)| *count > 0).map(|(count, word)| (number(count), word)).collect()
    }
}

impl Row {
    /// Returns the value of its box. The marker of a folder has none, because it would stand for the whole folder.
    fn value(&self) -> Option<String> {
        (self.kind.is_none() || !self.path.ends_with('/')).then(|| encoded(&self.path))
    }
}

/// Returns what identifies the change of one path.
pub(crate) fn fingerprint(entry: &DiffEntry) -> String {
    let identity = entry.right.as_ref().map(|object| object.entry.identity()).unwrap_or_default();
    let hash = Sha256::digest([identity.as_slice(), entry.path.as_str().as_bytes()].concat());
    hash.iter().map(|byte| format!("{byte:02x}")).collect()
}

impl Sides {
    pub(super) fn between(left: CommitId, right: CommitId, mode: DiffMode) -> Self {
        Self { left: by_id(left), right: by_id(right), mode, source: String::new() }
    }

    fn request(
        &self,
        visit: &Visit,
        prefix: &PathPrefix,
        after: Option<PathPrefix>,
        count: usize,
    ) -> ListDiff {
        let (repository, left, right) = (visit.repository().clone(), self.left.clone(), self.right.clone());
        let (mode, prefix, page_size) =
            (self.mode, prefix.clone(), Some(count.min(limits::PAGE_ITEMS) as u32));
        ListDiff {
            repository,
            left,
            right,
            mode,
            prefix,
            delimiter: None,
            after,
            page_size,
            page_token: None,
        }
    }

    /// Returns the next paths that differ. There are fewer than `count` only at the end.
    pub(crate) async fn paths(
        &self,
        visit: &Visit,
        prefix: &PathPrefix,
        mut after: Option<PathPrefix>,
        count: usize,
    ) -> Result<Vec<DiffEntry>> {
        let mut entries = Vec::new();
        loop {
            let page = visit
                .call(Service::list_diff, self.request(visit, prefix, after, count - entries.len()))
                .await?;
            let is_last = page.next_page_token.is_none() || page.items.is_empty();
            entries.extend(
                page.items
                    .into_iter()
                    .filter_map(|item| if let DiffItem::Entry(entry) = item { Some(entry) } else { None }),
            );
            if is_last || entries.len() >= count {
                return Ok(entries);
            }
            after = entries.last().map(|last| PathPrefix::new(last.path.as_str())).transpose()?;
        }
    }

    /// Returns the folder for a name without a slash, if something in it differs and no object of that name does.
    async fn meant(&self, visit: &Visit, name: PathPrefix) -> Result<PathPrefix> {
        let folder = PathPrefix::new(format!("{name}/")).ok();
        let Some(folder) = folder.filter(|_| !name.is_empty() && !name.as_str().ends_with('/')) else {
            return Ok(name);
        };
        let is_folder = !self.paths(visit, &folder, None, 1).await?.is_empty()
            && self
                .paths(visit, &name, None, 1)
                .await?
                .iter()
                .all(|first| first.path.as_str() != name.as_str());
        Ok(if is_folder { folder } else { name })
    }

    /// Returns the words for changes that the user cannot see; `None` if there are none.
    async fn hidden(&self, visit: &Visit) -> Result<Option<&'static str>> {
        if visit.sees_all(self.left.base()) && visit.sees_all(self.right.base()) {
            return Ok(None);
        }
        if self.right.view() == View::Staged {
            return Ok(Some(MAYBE_HIDDEN));
        }
        let mut asked = CompareRefs::new(visit.repository().clone(), self.right.clone(), self.left.clone());
        asked.two_dot = self.mode == DiffMode::TwoDot;
        let compared =
            within(HIDDEN_SECONDS, "the comparison", visit.call(Service::compare_refs, asked)).await;
        Ok(match unless(Code::DeadlineExceeded, compared)? {
            Some(comparison) => comparison.has_hidden_changes.then_some(HIDDEN),
            None => Some(MAYBE_HIDDEN),
        })
    }

    /// Returns the page that shows how one object has changed.
    pub(crate) fn link(&self, visit: &Visit, path: &str) -> Option<Link> {
        self.change_link(visit, path, Resource::Object)
    }

    /// Returns the page that shows how the rows of a folder have changed.
    pub(super) fn table_link(&self, visit: &Visit, folder: &str) -> Option<Link> {
        Some(self.change_link(visit, folder, Resource::Prefix)?.with("view", "table"))
    }

    fn change_link<'a>(
        &'a self,
        visit: &'a Visit,
        path: &'a str,
        resource: fn(&'a str, &'a str, &'a str) -> Resource<'a>,
    ) -> Option<Link> {
        let may = |side: &'a RefExpression| {
            visit.may(Action::ReadObject, resource(visit.repository().as_str(), side.base(), path))
        };
        let page = visit.link("change").with("old", &self.left).with("new", &self.right).with("path", path);
        let page = page.with("branch", visit.query.get("branch"));
        let merge = if self.mode == DiffMode::ThreeDot { "1" } else { "" };
        (may(&self.left) && may(&self.right)).then(|| page.with("merge", merge).with("ref", &self.source))
    }
}

/// Makes the rows of one folder.
struct Rows<'a> {
    visit: &'a Visit,
    sides: &'a Sides,
    prefix: PathPrefix,
    /// This page without a folder.
    root: Link,
}

impl Rows<'_> {
    /// Returns the folder directly below the prefix that a path is in.
    fn folder_of<'p>(&self, path: &'p str) -> Option<&'p str> {
        let start = self.prefix.as_str().len();
        path.get(start..)?.find('/').map(|slash| &path[..=start + slash])
    }

    fn folder(&self, path: &str, counts: Option<Counts>) -> Row {
        let (name, link) =
            (one_line(&path[self.prefix.as_str().len()..]), Some(self.root.with("path", path)));
        let (kind, size) = (None, String::new());
        Row {
            path: path.to_owned(),
            name,
            slot: slot(path),
            link,
            kind,
            size,
            counts,
            is_conflict: false,
            is_nested: false,
            fingerprint: None,
            moved: None,
        }
    }

    fn object(&self, entry: &DiffEntry) -> Row {
        let (path, folder) = (entry.path.as_str(), self.folder_of(entry.path.as_str()));
        let name = &path[folder.unwrap_or(self.prefix.as_str()).len()..];
        let sizes = [&entry.left, &entry.right].into_iter().flatten().map(catalog::size_of);
        Row {
            path: path.to_owned(),
            name: if name.is_empty() { "(the folder itself)".to_owned() } else { one_line(name) },
            slot: slot(path),
            link: self.sides.link(self.visit, path),
            kind: Some(match entry.kind {
                DiffKind::Added => "added",
                DiffKind::Changed => "changed",
                DiffKind::Removed => "removed",
            }),
            size: sizes.collect::<Vec<_>>().join(" → "),
            counts: None,
            is_conflict: entry.conflict,
            is_nested: folder.is_some(),
            fingerprint: Some(fingerprint(entry)),
            moved: None,
        }
    }

    /// Returns every path, below the sum of its folder.
    fn all(&self, entries: &[DiffEntry]) -> Vec<Row> {
        let (mut rows, mut moves) = (Vec::new(), moves(entries));
        for group in entries
            .chunk_by(|one, next| self.folder_of(one.path.as_str()) == self.folder_of(next.path.as_str()))
        {
            rows.extend(
                self.folder_of(group[0].path.as_str())
                    .map(|folder| self.folder(folder, Some(Counts::of(group)))),
            );
            rows.extend(
                group
                    .iter()
                    .map(|entry| Row { moved: moves.remove(entry.path.as_str()), ..self.object(entry) }),
            );
        }
        rows
    }

    /// Tables are found among `entries`, the first changes of the page, also if the list only has their folders.
    fn previews(&self, entries: &[DiffEntry], rows: &[Row]) -> Previews {
        let objects = rows.iter().filter(|row| !row.path.ends_with('/'));
        let listed = objects.map(|row| (row.path.as_str(), row.moved.is_none()));
        Previews::of(
            self.visit,
            self.sides,
            listed.chain(entries.iter().map(|entry| (entry.path.as_str(), false))),
        )
    }

    fn as_table(&self, rows: &[Row]) -> Option<Link> {
        let is_table =
            self.prefix.as_str().ends_with('/') && rows.iter().any(|row| suggests_table(&row.name));
        self.sides.table_link(self.visit, self.prefix.as_str()).filter(|_| is_table)
    }

    /// Returns the position behind a row.
    fn behind(&self, path: &str) -> Result<PathPrefix> {
        let end = self
            .folder_of(path)
            .map(|folder| format!("{folder}{}", char::MAX))
            .filter(|end| end.as_str() > path);
        PathPrefix::new(end.as_deref().unwrap_or(path))
    }

    /// Returns the objects and folders directly below the prefix, up to one more than a page.
    async fn direct(&self, mut entries: Vec<DiffEntry>) -> Result<Vec<Row>> {
        let mut rows: Vec<Row> = Vec::new();
        loop {
            for entry in &entries {
                match self.folder_of(entry.path.as_str()) {
                    Some(folder) if rows.last().is_some_and(|last| last.path == folder) => {}
                    Some(folder) => rows.push(self.folder(folder, None)),
                    None => rows.push(self.object(entry)),
                }
            }
            let Some(last) = entries.get(ROWS).filter(|_| rows.len() <= ROWS) else { return Ok(rows) };
            entries = self
                .sides
                .paths(self.visit, &self.prefix, Some(self.behind(last.path.as_str())?), ROWS + 1)
                .await?;
        }
    }

    async fn count(&self, rows: &mut [Row], after: Option<PathPrefix>) -> Result<()> {
        let asked = ListDiff {
            delimiter: Some("/".to_owned()),
            ..self.sides.request(self.visit, &self.prefix, after, ROWS)
        };
        for item in
            within(60, "counting the changes", self.visit.call(Service::list_diff, asked)).await?.items
        {
            if let DiffItem::CommonPrefix(PrefixChanges { prefix, added, removed, changed, conflicts }) = item
                && let Some(row) = rows.iter_mut().find(|row| row.path == prefix.as_str())
            {
                row.counts = Some(Counts { added, changed, removed, conflicts });
            }
        }
        Ok(())
    }
}

impl ChangeList {
    /// Lists the changes in the folder that the request names. Its links add to `root`, which must name the same sides.
    pub(crate) async fn of(visit: &Visit, sides: &Sides, root: Link) -> Result<Self> {
        let (prefix, after) = (sides.meant(visit, visit.query.prefix("path")?).await?, visit.query.after()?);
        let maker = Rows { visit, sides, prefix, root };
        let start = after.as_ref().map(|after| maker.behind(after.as_str())).transpose()?;
        let entries = sides.paths(visit, &maker.prefix, start, ROWS + 1).await?;
        let hidden = sides.hidden(visit).await?;
        let title = if hidden.is_some() { "Changes that you may see" } else { "All changes" };
        let crumbs = Crumbs::new(title, maker.prefix.as_str(), &maker.root);
        if entries.len() <= ROWS && after.is_none() {
            let (rows, total, pager) = (maker.all(&entries), Some(Counts::of(&entries)), Pager::default());
            let (previews, as_table) = (maker.previews(&entries, &rows), maker.as_table(&rows));
            return Ok(Self {
                crumbs,
                rows,
                total,
                hidden,
                is_selectable: false,
                details: None,
                pager,
                previews,
                as_table,
            });
        }
        let mut rows = maker.direct(entries.clone()).await?;
        let folder = maker.root.with("path", &maker.prefix);
        let pager = Pager {
            first: after.is_some().then(|| folder.clone()),
            next: (rows.len() > ROWS).then(|| folder.with("after", &rows[ROWS - 1].path)),
        };
        rows.truncate(ROWS);
        let is_counted = visit.query.has("details");
        if is_counted {
            maker.count(&mut rows, after).await?;
        }
        let details = (!is_counted && rows.iter().any(|row| row.kind.is_none()))
            .then(|| folder.with("after", visit.query.get("after")).with("details", 1));
        let (previews, as_table) = (maker.previews(&entries, &rows), maker.as_table(&rows));
        Ok(Self {
            crumbs,
            rows,
            total: None,
            hidden,
            is_selectable: false,
            details,
            pager,
            previews,
            as_table,
        })
    }

    pub(crate) fn selectable(self, is_selectable: bool) -> Self {
        Self { is_selectable, ..self }
    }

    /// Gives its root folder another title.
    pub(super) fn rename(&mut self, title: &str) {
        title.clone_into(self.crumbs.above.first_mut().map_or(&mut self.crumbs.last, |(root, _)| root));
    }

    /// Returns whether it lists the root folder.
    pub(crate) fn is_of_root(&self) -> bool {
        self.crumbs.above.is_empty()
    }

    /// Returns whether the user certainly sees all changes.
    pub(crate) fn is_complete(&self) -> bool {
        self.hidden.is_none()
    }

    /// Returns the [`fingerprint`] of each object that has a row.
    pub(crate) fn fingerprints(&self) -> Vec<&str> {
        self.rows.iter().filter_map(|row| row.fingerprint.as_deref()).collect()
    }

    /// Returns the [`fingerprint`] of each object whose row says that it was moved.
    pub(crate) fn fingerprints_of_moves(&self) -> Vec<&str> {
        self.rows
            .iter()
            .filter(|row| row.moved.is_some())
            .filter_map(|row| row.fingerprint.as_deref())
            .collect()
    }

    /// Returns whether the refs do not differ in any path that the user may list.
    pub(crate) fn is_empty(&self) -> bool {
        self.rows.is_empty() && self.is_of_root() && self.pager.first.is_none()
    }
}
