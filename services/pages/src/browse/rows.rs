//! A page of the rows of a file, a table, or a folder of such files.

use askama::Template;
use braid_metadata::{ReadRows, Service, TablesRequests};
use braid_preview::{Kind, Table};
use braid_tables::delta::{LOG, LogFile};
use braid_types::{Code, PathPrefix, Result};

use super::preview::Preview;
use crate::change::uncommitted;
use crate::format::number;
use crate::link::Link;
use crate::place::{Bar, RepositoryRef, parent};
use crate::problem::sentence;
use crate::read_options;
use crate::visit::{Answer, Visit};

/// Number of rows on a page.
const ROWS: u64 = 100;

#[derive(Template)]
#[template(path = "rows.html")]
pub(crate) struct Rows {
    pub(crate) table: Table,
    offset: u64,
    /// The address of the first page.
    first: Link,
}

impl Rows {
    /// Reads the page that the address names. Further pages stay at the place's commit, unless that lacks the rows.
    pub(crate) async fn read(place: &RepositoryRef<'_>, path: &str, is_uncommitted: bool) -> Result<Self> {
        let visit = place.visit;
        let offset = visit.query.number("after")?.unwrap_or(0);
        let asked = ReadRows {
            repository: visit.repository().clone(),
            reference: place.reference.clone(),
            path: PathPrefix::new(path)?,
            options: read_options::parse(&visit.query)?,
            offset,
            limit: ROWS as usize,
        };
        let table = visit.call(Service::read_rows, asked).await?;
        let reference = if is_uncommitted { place.reference.to_string() } else { place.commit.to_hex() };
        Ok(Self {
            table,
            offset,
            first: visit.here_without(&["after", "details", "ref"]).with("ref", reference),
        })
    }

    fn end(&self) -> u64 {
        self.offset.saturating_add(self.table.rows.len() as u64)
    }

    fn numbered(&self) -> impl Iterator<Item = (&Vec<Option<String>>, u64)> {
        self.table.rows.iter().zip(self.offset.saturating_add(1)..=self.end())
    }

    fn position(&self) -> String {
        if self.table.rows.is_empty() {
            return format!("No rows are shown after row {}", number(self.offset));
        }
        let total = self.table.row_count.map(|rows| format!(" of {}", number(rows))).unwrap_or_default();
        format!("Rows {} to {}{total}", number(self.offset + 1), number(self.end()))
    }

    fn pages(&self) -> Vec<(&'static str, Link)> {
        let has_more = self.table.has_more && !self.table.rows.is_empty();
        let last = self.table.row_count.map(|rows| rows.saturating_sub(1) / ROWS * ROWS);
        let offsets = [
            ("First", (self.offset > ROWS).then_some(0)),
            ("Previous", (self.offset > 0).then(|| self.offset.saturating_sub(ROWS))),
            ("Next", has_more.then(|| self.end())),
            ("Last", last.filter(|last| has_more && *last > self.end())),
        ];
        offsets
            .into_iter()
            .filter_map(|(label, offset)| Some((label, self.first.with("after", offset?))))
            .collect()
    }
}

#[derive(Template)]
#[template(path = "folder_rows.html")]
struct Page {
    bar: Bar,
    files: Link,
    preview: Preview,
}

/// Shows a folder as one table.
pub(crate) async fn show(visit: &Visit) -> Answer {
    let (place, path) = (&visit.place().await?, visit.query.get("path"));
    let is_uncommitted = uncommitted::has_any(place, path).await?;
    let preview = match Rows::read(place, path, is_uncommitted).await {
        Err(error) if error.code() == Code::InvalidArgument => Preview::message(&sentence(&error)),
        rows => Preview::rows(rows?),
    };
    let page =
        Page { bar: place.bar("", path).unpinned_if(is_uncommitted), files: place.path_link(path), preview };
    visit.page(&page.bar.crumbs.last, &page)
}

fn is_parquet(path: &str) -> bool {
    Kind::of(path, "") == Kind::Parquet
}

/// Returns whether the name of a file or a folder suggests that its parent can be read as one table.
pub(crate) fn suggests_table(name: &str) -> bool {
    name == LOG
        || is_parquet(name)
        || Kind::of_part(name).is_some()
        || (name.ends_with('/') && name.contains('='))
}

/// Returns the folder of the table that a file is evidently a part of, by the names that Delta, Hive and query engines give.
pub(crate) fn table_of(path: &str) -> Option<&str> {
    if let Some(file) = LogFile::at(path) {
        return Some(file.table).filter(|table| !table.is_empty());
    }
    let mut folder = parent(path);
    let name = &path[folder.len()..];
    while folder[parent(folder).len()..].contains('=') {
        folder = parent(folder);
    }
    let is_part = Kind::of_part(name).is_some() || is_parquet(name) && folder != parent(path);
    (is_part && !folder.is_empty()).then_some(folder)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_evident_parts_belong_to_a_table() {
        for path in [
            "a/t/part-0.parquet",
            "a/t/part-0.json.gz",
            "a/t/year=1/day=2/x.parquet",
            "a/t/_delta_log/1.json",
        ] {
            assert_eq!(table_of(path), Some("a/t/"), "{path}");
        }
        for path in ["a/users.parquet", "a/day=1/x.csv", "part-0.parquet"] {
            assert_eq!(table_of(path), None, "{path}");
        }
    }
}
