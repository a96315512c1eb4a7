//! Short and full runs of a model.
//!
//! A model's test makes a short run, which is in the first tier. [`full_runs!`](crate::full_runs) calls it again from the second.

use std::cell::Cell;

thread_local! {
    static IS_FULL: Cell<bool> = const { Cell::new(false) };
}

/// In a module named `long`, defines a full run of each of these tests of the parent module.
#[macro_export]
macro_rules! full_runs {
    ($($test:ident),+ $(,)?) => {$(
        #[test]
        fn $test() {
            $crate::run_in_full(super::$test);
        }
    )+};
}

/// Makes a full run of a test.
pub fn run_in_full(test: fn()) {
    IS_FULL.set(true);
    test();
    IS_FULL.set(false);
}

/// Returns whether this is a full run, which alone can expect to have met every rare case. Ask on the test's own thread.
pub fn is_full_run() -> bool {
    IS_FULL.get()
}

/// Returns the size of this run, such as its number of seeds.
pub fn short_or_full<N>(short: N, full: N) -> N {
    if is_full_run() { full } else { short }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_is_full_only_in_the_second_tier() {
        let is_long = std::thread::current().name().is_some_and(|name| name.contains("::long::"));
        assert_eq!(short_or_full(1, 2), if is_long { 2 } else { 1 });
    }

    mod long {
        crate::full_runs!(a_run_is_full_only_in_the_second_tier);
    }
}
