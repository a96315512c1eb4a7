//! Listings of directory buckets: unordered, with opaque continuation tokens.

use std::collections::VecDeque;
use std::sync::Arc;

use braid_types::Random;
use parking_lot::Mutex;
use s3s::{S3Result, s3_error};

/// Number of tokens remembered; older ones are rejected.
const TOKENS: usize = 10_000;

/// Listings in progress.
#[derive(Debug)]
pub(crate) struct Listings<T> {
    random: Arc<dyn Random>,
    tokens: Mutex<VecDeque<(String, ListingPosition<T>)>>,
}

/// The position at which a listing continues.
#[derive(Debug)]
struct ListingPosition<T> {
    /// The query of the listing.
    question: String,
    lines: Arc<[T]>,
    from: usize,
}

/// A page of a listing.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Page<T> {
    pub(crate) lines: Vec<T>,
    /// The continuation token; `None` on the last page.
    pub(crate) next: Option<String>,
}

/// Page size settings.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Length {
    /// The requested limit.
    pub(crate) limit: usize,
    /// Whether pages before the last may be short or empty.
    pub(crate) varies: bool,
}

impl<T: Clone> Listings<T> {
    pub(crate) fn new(random: Arc<dyn Random>) -> Self {
        Self { random, tokens: Mutex::default() }
    }

    /// Shuffles the results and returns the first page.
    pub(crate) fn begin(&self, question: String, mut lines: Vec<T>, length: Length) -> Page<T> {
        for last in (1..lines.len()).rev() {
            lines.swap(last, self.below(last + 1));
        }
        self.page(ListingPosition { question, lines: lines.into(), from: 0 }, length)
    }

    /// Returns the page for a continuation token. The same token returns the same entries again.
    ///
    /// # Errors
    /// `InvalidArgument` if the token comes from another listing.
    pub(crate) fn go_on(&self, token: &str, question: &str, length: Length) -> S3Result<Page<T>> {
        let tokens = self.tokens.lock();
        let known = tokens.iter().find(|(known, place)| known == token && place.question == question);
        let place = known.map(|(_, place)| ListingPosition {
            question: place.question.clone(),
            lines: Arc::clone(&place.lines),
            from: place.from,
        });
        drop(tokens);
        let place = place
            .ok_or_else(|| s3_error!(InvalidArgument, "the continuation token belongs to another listing"))?;
        Ok(self.page(place, length))
    }

    fn page(&self, place: ListingPosition<T>, length: Length) -> Page<T> {
        let rest = &place.lines[place.from..];
        let lines = rest[..self.length(rest.len(), length)].to_vec();
        let from = place.from + lines.len();
        let next = (from < place.lines.len()).then(|| self.remember(ListingPosition { from, ..place }));
        Page { lines, next }
    }

    /// One page in eight is empty, one in eight is short.
    fn length(&self, rest: usize, Length { limit, varies }: Length) -> usize {
        let full = rest.min(limit);
        match self.below(8) {
            0 if varies && full > 0 => 0,
            1 if varies && full > 0 => 1 + self.below(full),
            _ => full,
        }
    }

    fn remember(&self, place: ListingPosition<T>) -> String {
        let token = hex::encode(self.random.bytes::<16>());
        let mut tokens = self.tokens.lock();
        tokens.truncate(TOKENS - 1);
        tokens.push_front((token.clone(), place));
        token
    }

    /// Returns a random number below `limit`, which must not be 0.
    fn below(&self, limit: usize) -> usize {
        usize::from_be_bytes(self.random.bytes()) % limit
    }
}

#[cfg(test)]
mod tests {
    use braid_types::SeededRandom;

    use super::*;

    const LENGTH: Length = Length { limit: 10, varies: true };

    fn pages(listings: &Listings<u32>) -> Vec<Vec<u32>> {
        let mut page = listings.begin("all".to_owned(), (0..1000).collect(), LENGTH);
        let mut pages = Vec::new();
        while let Some(next) = page.next {
            pages.push(page.lines);
            page = listings.go_on(&next, "all", LENGTH).unwrap();
        }
        pages.push(page.lines);
        pages
    }

    #[test]
    fn pages_have_everything_once_in_no_order_and_are_of_any_length() {
        let listings = Listings::new(Arc::new(SeededRandom::new(1)));
        let first = pages(&listings);
        let lengths = |length| first.iter().filter(|page| page.len() == length).count();
        assert!(lengths(0) > 0 && lengths(10) > 10 && (1..10).map(lengths).sum::<usize>() > 1);
        let first = first.concat();
        assert!(!first.is_sorted());
        assert_ne!(first, pages(&listings).concat(), "the order is another one each time");
        let mut sorted = first;
        sorted.sort_unstable();
        assert_eq!(sorted, (0..1000).collect::<Vec<_>>());
    }

    #[test]
    fn a_token_is_good_for_its_own_listing_and_may_be_used_again() {
        let listings = Listings::new(Arc::new(SeededRandom::new(1)));
        let length = Length { varies: false, ..LENGTH };
        let next = listings.begin("a/".to_owned(), (0..20).collect(), length).next.unwrap();
        let page = listings.go_on(&next, "a/", length).unwrap();
        assert_eq!(page, listings.go_on(&next, "a/", length).unwrap());
        assert!(listings.go_on(&next, "b/", length).is_err());
        assert!(listings.go_on("0", "a/", length).is_err());
    }
}
