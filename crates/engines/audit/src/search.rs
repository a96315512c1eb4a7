//! Reading records.

use std::collections::HashSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{Error, Time};
use futures::{Stream, TryStreamExt, stream};

use crate::batches::Batches;
use crate::keys::batch_id;
use crate::log::AuditLog;
use crate::record::{self, BATCH_MICROS, Record, STARTED, Target};
use crate::segment::SegmentStore;

/// Selects records and their targets. An empty field selects all.
#[derive(Debug, Clone, Default)]
pub struct Filter {
    /// The user.
    pub user: String,
    /// The operation.
    pub operation: String,
    /// Any of these actions.
    pub actions: Vec<String>,
    /// The repository.
    pub repository: String,
    /// The ref.
    pub reference: String,
    /// A prefix of paths. A change of a directory around it counts, too.
    pub path: String,
    /// The result.
    pub result: String,
    /// Text in a target's names, the detail, the address or an id, in upper or lower case.
    pub text: String,
    /// The earliest time.
    pub since: Option<Time>,
    /// The time before which they ended.
    pub until: Option<Time>,
    /// Whether only [refused](Record::is_refused) requests are wanted.
    pub only_refused: bool,
    /// Whether [reads](crate::is_read) are left out, unless they were refused.
    pub without_reads: bool,
    /// Whether the reader may know only of `repository`. It then gets no detail that can be about another.
    pub is_confined: bool,
}

impl Filter {
    /// Returns the record with those of its targets that are selected.
    fn select(&self, mut record: Record) -> Option<Record> {
        let time = record.time();
        let is_foreign = |target: &Target| target.repository != self.repository;
        if self.is_confined && (record.is_split || record.targets.iter().any(is_foreign)) {
            record.detail.clear();
        }
        record.targets.retain(|target| self.has_target(target));
        // After the detail is cleared, so that a search cannot probe one that the reader does not get.
        self.keep_targets_with_text(&mut record);
        let is_selected = !record.targets.is_empty()
            && is_wanted(&self.user, &record.user)
            && is_wanted(&self.operation, &record.operation)
            && is_wanted(&self.result, &record.result)
            && !(self.without_reads && record::is_read(&record.operation) && !record.is_refused())
            && self.since.is_none_or(|since| since <= time)
            && self.until.is_none_or(|until| time < until)
            && (!self.only_refused || record.is_refused());
        is_selected.then_some(record)
    }

    /// Keeps all targets if the rest of the record has the text, and else those that have it.
    fn keep_targets_with_text(&self, record: &mut Record) {
        if self.text.is_empty() {
            return;
        }
        let wanted = self.text.to_lowercase();
        let has_text = |text: &str| text.to_lowercase().contains(&wanted);
        let shared = [&*record.detail, &record.address, &record.key_id, &record.token_id, &record.request_id];
        if !shared.into_iter().any(has_text) {
            record.targets.retain(|target| has_text(&target.join_names()));
        }
    }

    fn has_target(&self, target: &Target) -> bool {
        (self.actions.is_empty() || self.actions.contains(&target.action))
            && is_wanted(&self.repository, &target.repository)
            && is_wanted(&self.reference, &target.reference)
            && (target.path.starts_with(&self.path)
                || (target.is_prefix && self.path.starts_with(&target.path)))
    }
}

fn is_wanted(wanted: &str, found: &str) -> bool {
    wanted.is_empty() || wanted == found
}

struct Search {
    batches: Batches,
    filter: Filter,
    /// Records that one of an older batch may still precede.
    held: Vec<Record>,
    /// The pairs whose end was seen.
    ended: HashSet<u64>,
}

impl AuditLog {
    /// Streams the written records that `filter` selects, the newest first.
    pub fn search(
        &self,
        store: Arc<dyn SegmentStore>,
        filter: Filter,
    ) -> impl Stream<Item = Result<Record, Error>> + Send + use<> {
        let end = filter.until.map_or(u64::MAX, |until| record::micros(until).saturating_add(BATCH_MICROS));
        let start = filter.since.map_or(0, record::micros).min(end);
        let batches = Batches::new(Arc::clone(&self.kv), store, batch_id(start, 0)..batch_id(end, u64::MAX));
        let search = Search { batches, filter, held: Vec::new(), ended: HashSet::new() };
        let pages = stream::try_unfold(search, async |mut search| {
            Ok::<_, Error>(
                search.next_page().await?.map(|page| (stream::iter(page.into_iter().map(Ok)), search)),
            )
        });
        pages.try_flatten()
    }
}

impl Search {
    #[boxed]
    async fn next_page(&mut self) -> Result<Option<Vec<Record>>, Error> {
        // A segment has many batches, which come without waiting.
        tokio::task::yield_now().await;
        let Some(batch) = self.batches.next().await? else {
            return Ok((!self.held.is_empty()).then(|| std::mem::take(&mut self.held)));
        };
        let records = record::decode(&batch)?;
        let complete_after = records.last().map_or(0, |newest| newest.micros);
        let ends = records.iter().filter(|record| record.pair != 0 && record.result != STARTED);
        self.ended.extend(ends.map(|record| record.pair));
        self.held.extend(records.into_iter().rev().filter_map(|record| self.filter.select(record)));
        self.held.retain(|record| record.result != STARTED || !self.ended.contains(&record.pair));
        self.held.sort_by_key(|record| std::cmp::Reverse(record.micros));
        let ready = self.held.partition_point(|record| record.micros > complete_after);
        Ok(Some(self.held.drain(..ready).collect()))
    }
}
