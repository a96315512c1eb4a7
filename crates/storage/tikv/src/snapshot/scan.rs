//! Range scans, region by region.

use bytes::Bytes;

use super::LockWaiter;
use super::get::locks_of;
use crate::core::Core;
use crate::failure::Failure;
use crate::locks::EncounteredLock;
use crate::proto::kvrpcpb::{ScanRequest, ScanResponse};
use crate::range::{KeyRange, ScanOptions, after, lesser_end};
use crate::region::Region;
use crate::retry::RetryBudget;
use crate::{Error, Timestamp};

/// A length in bytes that no key reaches, so a key of this many 0xFF bytes is above all others.
const ABOVE_ALL: usize = 8 << 10;

/// Returns the keys and values of a range, in order.
pub(super) async fn scan(
    core: &Core,
    at: Timestamp,
    range: KeyRange,
    options: ScanOptions,
) -> Result<Vec<(Bytes, Bytes)>, Error> {
    let mut budget = core.read_budget("scan");
    let mut obstacle = LockWaiter::of_reader(at);
    let mut walk = Walk { left: range, reverse: options.reverse, done: false };
    let mut page = core.settings.scan_page;
    let mut pairs = Vec::new();
    while pairs.len() < options.limit && !walk.is_over() {
        let region = walk.region(core, &mut budget).await?;
        let part = walk.within(&region);
        let limit = page.min(u32::try_from(options.limit - pairs.len()).unwrap_or(u32::MAX));
        let request = request(&part, limit, at, options);
        let reply = match core.sender.send(&region, request, &budget, obstacle.extras(core)).await {
            Ok(reply) => reply,
            // The response was too large: request fewer pairs.
            Err(Failure::Transient(error)) if error.oversized && limit > 1 => {
                page = limit / 2;
                continue;
            }
            Err(failure) => {
                budget.after(failure).await?;
                continue;
            }
        };
        let answer = read(reply, limit)?;
        match answer.pairs.last() {
            _ if answer.whole => walk.pass(&part),
            Some((key, _)) => walk.pass_key(key),
            None => {}
        }
        pairs.extend(answer.pairs);
        if !answer.locks.is_empty() {
            obstacle.clear(core, answer.locks, &mut budget).await?;
        }
    }
    Ok(pairs)
}

/// The unread remainder of a scan's range.
#[derive(Debug)]
struct Walk {
    left: KeyRange,
    reverse: bool,
    done: bool,
}

impl Walk {
    fn is_over(&self) -> bool {
        self.done || self.left.is_empty()
    }

    /// Returns the region to read next.
    async fn region(&self, core: &Core, budget: &mut RetryBudget) -> Result<std::sync::Arc<Region>, Error> {
        let directory = core.sender.directory();
        match self.reverse {
            false => directory.region(&self.left.start, budget).await,
            true => directory.region_below(&self.left.end, budget).await,
        }
    }

    /// Returns the part of the remainder that is in `region`.
    fn within(&self, region: &Region) -> KeyRange {
        let start = self.left.start.clone().max(region.start.clone());
        KeyRange { start, end: lesser_end(&self.left.end, &region.end) }
    }

    /// Advances past a part that was read completely.
    fn pass(&mut self, part: &KeyRange) {
        match self.reverse {
            false if part.end.is_empty() => self.done = true,
            true if part.start.is_empty() => self.done = true,
            false => self.left.start = part.end.clone(),
            // An empty end would mean unbounded.
            true => self.left.end = part.start.clone(),
        }
    }

    /// Advances past `key`.
    fn pass_key(&mut self, key: &Bytes) {
        match self.reverse {
            false => self.left.start = after(key),
            true if key.is_empty() => self.done = true,
            true => self.left.end = key.clone(),
        }
    }
}

fn request(part: &KeyRange, limit: u32, at: Timestamp, options: ScanOptions) -> ScanRequest {
    let (start_key, end_key) = match options.reverse {
        false => (part.start.clone(), part.end.clone()),
        // In a reverse scan, a store takes the upper bound as the start key, and treats the empty key as the
        // smallest.
        true if part.end.is_empty() => (vec![0xFF; ABOVE_ALL].into(), part.start.clone()),
        true => (part.end.clone(), part.start.clone()),
    };
    ScanRequest {
        start_key,
        end_key,
        limit,
        version: at.into(),
        key_only: options.keys_only,
        reverse: options.reverse,
        ..ScanRequest::default()
    }
}

