//! Reading pages.

use std::collections::HashMap;
use std::sync::Arc;

use braid_types::MetarangeId;
use futures::future::{join, join_all};

use crate::{Metarange, PageDescriptor, RangeStore, TreeError};

/// Maximum number of pages of one tree that are read or written concurrently.
pub(crate) const PAGES_AT_ONCE: usize = 16;

/// As [`PAGES_AT_ONCE`], for a caller that keeps all pages that it reads. Its memory does not depend on this.
pub(crate) const KEPT_PAGES_AT_ONCE: usize = 256;

/// Opens a page, and checks it against its descriptor.
pub(crate) async fn open_page(
    store: &dyn RangeStore,
    page: &PageDescriptor,
) -> Result<Arc<Metarange>, TreeError> {
    check_page(page, store.metarange(&page.id).await?)
}

pub(crate) fn check_page(page: &PageDescriptor, opened: Arc<Metarange>) -> Result<Arc<Metarange>, TreeError> {
    match opened.describe(page.id).as_ref() == Some(page) {
        true => Ok(opened),
        false => {
            Err(TreeError::corrupt(page.id, "its totals or its bounds are not those in the page above it"))
        }
    }
}

/// Opens pages in batches.
#[derive(Default)]
pub(crate) struct PageReader {
    batch: HashMap<MetarangeId, Arc<Metarange>>,
    /// The number of batches that were read.
    batches: usize,
}

impl PageReader {
    pub(crate) fn batches(&self) -> usize {
        self.batches
    }

    /// Opens a page. If that takes a read, the pages `ahead` are read along with it. Their errors wait until they are opened.
    pub(crate) async fn open(
        &mut self,
        store: &dyn RangeStore,
        page: &PageDescriptor,
        ahead: impl FnOnce() -> Vec<MetarangeId>,
    ) -> Result<Arc<Metarange>, TreeError> {
        if !self.batch.contains_key(&page.id) {
            self.batches += 1;
            let mut ahead = ahead();
            ahead.sort_unstable();
            ahead.dedup();
            self.batch.retain(|id, _| ahead.contains(id));
            ahead.retain(|id| *id != page.id && !self.batch.contains_key(id));
            let reads: Vec<_> = ahead.iter().map(|id| store.metarange(id)).collect();
            let (opened, others) = join(store.metarange(&page.id), join_all(reads)).await;
            self.batch.extend(ahead.into_iter().zip(others).filter_map(|(id, read)| Some((id, read.ok()?))));
            self.batch.insert(page.id, opened?);
        }
        check_page(page, Arc::clone(&self.batch[&page.id]))
    }
}
