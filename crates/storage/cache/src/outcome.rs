//! Outcomes of reads from a tier in front of the object store.

/// The outcome of a read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    Found,
    Missing,
    Slow,
    Failed,
    Skipped,
}

impl Outcome {
    /// Counts it in a metric.
    pub(crate) fn count(self, metric: &'static str) {
        let outcome = match self {
            Self::Found => "found",
            Self::Missing => "missing",
            Self::Slow => "slow",
            Self::Failed => "failed",
            Self::Skipped => "skipped",
        };
        metrics::counter!(metric, "outcome" => outcome).increment(1);
    }
}
