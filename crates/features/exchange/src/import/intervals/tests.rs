//! Tests of how a listing is split into intervals.

use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Included, Unbounded};

use braid_catalog::Importable;
use braid_types::Time;
use proptest::prelude::*;

use crate::import::intervals::{Interval, Intervals, ListRequest, Page};
use crate::import::path_interval::AddressInterval;

const BUCKET: &str = "s3://b/";

/// A listing under way, with the responses that have not arrived yet.
struct Listing {
    addresses: BTreeSet<String>,
    page: usize,
    intervals: Intervals,
    responses: Vec<(ListRequest, Page)>,
    read: Vec<String>,
    requests: usize,
    listed: usize,
}

impl Listing {
    fn new(keys: impl IntoIterator<Item = String>, page: usize, buffer: usize) -> Self {
        Self {
            addresses: keys.into_iter().map(|key| format!("{BUCKET}{key}")).collect(),
            page,
            intervals: Intervals::new(BUCKET.to_owned(), AddressInterval::default(), buffer),
            responses: Vec::new(),
            read: Vec::new(),
            requests: 0,
            listed: 0,
        }
    }

    fn request(&mut self) {
        while self.responses.len() < 8
            && let Some(request) = self.intervals.next_request()
        {
            let start = request.after.clone().map_or_else(|| Included(request.prefix.clone()), Excluded);
            let found = self.addresses.range((start, Unbounded));
            let found = found.take_while(|address| address.starts_with(&request.prefix));
            let page: Page = found.take(self.page).cloned().map(importable).collect();
            (self.requests, self.listed) = (self.requests + 1, self.listed + page.len());
            self.responses.push((request, page));
        }
    }

    fn respond(&mut self, choice: usize) {
        if let Some(position) = choice.checked_rem(self.responses.len()) {
            let (request, page) = self.responses.remove(position);
            self.intervals.receive(&request, page);
        }
    }

    fn read(&mut self) {
        self.read.extend(self.intervals.take_page().into_iter().flatten().map(|object| object.address));
    }

    /// Finishes the listing with requests that all take equally long, and returns their number in sequence.
    fn finish(&mut self) -> usize {
        let mut round_trips = 0;
        loop {
            while self.intervals.has_page() {
                self.read();
            }
            self.request();
            if self.responses.is_empty() {
                assert!(self.read.iter().eq(&self.addresses));
                return round_trips;
            }
            (0..self.responses.len()).for_each(|_| self.respond(0));
            round_trips += 1;
        }
    }
}

fn importable(address: String) -> Importable {
    Importable { address, size: 1, etag: String::new(), content_type: String::new(), mtime: Time::default() }
}

/// Returns keys with this many names at each level.
fn tree(levels: &[usize]) -> Vec<String> {
    let names =
        |parent: &String, count| (0..count).map(|name| format!("{parent}/{name:05}")).collect::<Vec<_>>();
    levels.iter().fold(vec!["lake".to_owned()], |parents, count| {
        parents.iter().flat_map(|parent| names(parent, *count)).collect()
    })
}

#[test]
fn large_directories_at_any_depth_are_listed_in_parallel_and_once() {
    // Each has 1,000 pages.
    let layouts: [&[usize]; 6] =
        [&[10_000], &[2000, 5], &[200, 50], &[20, 500], &[2, 25, 200], &[1, 1, 2, 10, 10, 50]];
    let costs = layouts.map(|levels| {
        let mut listing = Listing::new(tree(levels), 10, 256);
        let round_trips = listing.finish();
        assert_eq!(listing.listed, 10_000, "{levels:?}");
        (round_trips, listing.requests)
    });
    assert_eq!(costs, [(1001, 1002), (1001, 1002), (205, 1202), (206, 1022), (146, 1054), (159, 1226)]);
}

#[test]
fn no_split_point_is_longer_than_a_key() {
    let mut listing = Listing::new([format!("{}/a", "d".repeat(1021))], 10, 256);
    assert_eq!((listing.finish(), listing.requests), (2, 2));
}

proptest! {
    #[test]
    fn any_order_of_responses_gives_each_object_once_within_the_buffer(
        keys in prop::collection::vec("[ab/\u{10ffff}]{0,7}", 0..200),
        page in 1..6_usize,
        buffer in 0..20_usize,
        steps in prop::collection::vec((0..8_usize, prop::bool::weighted(0.3)), 0..200),
    ) {
        let mut listing = Listing::new(keys, page, buffer);
        for (choice, reads) in steps {
            listing.request();
            let buffered: usize = listing.intervals.intervals.iter().map(Interval::buffered).sum();
            prop_assert!(buffered <= buffer + 1, "{buffered} pages");
            listing.respond(choice);
            if reads {
                listing.read();
            }
        }
        listing.finish();
    }
}
