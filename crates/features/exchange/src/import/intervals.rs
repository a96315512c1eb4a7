//! Plans the requests that list one prefix in parallel.
//!
//! Each page of a listing starts where the last one ended, so only separate intervals of addresses can be listed
//! concurrently. A directory that holds a whole page is probably large: its rest and what follows it become two
//! intervals. Splits affect only speed, never the result.

use std::collections::VecDeque;
use std::mem;

use braid_catalog::Importable;

use super::path_interval::AddressInterval;

/// Maximum length of a split point in bytes: that of S3's keys.
const LONGEST_SPLIT: usize = 1024;

/// A page of a listing.
pub(super) type Page = Vec<Importable>;

/// A request for the next page of an interval.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ListRequest {
    pub(super) prefix: String,
    pub(super) after: Option<String>,
}

/// What remains of a listing, in order.
pub(super) struct Intervals {
    intervals: VecDeque<Interval>,
    /// Maximum number of pages that are requested or wait for the reader.
    buffer: usize,
}

struct Interval {
    /// No other interval has the same one.
    next: ListRequest,
    /// The inclusive upper bound.
    until: Option<String>,
    state: State,
    pages: VecDeque<Page>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Idle,
    Requested,
    Listed,
}

impl Intervals {
    pub(super) fn new(prefix: String, within: AddressInterval, buffer: usize) -> Self {
        Self {
            intervals: [Interval::new(ListRequest { prefix, after: within.after }, within.until)].into(),
            buffer,
        }
    }

    /// Returns the request that the reader needs soonest, if there is room for its page.
    ///
    /// The intervals up to the chosen one may fill half of the room that later ones have left, so distant intervals
    /// never use up the buffer.
    pub(super) fn next_request(&mut self) -> Option<ListRequest> {
        let all: usize = self.intervals.iter().map(Interval::buffered).sum();
        let position = self.intervals.iter().position(|interval| interval.state == State::Idle)?;
        let near: usize = self.intervals.range(..=position).map(Interval::buffered).sum();
        if near > 0 && all + near >= self.buffer {
            return None;
        }
        let interval = &mut self.intervals[position];
        interval.state = State::Requested;
        Some(interval.next.clone())
    }

    /// Adds the response to a request.
    pub(super) fn receive(&mut self, request: &ListRequest, page: Page) {
        let position = self.intervals.iter().position(|interval| interval.next == *request);
        let position = position.expect("an interval stays until its response is there");
        for later in self.intervals[position].receive(page) {
            self.intervals.insert(position + 1, later);
        }
        self.remove_finished();
    }

    /// Returns whether the next page in order is there.
    pub(super) fn has_page(&self) -> bool {
        self.intervals.front().is_some_and(|interval| !interval.pages.is_empty())
    }

    /// Removes the next page in order.
    pub(super) fn take_page(&mut self) -> Option<Page> {
        let page = self.intervals.front_mut()?.pages.pop_front();
        self.remove_finished();
        page
    }

    fn remove_finished(&mut self) {
        self.intervals.retain(|interval| interval.state != State::Listed || !interval.pages.is_empty());
    }
}

impl Interval {
    fn new(next: ListRequest, until: Option<String>) -> Self {
        Self { next, until, state: State::Idle, pages: VecDeque::new() }
    }

    fn buffered(&self) -> usize {
        self.pages.len() + usize::from(self.state == State::Requested)
    }

    /// Adds a page, and returns the intervals that are split off, the most distant first.
    fn receive(&mut self, mut page: Page) -> Vec<Self> {
        let is_inside =
            |object: &Importable| self.until.as_ref().is_none_or(|until| object.address <= *until);
        let mut later = Vec::new();
        if let (Some(first), Some(last)) = (page.first(), page.last().filter(|last| is_inside(last))) {
            (self.state, self.next.after) = (State::Idle, Some(last.address.clone()));
            later.extend(std::iter::from_fn(|| self.split(&first.address, &last.address)));
        } else {
            page.retain(is_inside);
            self.state = State::Listed;
        }
        if !page.is_empty() {
            self.pages.push_back(page);
        }
        later
    }

    /// Narrows this interval to the subdirectory that holds both addresses, and returns what follows that.
    fn split(&mut self, first: &str, last: &str) -> Option<Self> {
        let directory = subdirectory(&self.next.prefix, first)?;
        // It sorts after any likely content of the directory. The later interval lists all other content.
        let end = format!("{directory}{}", char::MAX);
        let is_last = self.until.as_ref().is_some_and(|until| *until <= end);
        if is_last || last >= end.as_str() || end.len() > LONGEST_SPLIT {
            return None;
        }
        let prefix = mem::replace(&mut self.next.prefix, directory.to_owned());
        Some(Self::new(ListRequest { prefix, after: Some(end.clone()) }, self.until.replace(end)))
    }
}

/// Returns the directory directly below `prefix` that contains an address.
fn subdirectory<'a>(prefix: &str, address: &'a str) -> Option<&'a str> {
    let end = address.strip_prefix(prefix)?.find('/')?;
    Some(&address[..=prefix.len() + end])
}

#[cfg(test)]
mod tests;
