//! Writing real and thinned trees.

use std::ops::Range;
use std::sync::Arc;

use anyhow::Context;
use braid_tree::{
    Bounds, Pool, RangeStore, RecordEncoder, TreeFormat, TreeId, build, ranges_within, write_tree,
};
use futures::stream;

use super::layout::Layout;
use super::thin_ranges::ThinRanges;
use crate::data::{self, Addresses, Uploads};

/// The mean number of entries in a real range.
const RANGE_ENTRIES: usize = 7080;

/// Whether a tree has all of its entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Real,
    Thinned,
    /// Thinned, with uploads in place of imported objects.
    Uploaded,
}

impl Kind {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Real => "real",
            Self::Thinned => "thinned",
            Self::Uploaded => "uploaded",
        }
    }
}

/// Writes trees in the format of new repositories. Each method returns a tree and the number of its ranges.
pub(super) struct TreeWriter {
    store: Arc<dyn RangeStore>,
    pool: Pool,
    format: TreeFormat,
    layout: Layout,
}

impl TreeWriter {
    pub(super) fn new(store: Arc<dyn RangeStore>, layout: Layout) -> anyhow::Result<Self> {
        let format = TreeFormat::version(TreeFormat::LATEST).context("the latest version is one")?;
        Ok(Self { store, pool: Pool::new(std::thread::available_parallelism()?.get()), format, layout })
    }

    /// Writes the entries with these indexes.
    pub(super) async fn real(&self, span: Range<usize>) -> anyhow::Result<(TreeId, u64)> {
        let (mut uploads, mut encoder) =
            (Uploads::new(span.start as u64, Addresses::Batched), RecordEncoder::default());
        let records =
            span.map(|index| Ok(encoder.encode(self.layout.path(index).as_bytes(), &uploads.next_entry())));
        let built = build(&self.store, &self.pool, &self.format, stream::iter(records)).await?;
        Ok((built.tree, built.summary.ranges_written))
    }

    /// Writes the kept entries, with thin ranges between them. Only those next to a real range are stored, so an operation
    /// that reads further fails instead of seeming cheap.
    pub(super) async fn thinned(&self, thin: &mut ThinRanges) -> anyhow::Result<(TreeId, u64)> {
        let (mut ranges, mut end) = (Vec::new(), 0);
        for kept in self.layout.kept() {
            let gap: Vec<_> = cut(end..kept.start).into_iter().map(|span| thin.add(span)).collect();
            for range in [gap.first(), gap.last()].into_iter().flatten() {
                self.store.put_range(&range.id, thin.file(&range.id).context("it was just added")?).await?;
            }
            ranges.extend(gap);
            end = kept.end;
            let (tree, _) = self.real(kept).await?;
            ranges.extend(ranges_within(&*self.store, tree, Bounds::default()).await?);
        }
        let count = ranges.len() as u64;
        Ok((write_tree(&self.store, &self.pool, &self.format, ranges).await?, count))
    }
}

/// Cuts entries into spans of about the length of ranges. The lengths vary, or descriptors would compress too well.
fn cut(entries: Range<usize>) -> Vec<Range<usize>> {
    let count = entries.len() / RANGE_ENTRIES;
    let shifts = data::noise(entries.start as u64, count);
    let inner =
        (1..count).map(|number| entries.start + number * RANGE_ENTRIES + 11 * usize::from(shifts[number]));
    let cuts: Vec<_> = [entries.start].into_iter().chain(inner).chain([entries.end]).collect();
    cuts.windows(2).map(|pair| pair[0]..pair[1]).filter(|span| !span.is_empty()).collect()
}
