//! What takes the space of a repository. That reads all of it, so it is measured only on request.

use askama::Template;
use braid_metadata::{GcRequests, Service};
use braid_types::Result;
use braid_wire::{GetRepository, MeasureSpace, RepositorySpace, SpaceAmount};
use futures::TryStreamExt;

use super::collection::may_survey;
use crate::format::{counted, size};
use crate::link::Link;
use crate::visit::{Answer, Visit, when_allowed, within};

#[derive(Template)]
#[template(path = "space.html")]
struct SpacePage {
    repository: String,
    measure: Option<Link>,
    collection: Link,
    report: Option<SpaceReport>,
}

struct SpaceReport {
    total: String,
    /// What a part is, its objects and their size.
    stored: Vec<[String; 3]>,
    /// The same for the data that is not in the total.
    elsewhere: Vec<[String; 3]>,
    next_steps: Vec<String>,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let repository = visit.repository().clone();
    visit.call(Service::get_repository, GetRepository { repository: repository.clone() }).await?;
    let space =
        when_allowed(visit.query.has("measure"), || within(600, "the measurement", measure(visit))).await?;
    let page = SpacePage {
        repository: repository.to_string(),
        measure: may_survey(visit).then(|| visit.link("space").with("measure", 1)),
        collection: visit.link("collection"),
        report: space.as_ref().map(SpaceReport::new),
    };
    visit.page("Space", &page)
}

async fn measure(visit: &Visit) -> Result<RepositorySpace> {
    let request = MeasureSpace { repository: visit.repository().clone() };
    let reports = visit.service.stream(Service::measure_space, request).await?;
    // Those before the last tell the progress.
    reports.try_fold(RepositorySpace::default(), |_, report| std::future::ready(Ok(report))).await
}

impl SpaceReport {
    fn new(space: &RepositorySpace) -> Self {
        let row = |label: &str, amount: SpaceAmount| {
            Some([label.to_owned(), counted(amount.objects, "object"), size(amount.bytes)])
        };
        let row_unless_empty =
            |label: &str, amount: SpaceAmount| row(label, amount).filter(|_| amount.objects > 0);
        let recent = space.recent.unwrap_or_default();
        let stored = [
            row("Current data, in the heads of branches", space.current),
            row_unless_empty("Older data that tags keep", space.tagged),
            row("History, only in older commits", space.history),
            row("Uncommitted data", space.uncommitted),
            row("Waits for GC", space.garbage),
            row_unless_empty(
                "Waits for GC, but is too recent to delete",
                SpaceAmount { objects: recent.objects, bytes: recent.bytes },
            ),
            row_unless_empty("Kept for other repositories or the latest dump", space.lent),
            row_unless_empty("Other data, which GC leaves alone", space.other),
            row("Braid's own files, such as trees", space.own_files),
        ];
        let elsewhere = [
            row_unless_empty("Imported data, stored elsewhere", space.imported),
            row_unless_empty("Data of other repositories, stored there", space.borrowed),
            row_unless_empty("Inline data, stored with the metadata", space.inlined),
        ];
        Self {
            total: size(space.total.bytes),
            stored: stored.into_iter().flatten().collect(),
            elsewhere: elsewhere.into_iter().flatten().collect(),
            next_steps: list_next_steps(space),
        }
    }
}

fn list_next_steps(space: &RepositorySpace) -> Vec<String> {
    if space.is_held {
        return vec!["This repository has a legal hold, so GC cannot run.".to_owned()];
    }
    let mut steps = Vec::new();
    if space.keeps_all_commits {
        steps.push("There are no retention rules, so history is kept for ever.".to_owned());
    }
    if space.garbage.objects > 0 {
        steps.push("A GC run puts what waits for GC into quarantine, and a run a day later deletes what no backup needs.".to_owned());
    }
    steps.extend(
        space
            .recent
            .map(|recent| format!("What is too recent can all enter the quarantine from {}.", recent.until)),
    );
    steps
}
