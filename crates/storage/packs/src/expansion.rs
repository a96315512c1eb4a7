//! The changes of single paths that a prefix row stands for.

use braid_boxed::boxed;
use braid_types::{Entry, MetarangeId, Result};
use bytes::Bytes;

use crate::touched::Touched;
use crate::{Packs, PathChange, PathSpan, PrefixRow};

/// The trees of a repository.
pub trait Trees: Sync {
    /// Opens a tree, of which nothing from `end` on is needed.
    fn open(&self, tree: MetarangeId, end: Option<Bytes>) -> Box<dyn TreeReader>;
}

/// Reads a tree in order. A missing or damaged file must be an error, and never the end.
#[boxed]
pub trait TreeReader: Send {
    /// Moves to just before the first path at or after this one.
    async fn seek(&mut self, path: &[u8]) -> Result<()>;

    /// Returns the next path with its entry.
    async fn next(&mut self) -> Result<Option<(Bytes, Entry)>>;
}

/// The changes of one row within a span, by path.
pub(crate) struct Expansion<'a> {
    row: &'a PrefixRow,
    span: PathSpan,
    witness: Box<dyn TreeReader>,
    on_route: Touched<'a>,
}

impl<'a> Expansion<'a> {
    pub(crate) async fn open(
        packs: &'a Packs,
        trees: &dyn Trees,
        row: &'a PrefixRow,
        span: &PathSpan,
    ) -> Result<Self> {
        let span = span.intersection(&row.span());
        let on_route = Touched::open(packs, row.route.legs(), &span).await?;
        let mut witness = trees.open(row.change.tree, span.end.clone());
        witness.seek(&span.start).await?;
        Ok(Self { row, span, witness, on_route })
    }

    /// Moves forwards.
    pub(crate) async fn skip_to(&mut self, path: &[u8]) -> Result<()> {
        self.witness.seek(path).await
    }

    pub(crate) async fn next(&mut self) -> Result<Option<PathChange>> {
        while let Some((path, entry)) = self.witness.next().await?
            && self.span.reaches(&path)
        {
            match self.on_route.first_from(&path).await?.filter(|changed| changed.contains(&path)) {
                None => return Ok(Some(self.row.change_of(&path, entry))),
                // A seek past one path would only end the reading ahead.
                Some(changed) if changed.start == path => {}
                Some(PathSpan { end: Some(end), .. }) if self.span.reaches(&end) => {
                    self.skip_to(&end).await?;
                }
                Some(_) => break,
            }
        }
        Ok(None)
    }
}
