//! Summary statistics over the rounds of a measurement.

/// The median, minimum and maximum of several numbers.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Spread {
    pub(crate) median: f64,
    pub(crate) low: f64,
    pub(crate) high: f64,
}

impl Spread {
    /// Returns `None` if there are no numbers.
    pub(crate) fn of(numbers: impl IntoIterator<Item = f64>) -> Option<Self> {
        let mut numbers: Vec<f64> = numbers.into_iter().collect();
        numbers.sort_unstable_by(f64::total_cmp);
        let (low, high) = (*numbers.first()?, *numbers.last()?);
        let middle = numbers.len() / 2;
        let median = match numbers.len() % 2 {
            0 => f64::midpoint(numbers[middle - 1], numbers[middle]),
            _ => numbers[middle],
        };
        Some(Self { median, low, high })
    }

    /// Returns whether the two ranges overlap.
    pub(crate) fn meets(self, other: Self) -> bool {
        self.low <= other.high && other.low <= self.high
    }
}

/// Returns the median of `ours` divided by that of `others`, so that a reader can check it, with the lowest and the highest
/// ratio of one round.
pub(crate) fn ratios(ours: &[f64], others: &[f64]) -> Option<Spread> {
    let pairs = || ours.iter().zip(others).filter(|(_, other)| **other > 0.0);
    let our_median = Spread::of(pairs().map(|(ours, _)| *ours))?.median;
    let other_median = Spread::of(pairs().map(|(_, other)| *other))?.median;
    let rounds = Spread::of(pairs().map(|(ours, other)| ours / other))?;
    Some(Spread { median: our_median / other_median, ..rounds })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_median_is_the_middle_by_size() {
        assert_eq!(Spread::of([3.0, 1.0, 9.0]), Some(Spread { median: 3.0, low: 1.0, high: 9.0 }));
        assert_eq!(Spread::of([4.0, 1.0]).unwrap().median, 2.5);
        assert_eq!(Spread::of([]), None);
    }

    #[test]
    fn a_ratio_is_the_quotient_of_the_medians() {
        let ratio = ratios(&[100.0, 60.0, 80.0], &[10.0, 20.0, 40.0]).unwrap();
        assert_eq!(ratio, Spread { median: 4.0, low: 2.0, high: 10.0 });
    }

    #[test]
    fn the_range_of_a_ratio_compares_the_same_rounds() {
        // The machine was half as fast in the second round.
        let ratio = ratios(&[100.0, 50.0, 110.0], &[50.0, 25.0, 50.0]).unwrap();
        assert_eq!((ratio.median, ratio.low, ratio.high), (2.0, 2.0, 2.2));
        assert_eq!(ratios(&[1.0], &[0.0]), None);
    }

    #[test]
    fn spreads_meet_where_they_overlap() {
        let spread = |low, high| Spread { median: low, low, high };
        assert!(spread(1.0, 3.0).meets(spread(3.0, 4.0)) && spread(1.0, 9.0).meets(spread(2.0, 3.0)));
        assert!(!spread(1.0, 2.0).meets(spread(2.1, 3.0)));
    }
}
