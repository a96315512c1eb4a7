//! A budget for extra requests, such as retries.

use parking_lot::Mutex;

/// Limits extra requests to a share of all requests. Each response earns a fraction of one, so that the load
/// on a failing store is not multiplied.
#[derive(Debug)]
pub(super) struct Budget {
    /// The amount earned per response.
    share: f64,
    /// The maximum balance.
    most: f64,
    left: Mutex<f64>,
}

impl Budget {
    /// Creates a full budget.
    pub(super) fn new(share: f64, most: f64) -> Self {
        Self { share, most, left: Mutex::new(most) }
    }

    /// Credits a response.
    pub(super) fn earn(&self) {
        let mut left = self.left.lock();
        *left = self.most.min(*left + self.share);
    }

    /// Returns whether an extra request is available.
    pub(super) fn is_left(&self) -> bool {
        *self.left.lock() >= 1.0
    }

    /// Takes one extra request, if there is one left.
    pub(super) fn take(&self) -> bool {
        let mut left = self.left.lock();
        let is_left = *left >= 1.0;
        if is_left {
            *left -= 1.0;
        }
        is_left
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_saved_up_is_spent_once_and_then_only_the_share() {
        let budget = Budget::new(0.25, 3.0);
        budget.earn();
        assert_eq!([(); 4].map(|()| budget.take()), [true, true, true, false]);
        let taken = (0..400).filter(|_| {
            budget.earn();
            budget.take()
        });
        assert_eq!(taken.count(), 100);
    }
}