/// The result of one request.
struct Answer {
    /// Pairs up to the first locked key.
    pairs: Vec<(Bytes, Bytes)>,
    /// All locks encountered, so that they are resolved together.
    locks: Vec<EncounteredLock>,
    /// Whether the requested part is exhausted.
    whole: bool,
}

fn read(reply: ScanResponse, limit: u32) -> Result<Answer, Error> {
    const CALL: &str = "KvScan";
    let count = reply.pairs.len();
    let mut answer = Answer { pairs: Vec::with_capacity(count), locks: Vec::new(), whole: false };
    for pair in reply.pairs {
        match pair.error {
            Some(error) => answer.locks.extend(locks_of(CALL, error)?),
            None if answer.locks.is_empty() => answer.pairs.push((pair.key, pair.value)),
            None => {}
        }
    }
    // A store that stopped at an in-memory lock reports it here and, for old clients, in a pair.
    if let Some(error) = reply.error.filter(|_| answer.locks.is_empty()) {
        answer.locks.extend(locks_of(CALL, error)?);
    }
    answer.whole = answer.locks.is_empty() && count < limit as usize;
    Ok(answer)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::kvrpcpb::{KeyError, KvPair, LockInfo};

    fn pair(key: &'static str) -> KvPair {
        KvPair { key: key.into(), value: "v".into(), error: None }
    }

    fn locked(key: &'static str) -> KeyError {
        KeyError {
            locked: Some(LockInfo { key: key.into(), lock_version: 1, ..Default::default() }),
            ..Default::default()
        }
    }

    fn keys(reply: ScanResponse, limit: u32) -> (Vec<Bytes>, Vec<Bytes>, bool) {
        let answer = read(reply, limit).unwrap();
        let pairs = answer.pairs.into_iter().map(|(key, _)| key).collect();
        (pairs, answer.locks.into_iter().map(|lock| lock.key).collect(), answer.whole)
    }

    #[test]
    fn an_answer_counts_up_to_its_first_lock() {
        let with_lock = KvPair { error: Some(locked("b")), ..Default::default() };
        let pairs = vec![pair("a"), with_lock, pair("c")];
        let reply = ScanResponse { pairs: pairs.clone(), ..Default::default() };
        assert_eq!(keys(reply, 10), (vec!["a".into()], vec!["b".into()], false));
        let named_twice = KvPair { error: Some(locked("b")), ..Default::default() };
        let reply = ScanResponse { pairs: vec![named_twice], error: Some(locked("b")), ..Default::default() };
        assert_eq!(keys(reply, 10), (Vec::new(), vec!["b".into()], false));
    }

    #[test]
    fn a_part_is_read_to_its_end_when_less_came_than_was_asked_for() {
        let reply = || ScanResponse { pairs: vec![pair("a"), pair("b")], ..Default::default() };
        assert!(!keys(reply(), 2).2);
        assert!(keys(reply(), 3).2);
        assert!(keys(ScanResponse::default(), 1).2);
    }

    #[test]
    fn a_walk_ends_where_its_range_does() {
        let mut walk = Walk { left: KeyRange::new("a", "m"), reverse: false, done: false };
        walk.pass(&KeyRange::new("a", "g"));
        walk.pass_key(&"h".into());
        assert_eq!(walk.left, KeyRange::new("h\0", "m"));
        walk.pass(&KeyRange::new("h\0", "m"));
        assert!(walk.is_over());
        let mut walk = Walk { left: KeyRange::all(), reverse: true, done: false };
        walk.pass(&KeyRange::new("g", ""));
        walk.pass_key(&"c".into());
        assert_eq!(walk.left, KeyRange::new("", "c"));
        walk.pass(&KeyRange::new("", "c"));
        assert!(walk.is_over());
        let mut walk = Walk { left: KeyRange::all(), reverse: false, done: false };
        walk.pass(&KeyRange::all());
        assert!(walk.is_over());
    }
}
