//! The requests that a task works for.

use std::sync::Arc;

use crate::record::SharedRecord;

tokio::task_local! {
    static CURRENT: Stopwatch;
}

/// Counts activities for some requests: none by default, one, or all that were collected from the stopwatches of a batch.
#[derive(Debug, Clone, Default)]
pub struct Stopwatch(Records);

#[derive(Debug, Clone, Default)]
enum Records {
    #[default]
    None,
    One(SharedRecord),
    Many(Arc<[SharedRecord]>),
}

impl Stopwatch {
    pub(crate) fn of(record: SharedRecord) -> Self {
        Self(Records::One(record))
    }

    /// Returns the stopwatch of the enclosing [scope](Self::scope), or else the default.
    pub fn current() -> Self {
        CURRENT.try_with(Self::clone).unwrap_or_default()
    }

    /// Runs `work` for these requests alone. Tasks that it spawns need a scope of their own.
    pub fn scope<F: Future>(&self, work: F) -> impl Future<Output = F::Output> + use<F> {
        CURRENT.scope(self.clone(), work)
    }

    /// Names the branch of a request that did not name one itself, as the merge of a pull request does not.
    pub fn note_branch(&self, repository: &str, branch: &str) {
        self.records().iter().for_each(|record| record.lock().note_branch(repository, branch));
    }

    pub(crate) fn records(&self) -> &[SharedRecord] {
        match &self.0 {
            Records::None => &[],
            Records::One(record) => std::slice::from_ref(record),
            Records::Many(records) => records,
        }
    }
}

impl<'a> FromIterator<&'a Stopwatch> for Stopwatch {
    fn from_iter<I: IntoIterator<Item = &'a Stopwatch>>(stopwatches: I) -> Self {
        let mut records = stopwatches.into_iter().flat_map(Stopwatch::records).cloned();
        let Some(first) = records.next() else { return Self::default() };
        let Some(second) = records.next() else { return Self::of(first) };
        Self(Records::Many([first, second].into_iter().chain(records).collect()))
    }
}
