//! A stream about an erasure, cut down to what a page can show. Each kind of item has its own limit, so that a long list
//! of expected items cannot hide a surprising one.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use askama::Template;
use braid_metadata::Batches;
use braid_types::{Code, Error, Result};
use braid_wire::{
    Erasure, ErasureFinding, ErasureObject, ErasureRef, ErasureRemnant, ErasureReport, ErasureSummary,
};
use futures::TryStreamExt;

use crate::format::{counted, number, size};
use crate::visit::ROWS;

/// The first items of a list, and its length.
pub(super) struct Excerpt<T> {
    pub(super) items: Vec<T>,
    pub(super) total: u64,
}

#[derive(Default, Template)]
#[template(path = "erasure_report.html")]
pub(super) struct Report {
    selected: Excerpt<ErasureObject>,
    /// The objects that share the data of selected ones, or are copies of them.
    related: Excerpt<ErasureObject>,
    refs: Excerpt<ErasureRef>,
    /// By kind. Those with content come first.
    remnants: BTreeMap<(Reverse<bool>, bool, String), Excerpt<ErasureRemnant>>,
    pub(super) faults: Excerpt<ErasureFinding>,
    pub(super) notes: Excerpt<ErasureFinding>,
    pub(super) summary: ErasureSummary,
    /// Whether the remnants are facts instead of a forecast.
    pub(super) is_finished: bool,
}

impl<T> Default for Excerpt<T> {
    fn default() -> Self {
        Self { items: Vec::new(), total: 0 }
    }
}

impl<T> Excerpt<T> {
    fn push(&mut self, item: T) {
        self.total += 1;
        if self.items.len() < ROWS {
            self.items.push(item);
        }
    }

    /// Returns the number of items that are left out, if there are any.
    fn omitted(&self) -> Option<String> {
        Some(self.total - self.items.len() as u64).filter(|count| *count > 0).map(number)
    }
}

impl Report {
    /// Reads a stream that ends with a summary.
    pub(super) async fn read(mut batches: Batches<ErasureReport>) -> Result<Self> {
        let mut report = Self::default();
        let mut summary = None;
        while let Some(batch) = batches.try_next().await? {
            for mut item in batch {
                summary = item.summary.take().or(summary);
                report.add(item);
            }
        }
        Ok(Self { summary: summary.ok_or_else(incomplete)?, ..report })
    }

    fn add(&mut self, item: ErasureReport) {
        if let Some(object) = item.object {
            let list = if object.relation == "selected" { &mut self.selected } else { &mut self.related };
            list.push(object);
        }
        if let Some(reference) = item.reference {
            self.refs.push(reference);
        }
        if let Some(remnant) = item.remnant {
            self.remnants
                .entry((Reverse(remnant.has_content), remnant.is_unknown, remnant.kind.clone()))
                .or_default()
                .push(remnant);
        }
        if let Some(finding) = item.finding {
            let list = if finding.is_fault { &mut self.faults } else { &mut self.notes };
            list.push(finding);
        }
    }

    fn objects(&self) -> [(&'static str, &Excerpt<ErasureObject>); 2] {
        [("Selected objects", &self.selected), ("Included because they have the same data", &self.related)]
    }

    fn findings(&self) -> [(&'static str, &Excerpt<ErasureFinding>); 2] {
        [("Faults", &self.faults), ("Notes", &self.notes)]
    }

    fn amount(&self) -> String {
        let ErasureSummary { bytes, files, objects, .. } = self.summary;
        format!(
            "{} in {}, used by {}",
            size(bytes),
            counted(files, "file"),
            counted(objects, "object version")
        )
    }

    fn spans_repositories(&self) -> bool {
        self.summary.repositories.len() > 1
    }
}

/// Reads the stream of a start or an approval to its end, and returns the erasure.
pub(super) async fn started(mut batches: Batches<ErasureReport>) -> Result<Erasure> {
    let mut erasure = None;
    while let Some(batch) = batches.try_next().await? {
        erasure = batch.into_iter().find_map(|item| item.erasure).or(erasure);
    }
    erasure.ok_or_else(incomplete)
}

fn incomplete() -> Error {
    Error::new(Code::Unavailable, "", "the answer has ended early: check the list of erasures, and try again")
}

#[cfg(test)]
mod tests {
    use futures::{FutureExt, StreamExt, stream};

    use super::*;

    /// Returns an item of each list, with `text` wherever users or buckets choose the words.
    fn item(text: &str, is_surprising: bool) -> ErasureReport {
        let mut item = ErasureReport::default();
        let object = item.object.insert(ErasureObject::default());
        object.path = text.into();
        object.checksum = text.into();
        object.refs = vec![text.into()];
        object.relation = if is_surprising { "shared" } else { "selected" }.into();
        item.reference.insert(ErasureRef::default()).name = text.into();
        let remnant = item.remnant.insert(ErasureRemnant::default());
        remnant.subject = text.into();
        remnant.what = text.into();
        remnant.kind = if is_surprising { "locked" } else { "inline" }.into();
        let finding = item.finding.insert(ErasureFinding::default());
        finding.subject = text.into();
        finding.what = text.into();
        finding.is_fault = is_surprising;
        item
    }

    fn end() -> ErasureReport {
        ErasureReport { summary: Some(ErasureSummary::default()), ..ErasureReport::default() }
    }

    fn read(items: impl Iterator<Item = ErasureReport> + Send + 'static) -> Result<Report> {
        Report::read(stream::iter(items).map(|item| Ok(vec![item])).boxed()).now_or_never().unwrap()
    }

    #[test]
    fn the_largest_plan_makes_a_small_page_that_shows_its_last_surprise() {
        let usual = std::iter::repeat_n(item("usual", false), 199_999);
        let html = read(usual.chain([item("surprise", true), end()])).unwrap().to_string();
        assert!(html.len() < 100_000, "{}", html.len());
        assert_eq!(html.matches("199,949 more").count(), 3);
        // The path, checksum and ref of the object, and two texts each of the remnant and the fault.
        assert_eq!(html.matches("surprise").count(), 7);
    }

    #[test]
    fn the_text_of_a_report_stays_text() {
        let html = read([item("\"><script>\n", true), end()].into_iter()).unwrap().to_string();
        assert!(html.contains("&lt;script&gt;⟨U+000A⟩") && !html.contains("<script"), "{html}");
    }

    #[test]
    fn a_report_without_its_summary_is_not_shown() {
        assert!(read([item("a", false)].into_iter()).is_err());
    }
}
