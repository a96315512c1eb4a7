//! An opener for the ranges of consecutive intervals.

use std::collections::HashMap;
use std::sync::Arc;

use braid_types::RangeId;
use futures::FutureExt;
use futures::future::{BoxFuture, Shared, try_join_all};

use crate::range_file::open_described;
use crate::run::Opened;
use crate::{RangeDescriptor, RangeStore, Table, TreeError};

type Opening = Shared<BoxFuture<'static, Result<Table, TreeError>>>;

/// Opens each range only once, even if several trees share it or it extends into the next interval.
pub(crate) struct Opener {
    store: Arc<dyn RangeStore>,
    /// The last ranges of the previous interval.
    recent: Vec<(RangeId, Opening)>,
    opened: u64,
}

impl Opener {
    pub(crate) fn new(store: Arc<dyn RangeStore>) -> Self {
        Self { store, recent: Vec::new(), opened: 0 }
    }

    /// Returns the number of ranges requested from the store.
    pub(crate) fn opened(&self) -> u64 {
        self.opened
    }

    /// Concurrently opens the trees' ranges in an interval.
    pub(crate) fn open<const K: usize>(
        &mut self,
        ranges: [&[RangeDescriptor]; K],
    ) -> BoxFuture<'static, Result<[Vec<Opened>; K], TreeError>> {
        let (mut recent, mut begun) = (Vec::new(), HashMap::new());
        let openings = ranges.map(|ranges| {
            let mut open = |range: &RangeDescriptor| {
                let opening = begun.entry(range.id).or_insert_with(|| self.opening(range));
                (range.clone(), opening.clone())
            };
            let openings: Vec<_> = ranges.iter().map(&mut open).collect();
            recent.extend(openings.last().map(|(range, opening)| (range.id, opening.clone())));
            openings
        });
        self.recent = recent;
        async move {
            let openings = openings.into_iter().map(|openings| {
                try_join_all(
                    openings
                        .into_iter()
                        .map(async |(range, opening)| opening.await.map(|table| Opened { range, table })),
                )
            });
            let opened = try_join_all(openings).await?;
            Ok(opened.try_into().expect("each tree's ranges were opened"))
        }
        .boxed()
    }

    fn opening(&mut self, range: &RangeDescriptor) -> Opening {
        if let Some((_, opening)) = self.recent.iter().find(|(id, _)| *id == range.id) {
            return opening.clone();
        }
        self.opened += 1;
        let (store, range) = (Arc::clone(&self.store), range.clone());
        async move { open_described(&*store, &range).await }.boxed().shared()
    }
}
