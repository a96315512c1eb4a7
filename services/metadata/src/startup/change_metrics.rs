//! Logs and counts changes to branches.
//!
//! The log target is `braid::changes`; enable it with `BRAID_LOG=info,braid::changes=debug`.

use braid_catalog::{Observed, Observer};
use braid_types::CommitId;

/// Requested commits, merges, reverts and cherry-picks, by `change`. Retries of completed requests are not
/// counted.
pub(crate) const ASKED: &str = "braid_changes_asked_total";
/// Requested changes that were made, by `change`. The rest were rejected or had no effect.
pub(crate) const MADE: &str = "braid_changes_made_total";

const TARGET: &str = "braid::changes";

pub(crate) struct ChangeMetrics;

impl Observer for ChangeMetrics {
    fn asked(&self, &Observed { change, repository, branch, by, .. }: &Observed<'_>) {
        let (change, principal, request) = (change.name(), &by.principal, by.request.as_str());
        metrics::counter!(ASKED, "change" => change).increment(1);
        tracing::debug!(target: TARGET, change, %repository, %branch, principal, request, "asked for");
    }

    fn made(&self, &Observed { change, repository, branch, by, .. }: &Observed<'_>, commit: CommitId) {
        let (change, principal, request) = (change.name(), &by.principal, by.request.as_str());
        metrics::counter!(MADE, "change" => change).increment(1);
        tracing::debug!(target: TARGET, change, %repository, %branch, principal, request, %commit, "made");
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::{Arc, Mutex};

    use braid_catalog::{
        Choices, CommitRequest, CommitText, CreateRepository, MergeRequest, RequestContext, Strategy,
        SystemScope, create_repository,
    };
    use braid_types::{BranchName, RefExpression, RepositoryName, RequestId};
    use metrics::{
        Counter, CounterFn, Gauge, Histogram, Key, KeyName, Metadata as About, Recorder, SharedString, Unit,
    };

    use super::*;
    use crate::installation::{Installation, metadata};
    use crate::startup::Metadata;
    use braid_service::Settings;

    /// Recorded counts, by name and change.
    #[derive(Clone, Default)]
    struct Counts(Arc<Mutex<BTreeMap<String, u64>>>);

    struct Count(Counts, String);

    impl CounterFn for Count {
        fn increment(&self, value: u64) {
            *self.0.0.lock().unwrap().entry(self.1.clone()).or_default() += value;
        }

        fn absolute(&self, _: u64) {}
    }

    impl Recorder for Counts {
        fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
        fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
        fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

        fn register_counter(&self, key: &Key, _: &About<'_>) -> Counter {
            let Some(change) = key.labels().find(|label| label.key() == "change") else {
                return Counter::noop();
            };
            let name = format!("{} {}", key.name(), change.value());
            Counter::from_arc(Arc::new(Count(self.clone(), name)))
        }

        fn register_gauge(&self, _: &Key, _: &About<'_>) -> Gauge {
            Gauge::noop()
        }

        fn register_histogram(&self, _: &Key, _: &About<'_>) -> Histogram {
            Histogram::noop()
        }
    }

    #[tokio::test]
    async fn changes_are_counted_when_they_are_asked_for_and_when_they_are_made() {
        let counts = Counts::default();
        let _guard = metrics::set_default_local_recorder(&counts);
        let Metadata { service, .. } = metadata(&Installation::new(), Settings::default()).await;
        let (lake, main) = (RepositoryName::new("lake").unwrap(), BranchName::new("main").unwrap());
        let by = |id: &str| RequestContext {
            principal: "ada".to_owned(),
            request: RequestId::new(id).unwrap(),
            user_id: None,
            id_use: None,
        };
        let create = CreateRepository {
            name: lake.clone(),
            storage_namespace: "s3://lake".to_owned(),
            default_branch: main.clone(),
        };
        create_repository(&service.catalog, create, &by("r1")).await.unwrap();
        let commit =
            CommitRequest { branch: main.clone(), text: CommitText::new("ada", "m"), allow_empty: true };
        for id in ["r2", "r2", "r3"] {
            service.catalog.commit(&SystemScope, &lake, &commit, &by(id)).await.unwrap();
        }
        let nothing = CommitRequest { allow_empty: false, ..commit };
        service.catalog.commit(&SystemScope, &lake, &nothing, &by("r4")).await.unwrap_err();
        let merge = MergeRequest {
            source: RefExpression::parse("main~1").unwrap(),
            destination: main,
            strategy: Strategy::Refuse,
            choices: Choices::default(),
            text: CommitText::new("ada", ""),
            squash: false,
            allow_empty: false,
        };
        service.catalog.merge(&SystemScope, &lake, &merge, &by("r5")).await.unwrap_err();
        let expected =
            [(format!("{ASKED} commit"), 3), (format!("{ASKED} merge"), 1), (format!("{MADE} commit"), 2)];
        assert_eq!(*counts.0.lock().unwrap(), BTreeMap::from(expected));
    }
}
