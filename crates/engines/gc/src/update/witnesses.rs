//! Witnesses: trees that are live before and after an update, and so prove the same of all their files.
//!
//! A changed page lists hundreds of files, whose counts are scattered over the ledger. The page at the same place in a neighbouring
//! commit lists nearly all of them, and reading it saves their lookups. The choice of witnesses affects only the cost.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_tree::{FileId, MetarangeKind};
use braid_types::{MetarangeId, Result};
use futures::{StreamExt, stream};

use super::{Change, Scope};
use crate::tree_reader::READ_AHEAD;

/// However little memory there is, one path of pages through a tree must fit.
const FEWEST_FILES: usize = 8_192;

#[derive(Default)]
pub(super) struct Witnesses {
    /// The files that stay live.
    files: HashSet<FileId>,
    /// The pages among them, by level and first key.
    pages: BTreeMap<MetarangeKind, BTreeMap<Vec<u8>, MetarangeId>>,
    most_files: usize,
}

impl Witnesses {
    pub(super) async fn of_trees(
        scope: &Scope<'_>,
        trees: BTreeSet<MetarangeId>,
        most_files: usize,
    ) -> Result<Self> {
        let mut witnesses = Self { most_files: most_files.max(FEWEST_FILES), ..Self::default() };
        witnesses.read(scope, trees).await?;
        Ok(witnesses)
    }

    pub(super) fn have(&self, file: FileId) -> bool {
        self.files.contains(&file)
    }

    /// Reads the pages that are at the places of these changed ones.
    pub(super) async fn follow(
        &mut self,
        scope: &Scope<'_>,
        kind: MetarangeKind,
        changed: &[(MetarangeId, Change)],
    ) -> Result<()> {
        let pages = self.pages.remove(&kind).unwrap_or_default();
        let mut nearest = BTreeSet::new();
        for (_, change) in changed {
            let before = pages.range(..=change.min_key.clone()).next_back();
            nearest.extend(before.or(pages.first_key_value()).map(|(_, page)| *page));
        }
        self.read(scope, nearest).await
    }

    #[boxed]
    async fn read(&mut self, scope: &Scope<'_>, ids: BTreeSet<MetarangeId>) -> Result<()> {
        let reader = scope.sources.reader;
        let mut reads = stream::iter(ids).map(|id| reader.metarange(id)).buffered(READ_AHEAD);
        while self.files.len() < self.most_files
            && let Some(read) = reads.next().await
        {
            // The ledger knows what an unreadable witness would have told.
            let Ok(Some((metarange, _))) = read else { continue };
            for (file, min_key) in metarange.files() {
                self.files.insert(file);
                if let FileId::Metarange(page) = file {
                    self.pages.entry(MetarangeKind::of(&page)).or_default().insert(min_key.to_vec(), page);
                }
            }
            scope.progress.step(1).await?;
        }
        Ok(())
    }
}
