//! Counters by code.

use std::sync::OnceLock;

use metrics::Counter;

/// One counter for each code seen, in order of first occurrence. There are few codes.
#[derive(Debug, Default)]
pub(crate) struct Results {
    first: OnceLock<(u16, Counter)>,
    others: OnceLock<Box<Self>>,
}

impl Results {
    /// Returns the counter of a code, creating it on first use.
    pub(crate) fn of(&self, code: u16, make: impl Fn() -> Counter) -> &Counter {
        let mut results = self;
        loop {
            let (known, counter) = results.first.get_or_init(|| (code, make()));
            if *known == code {
                return counter;
            }
            results = results.others.get_or_init(Box::default);
        }
    }
}
