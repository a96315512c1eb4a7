//! What takes the space of a repository.

use std::fmt;

use braid_client::{RepositorySpace, SpaceAmount};
use braid_types::RepositoryName;
use serde::Serialize;

use super::gc::RecentView;
use crate::text::{Count, Size, WholeSeconds};

#[derive(Clone, Copy, Serialize)]
struct PartView {
    objects: u64,
    bytes: u64,
}

impl From<SpaceAmount> for PartView {
    fn from(SpaceAmount { objects, bytes }: SpaceAmount) -> Self {
        Self { objects, bytes }
    }
}

/// The parts that add up to the total.
#[derive(Serialize)]
struct StoredParts {
    current: PartView,
    tagged: PartView,
    uncommitted: PartView,
    history: PartView,
    recent: RecentView,
    garbage: PartView,
    lent: PartView,
    own_files: PartView,
    other: PartView,
}

#[derive(Serialize)]
struct PartsElsewhere {
    imported: PartView,
    borrowed: PartView,
    inline: PartView,
}

#[derive(Serialize)]
pub(crate) struct SpaceView {
    #[serde(skip)]
    repository: RepositoryName,
    total: PartView,
    parts: StoredParts,
    elsewhere: PartsElsewhere,
    keeps_all_commits: bool,
    is_held: bool,
    /// Show sizes as plain numbers.
    #[serde(skip)]
    in_bytes: bool,
}

impl SpaceView {
    pub(crate) fn new(repository: RepositoryName, space: &RepositorySpace, in_bytes: bool) -> Self {
        Self {
            repository,
            total: space.total.into(),
            parts: StoredParts {
                current: space.current.into(),
                tagged: space.tagged.into(),
                uncommitted: space.uncommitted.into(),
                history: space.history.into(),
                recent: space.recent.into(),
                garbage: space.garbage.into(),
                lent: space.lent.into(),
                own_files: space.own_files.into(),
                other: space.other.into(),
            },
            elsewhere: PartsElsewhere {
                imported: space.imported.into(),
                borrowed: space.borrowed.into(),
                inline: space.inlined.into(),
            },
            keeps_all_commits: space.keeps_all_commits,
            is_held: space.is_held,
            in_bytes,
        }
    }

    fn format_line(&self, part: PartView, label: &str) -> String {
        let size = if self.in_bytes { part.bytes.to_string() } else { Size(part.bytes).to_string() };
        let objects = Count(part.objects, "object").to_string();
        format!("{size:>12}  {objects:>16}  {label}")
    }

    fn format_unless_empty(&self, part: PartView, label: &str) -> Option<String> {
        (part.objects > 0).then(|| self.format_line(part, label))
    }

    fn list_stored_parts(&self) -> Vec<String> {
        let parts = &self.parts;
        let recent = PartView { objects: parts.recent.objects, bytes: parts.recent.bytes };
        let lines = [
            Some(self.format_line(parts.current, "current data, in the heads of branches")),
            self.format_unless_empty(parts.tagged, "older data that tags keep"),
            Some(self.format_line(parts.history, "history, only in older commits")),
            Some(self.format_line(parts.uncommitted, "uncommitted data")),
            Some(self.format_line(parts.garbage, "waits for GC")),
            self.format_unless_empty(recent, "waits for GC, but is too recent to delete"),
            self.format_unless_empty(parts.lent, "kept for other repositories or the latest dump"),
            self.format_unless_empty(parts.other, "other data, which GC leaves alone"),
            Some(self.format_line(parts.own_files, "Braid's own files, such as trees")),
            Some(self.format_line(self.total, &format!("in the bucket for braid://{}", self.repository))),
        ];
        lines.into_iter().flatten().collect()
    }

    fn list_parts_elsewhere(&self) -> Vec<String> {
        let PartsElsewhere { imported, borrowed, inline } = self.elsewhere;
        let lines = [
            self.format_unless_empty(imported, "imported data, stored elsewhere"),
            self.format_unless_empty(borrowed, "data of other repositories, stored there"),
            self.format_unless_empty(inline, "inline data, stored with the metadata"),
        ];
        lines.into_iter().flatten().collect()
    }

    fn list_next_steps(&self) -> Vec<String> {
        let (name, parts) = (&self.repository, &self.parts);
        if self.is_held {
            return vec![format!(
                "the repository has a legal hold, so GC cannot run: see `braid erase hold list {name}`"
            )];
        }
        let mut steps = Vec::new();
        if self.keeps_all_commits {
            steps.push(format!("there are no retention rules, so history is kept for ever: try one with `braid gc plan {name} --days 30`"));
        } else if parts.history.objects > 0 {
            steps.push(format!(
                "`braid gc plan {name} --days DAYS` shows how much history a shorter rule would free"
            ));
        }
        if parts.garbage.objects > 0 {
            steps.push(format!("`braid gc run {name}` puts what waits for GC into quarantine; a run a day later deletes what no backup needs"));
        }
        steps.extend(parts.recent.until.iter().map(|until| {
            format!("what is too recent can all enter the quarantine from {}", WholeSeconds(until))
        }));
        steps
    }
}

impl fmt::Display for SpaceView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sections = [self.list_stored_parts(), self.list_parts_elsewhere(), self.list_next_steps()];
        let sections: Vec<_> =
            sections.iter().filter(|lines| !lines.is_empty()).map(|lines| lines.join("\n")).collect();
        f.write_str(&sections.join("\n\n"))
    }
}
