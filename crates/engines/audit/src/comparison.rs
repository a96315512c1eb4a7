//! Comparing the index with the chain. It does no I/O.

use std::collections::{BTreeMap, HashSet};

use braid_types::Time;
use bytes::Bytes;

use crate::chain::{Chain, Link, hash};
use crate::keys;
use crate::report::{Checkpoint, Finding, Kind};
use crate::segment::Segment;

const CHAIN: &str = "the chain";

/// What follows from the rows alone.
#[derive(Default)]
pub(crate) struct Comparison {
    pub(crate) findings: Vec<Finding>,
    /// The segments with authentic rows, whose files are still to be read.
    pub(crate) segments: Vec<(Link, Segment)>,
    /// The names of the files that links name.
    pub(crate) linked: HashSet<String>,
}

impl Comparison {
    /// `links` and `segments` are the rows of those kinds.
    pub(crate) fn new(
        chain: &Chain,
        links: &BTreeMap<Bytes, Bytes>,
        mut segments: BTreeMap<Bytes, Bytes>,
        checkpoint: Option<&Checkpoint>,
    ) -> Self {
        let mut comparison = Self::default();
        comparison.check_break(chain);
        // The hash that the next link must name, if the one before it is authentic.
        let mut previous = None;
        for number in chain.head.pruned + 1..=chain.head.last {
            let row = links.get(&chain.link_key(number));
            let Some(link) = row.and_then(|row| chain.link(number, row)) else {
                let what = if row.is_some() { "it was changed or moved" } else { "it was removed" };
                comparison.add(Kind::Broken, format!("link {number}"), what);
                previous = None;
                continue;
            };
            if previous.is_some_and(|previous| previous != link.previous) {
                comparison.add(
                    Kind::Broken,
                    format!("link {number}"),
                    "it does not follow the link before it",
                );
            }
            previous = row.map(|row| hash(row));
            let row = segments.remove(&link.key);
            comparison.check_row(chain, link, row);
        }
        let has_later = links.keys().next_back().is_some_and(|key| *key > chain.link_key(chain.head.last));
        if has_later || previous.is_some_and(|previous| previous != chain.head.last_hash) {
            comparison.add(Kind::Broken, CHAIN, "its head does not name its newest link");
        }
        for key in segments.keys() {
            comparison.add(
                Kind::Inserted,
                keys::segment_name(key),
                "the index has it, but no signed link names it",
            );
        }
        if let Some(checkpoint) = checkpoint {
            comparison.check_checkpoint(chain, links, checkpoint);
        }
        comparison
    }

    fn add(&mut self, kind: Kind, subject: impl Into<String>, what: impl Into<String>) {
        self.findings.push(Finding::new(kind, subject, what));
    }

    /// A break matters until all records from before it have expired.
    fn check_break(&mut self, Chain { head, .. }: &Chain) {
        if head.follows_break && head.expired_before / 1_000_000 <= head.began.unsigned_abs() {
            let began = Time::from_seconds(head.began);
            let what = format!(
                "it was begun again at {began}, because the head or the key of the earlier one was removed or changed"
            );
            self.add(Kind::Broken, CHAIN, what);
        }
    }

    fn check_row(&mut self, chain: &Chain, link: Link, row: Option<Bytes>) {
        let name = keys::segment_name(&link.key);
        self.linked.insert(name.clone());
        let Some(row) = row else {
            if !chain.head.has_expired(&link) {
                self.add(Kind::Missing, name, "its row was removed from the index, so searches skip it");
            }
            return;
        };
        match Segment::from_row(&row) {
            Ok(segment) if hash(&row) == link.row_hash => self.segments.push((link, segment)),
            _ => self.add(Kind::Changed, name, "its row in the index is not the one that was signed"),
        }
    }

    fn check_checkpoint(&mut self, chain: &Chain, links: &BTreeMap<Bytes, Bytes>, checkpoint: &Checkpoint) {
        let number = checkpoint.number;
        let next = || chain.link(number + 1, links.get(&chain.link_key(number + 1))?);
        let found = match number {
            _ if number > chain.head.last => None,
            _ if number == chain.head.last => Some(chain.head.last_hash.clone()),
            _ if number >= chain.head.pruned => next().map(|link| link.previous),
            _ => return self.add(Kind::Unverified, "the checkpoint", "its part of the chain has expired"),
        };
        if found.as_ref() != Some(&checkpoint.hash) {
            let what = "it does not go on from the checkpoint, so it was set back, replaced, or restored from an earlier backup";
            self.add(Kind::Broken, CHAIN, what);
        }
    }
}
