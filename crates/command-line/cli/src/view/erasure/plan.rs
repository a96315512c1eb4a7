//! What an erasure covers, and what it leaves.

use std::fmt;

use braid_client::{ErasureObject, ErasureRef, ErasureRemnant, ErasureReport};
use serde::Serialize;

use crate::text::{Count, Plain, Size};

/// The number of items in each list of a shortened plan.
const SHORT_LIST: usize = 20;

/// A plan, or what a receipt lists.
#[derive(Default, Serialize)]
pub(crate) struct ErasurePlan {
    pub(crate) digest: String,
    files: u64,
    bytes: u64,
    repositories: Vec<String>,
    pub(crate) needs_approval: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) legal_hold: Option<String>,
    content_remains: bool,
    pub(super) verdict: Option<String>,
    objects: Vec<ObjectLine>,
    refs: Vec<RefLine>,
    pub(super) remnants: Vec<RemnantLine>,
}

impl ErasurePlan {
    pub(crate) fn add(&mut self, report: ErasureReport) {
        self.objects.extend(report.object.map(ObjectLine::from));
        self.refs.extend(report.reference.map(RefLine::from));
        self.remnants.extend(report.remnant.map(RemnantLine::from));
        if let Some(summary) = report.summary {
            self.digest = summary.plan_digest;
            self.files = summary.files;
            self.bytes = summary.bytes;
            self.repositories = summary.repositories;
            self.needs_approval = summary.needs_approval;
            self.legal_hold = summary.legal_hold;
            self.content_remains = summary.content_remains;
            self.verdict = Some(summary.verdict).filter(|verdict| !verdict.is_empty());
        }
    }

    /// Returns a text such as `3 object versions (2 files, 1.0 KiB) in lake, pond`.
    pub(crate) fn totals(&self) -> String {
        let objects = Count(self.objects.len() as u64, "object version");
        let repositories = self.repositories.join(", ");
        format!("{objects} ({}, {}) in {}", Count(self.files, "file"), Size(self.bytes), Plain(&repositories))
    }

    /// Objects that the user has not named have their own list, so that shortening never hides all of them.
    pub(super) fn write_objects_and_refs(
        &self,
        f: &mut fmt::Formatter<'_>,
        rest_in: Option<&str>,
    ) -> fmt::Result {
        let (selected, others): (Vec<_>, Vec<_>) =
            self.objects.iter().partition(|object| object.relation == "selected");
        write_list(f, "selected", &selected, rest_in)?;
        write_list(f, "the same data, by a move, copy or link", &others, rest_in)?;
        write_list(f, "refs", &self.refs, rest_in)
    }
}

pub(super) fn write_remnants<'a>(
    f: &mut fmt::Formatter<'_>,
    remnants: impl Iterator<Item = &'a RemnantLine>,
    rest_in: Option<&str>,
) -> fmt::Result {
    let (with_content, others): (Vec<_>, Vec<_>) = remnants.partition(|remnant| remnant.has_content);
    write_list(f, "not covered", &others, rest_in)?;
    let (unknown, known): (Vec<_>, Vec<_>) = with_content.into_iter().partition(|remnant| remnant.is_unknown);
    write_list(f, "content that may remain", &unknown, rest_in)?;
    write_list(f, "content that remains", &known, rest_in)
}

/// Writes a list under its title. With `rest_in`, a long one is shortened and names that command.
fn write_list(
    f: &mut fmt::Formatter<'_>,
    title: &str,
    items: &[impl fmt::Display],
    rest_in: Option<&str>,
) -> fmt::Result {
    if items.is_empty() {
        return Ok(());
    }
    writeln!(f, "{title}:")?;
    for (index, item) in items.iter().enumerate() {
        if let Some(command) = rest_in.filter(|_| index == SHORT_LIST) {
            return writeln!(f, "  and {} more, which {command} lists", items.len() - index);
        }
        writeln!(f, "  {}", Plain(&item.to_string()))?;
    }
    Ok(())
}

#[derive(Serialize)]
struct ObjectLine {
    repository: String,
    path: String,
    address: String,
    size: u64,
    checksum: String,
    relation: String,
    storage: String,
    refs: Vec<String>,
    erased_by: Option<String>,
}

impl From<ErasureObject> for ObjectLine {
    fn from(object: ErasureObject) -> Self {
        let ErasureObject {
            repository,
            path,
            address,
            size,
            checksum,
            relation,
            storage,
            refs,
            erased_by,
            ..
        } = object;
        let erased_by = erased_by.map(|id| id.to_hex());
        Self { repository, path, address, size, checksum, relation, storage, refs, erased_by }
    }
}

impl fmt::Display for ObjectLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = if self.path.is_empty() { "(no path)" } else { &self.path };
        // Files of tables have no checksum, and share one path.
        let version =
            if self.checksum.is_empty() || self.path.is_empty() { &self.address } else { &self.checksum };
        write!(f, "{}  {path}  {}  {version}  ", self.repository, Size(self.size))?;
        match self.refs.is_empty() {
            true => f.write_str("only in history")?,
            false => write!(f, "on {}", self.refs.join(", "))?,
        }
        if self.storage != "upload" {
            write!(f, "  ({})", self.storage)?;
        }
        self.erased_by.iter().try_for_each(|id| write!(f, "  (already erased by {id})"))
    }
}

#[derive(Serialize)]
struct RefLine {
    repository: String,
    name: String,
    kind: String,
    objects: u64,
}

impl From<ErasureRef> for RefLine {
    fn from(ErasureRef { repository, name, kind, objects, .. }: ErasureRef) -> Self {
        Self { repository, name, kind, objects }
    }
}

impl fmt::Display for RefLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}  {} {}  {}", self.repository, self.kind, self.name, Count(self.objects, "object"))
    }
}

#[derive(Serialize)]
pub(super) struct RemnantLine {
    kind: String,
    subject: String,
    what: String,
    pub(super) has_content: bool,
    is_unknown: bool,
}

impl From<ErasureRemnant> for RemnantLine {
    fn from(ErasureRemnant { kind, subject, what, has_content, is_unknown, .. }: ErasureRemnant) -> Self {
        Self { kind, subject, what, has_content, is_unknown }
    }
}

impl fmt::Display for RemnantLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let space = if self.subject.is_empty() { "" } else { " " };
        write!(f, "{}{space}{}: {}", self.kind, self.subject, self.what)
    }
}
