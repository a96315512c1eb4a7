//! Client-side counters: latencies, items and errors.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::Duration;

use hdrhistogram::Histogram;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::call::Failure;

/// Significant digits of a latency: 1 % is below the variation between runs.
const DIGITS: u8 = 2;
/// Number of distinct errors reported.
const ERRORS: usize = 5;

type Kinds = BTreeMap<Cow<'static, str>, Histogram<u64>>;

/// The recorded latencies, items and errors.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Tally {
    /// Latencies of successful calls, in nanoseconds, by kind.
    #[serde(serialize_with = "write_buckets", deserialize_with = "read_buckets")]
    kinds: Kinds,
    /// Number of items returned by listings and similar calls.
    pub(crate) items: u64,
    pub(crate) failed: u64,
    /// A sample of the errors, each with its count.
    pub(crate) errors: BTreeMap<String, u64>,
}

/// Creates an auto-resizing histogram.
fn histogram() -> Histogram<u64> {
    Histogram::new(DIGITS).expect("two digits are allowed")
}

/// Writes each histogram as pairs of a latency and its count.
fn write_buckets<S: Serializer>(kinds: &Kinds, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map(kinds.iter().map(|(kind, times)| {
        let buckets =
            times.iter_recorded().map(|bucket| (bucket.value_iterated_to(), bucket.count_at_value()));
        (kind, buckets.collect::<Vec<_>>())
    }))
}

fn read_buckets<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Kinds, D::Error> {
    let mut kinds = Kinds::new();
    for (kind, buckets) in BTreeMap::<String, Vec<(u64, u64)>>::deserialize(deserializer)? {
        let times = kinds.entry(kind.into()).or_insert_with(histogram);
        for (nanos, count) in buckets {
            times.record_n(nanos, count).map_err(D::Error::custom)?;
        }
    }
    Ok(kinds)
}

impl Tally {
    pub(crate) fn succeeded(&mut self, kind: &'static str, time: Duration, items: u64) {
        let nanos = u64::try_from(time.as_nanos()).unwrap_or(u64::MAX);
        // `saturating_record` would not resize the histogram.
        self.kinds.entry(kind.into()).or_insert_with(histogram).record(nanos).expect("histograms grow");
        self.items += items;
    }

    pub(crate) fn failed(&mut self, failure: &Failure) {
        self.failed += 1;
        self.tell(failure.to_string(), 1);
    }

    fn tell(&mut self, error: String, times: u64) {
        if self.errors.len() < ERRORS || self.errors.contains_key(&error) {
            *self.errors.entry(error).or_default() += times;
        }
    }

    /// Adds another client's counts.
    pub(crate) fn add(&mut self, other: Self) {
        for (kind, times) in other.kinds {
            self.kinds.entry(kind).or_insert_with(histogram).add(times).expect("histograms grow");
        }
        self.items += other.items;
        self.failed += other.failed;
        for (error, times) in other.errors {
            self.tell(error, times);
        }
    }

    /// Returns the number of successful calls.
    pub(crate) fn count(&self) -> u64 {
        self.kinds.values().map(Histogram::len).sum()
    }

    /// Returns the latencies by kind.
    pub(crate) fn kinds(&self) -> impl Iterator<Item = (&str, &Histogram<u64>)> {
        self.kinds.iter().map(|(kind, times)| (&**kind, times))
    }

    /// Returns the latencies of all calls.
    pub(crate) fn all(&self) -> Histogram<u64> {
        let mut all = histogram();
        for times in self.kinds.values() {
            all.add(times).expect("histograms grow");
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_are_added_up_and_kinds_kept_apart() {
        let (mut one, mut other) = (Tally::default(), Tally::default());
        one.succeeded("stat", Duration::from_millis(1), 1);
        other.succeeded("stat", Duration::from_millis(3), 1);
        other.succeeded("list", Duration::from_secs(7), 1000);
        other.failed(&Failure::error("busy"));
        one.failed(&Failure::error("busy"));
        one.add(other);
        assert_eq!((one.count(), one.items, one.failed), (3, 1002, 2));
        assert_eq!(one.errors, BTreeMap::from([("busy".to_owned(), 2)]));
        let kinds: Vec<_> = one.kinds().map(|(kind, times)| (kind, times.len())).collect();
        assert_eq!(kinds, [("list", 1), ("stat", 2)]);
        let median = one.all().value_at_quantile(0.5) as f64 / 1e6;
        assert!((median - 3.0).abs() < 0.03, "{median} ms");
    }

    #[test]
    fn few_of_many_errors_are_told_and_all_counted() {
        let mut tally = Tally::default();
        for number in 0..100 {
            tally.failed(&Failure::error(number));
        }
        assert_eq!((tally.failed, tally.errors.len()), (100, ERRORS));
    }
}
