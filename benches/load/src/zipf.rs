//! The Zipf distribution.

use rand::{Rng, RngExt};

/// The skew: customary in storage benchmarks, and close to that observed for paths in clusters.
const EXPONENT: f64 = 0.99;

/// A constant-time sampler of Zipf-distributed ranks below `count`. Source: Gray et al., "Quickly generating
/// billion-record synthetic databases", 1994.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Zipf {
    count: u64,
    /// Sum of the weights of all ranks.
    sum: f64,
    eta: f64,
    /// Distance between the positions of consecutive ranks.
    step: u64,
}

impl Zipf {
    /// Creates a distribution over `count` ranks, at least one.
    pub(crate) fn new(count: u64) -> Self {
        let sum = (1..=count).map(weight).sum::<f64>();
        let rest = 1.0 - (2.0 / count as f64).powf(1.0 - EXPONENT);
        let eta = rest / (1.0 - (weight(1) + weight(2)) / sum);
        Self { count, sum, eta, step: step(count) }
    }

    pub(crate) fn draw(&self, random: &mut impl Rng) -> u64 {
        let chance: f64 = random.random();
        let reached = chance * self.sum;
        if reached < weight(1) || self.count == 1 {
            return 0;
        }
        if reached < weight(1) + weight(2) || self.count == 2 {
            return 1;
        }
        let part = (self.eta * chance - self.eta + 1.0).powf(1.0 / (1.0 - EXPONENT));
        ((self.count as f64 * part) as u64).min(self.count - 1)
    }

    /// Draws a number below `count`, with the frequent values scattered over the whole range.
    pub(crate) fn scattered(&self, random: &mut impl Rng) -> u64 {
        self.place(self.draw(random))
    }

    /// Maps each rank to a distinct number below `count`.
    pub(crate) fn place(&self, rank: u64) -> u64 {
        (u128::from(rank) * u128::from(self.step) % u128::from(self.count)) as u64
    }
}

fn weight(rank: u64) -> f64 {
    (rank as f64).powf(-EXPONENT)
}

/// Returns a number coprime to `count`, so that its multiples reach every position.
fn step(count: u64) -> u64 {
    let mut step = (count as f64 * 0.618) as u64 | 1;
    while common_divisor(step, count) > 1 {
        step += 2;
    }
    step
}

fn common_divisor(one: u64, other: u64) -> u64 {
    if other == 0 { one } else { common_divisor(other, one % other) }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rand::SeedableRng;
    use rand::rngs::SmallRng;

    use super::*;

    #[test]
    fn ranks_come_as_often_as_the_law_says() {
        let (zipf, mut random) = (Zipf::new(1000), SmallRng::seed_from_u64(1));
        let mut drawn = vec![0_u32; 1000];
        for _ in 0..200_000 {
            drawn[usize::try_from(zipf.draw(&mut random)).unwrap()] += 1;
        }
        let share = |ranks: std::ops::Range<usize>| drawn[ranks].iter().sum::<u32>() as f64 / 200_000.0;
        let law = |ranks: std::ops::Range<u64>| ranks.map(|rank| weight(rank + 1)).sum::<f64>() / zipf.sum;
        assert!((share(0..1) - law(0..1)).abs() < 0.01, "{}", share(0..1));
        assert!((share(0..100) - law(0..100)).abs() < 0.02, "{} {}", share(0..100), law(0..100));
        assert!(share(500..1000) > 0.05);
    }

    #[test]
    fn few_ranks_work_as_well() {
        let mut random = SmallRng::seed_from_u64(2);
        for count in 1..5 {
            let zipf = Zipf::new(count);
            let drawn: BTreeSet<u64> = (0..1000).map(|_| zipf.draw(&mut random)).collect();
            assert_eq!(drawn, (0..count).collect());
        }
    }

    #[test]
    fn scattering_loses_no_number() {
        for count in [1, 2, 10, 64, 1000, 1001] {
            let all: BTreeSet<u64> = {
                let zipf = Zipf::new(count);
                (0..count).map(|rank| zipf.place(rank)).collect()
            };
            assert_eq!(all, (0..count).collect());
        }
        assert!(Zipf::new(1000).place(1) > 100, "neighbours are far from each other");
    }
}
