//! Searches among objects with five attributes, compared with a full listing. The store has the latency of S3
//! Standard.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use braid_client::{
    ApplyStep, ApplyWithAttributes, Client, CommitBranch, EditAttributes, Search, StreamObjects,
};
use braid_tree::{Record, TreeError};
use braid_types::{AttributeEdit, BranchName, ObjectPath, PathPrefix, RefExpression, SearchOrder};
use futures::TryStreamExt;

use super::express::{Installation, Lake, STANDARD};
use crate::data;
use crate::figures::Figures;
use crate::timing::{ROUNDS, middle};

const CHANGES: usize = 1_000;
const INDEXES: &str = "_braid/search/";
const QUERIES: [(&str, &str, SearchOrder); 5] = [
    ("label", "label:class-7 size>1MB", SearchOrder::Path),
    ("prefix", "label:class-7 path:lake/events/day=2020-01-0", SearchOrder::Path),
    ("word", "000123", SearchOrder::Path),
    ("ranges", "split:train score>0.9 taken<2025-06-01", SearchOrder::Path),
    ("sorted", "split:train", SearchOrder::Largest),
];

/// Attributes with 100, 3, 1,000, 1,000 and 336 values, taken from the random checksum.
fn with_attributes(record: Record) -> Result<Record, TreeError> {
    let mut entry = record.entry()?;
    let draw = |at: usize, count| {
        usize::from_str_radix(&entry.checksum[5 * at..][..5], 16).unwrap_or_default() % count
    };
    entry.metadata = [
        ("label", format!("class-{}", draw(0, 100))),
        ("split", ["train", "test", "check"][draw(1, 3)].to_owned()),
        ("camera", format!("camera-{}", draw(2, 1000))),
        ("score.number", format!("0.{:03}", draw(3, 1000))),
        ("taken.time", format!("2025-{:02}-{:02}", 1 + draw(4, 12), 1 + draw(5, 28))),
    ]
    .map(|(key, value)| (key.to_owned(), value))
    .into();
    Ok(Record::new(record.key, &entry))
}

pub(super) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    let installation = Installation::over(&STANDARD).await?;
    let client = installation.new_node()?;
    let lake = Lake::build(&client, &installation.namespace, installation.trees()?, with_attributes).await?;
    lake.commit(&client, BranchName::new("main")?, lake.base).await?;
    installation.warm_up().await?;
    figures.time("search_building_ms", search(&client, &lake, "main", 0).await?)?;
    figures.time("search_new_node_ms", search(&installation.new_node()?, &lake, "main", 0).await?)?;
    for (name, folder) in [("index", INDEXES), ("tree", "_lakefs/")] {
        figures.per(
            &format!("search_{name}_bytes_per_entry"),
            installation.stored_bytes(folder).await? as f64,
            lake.entries as f64,
            "B",
        )?;
    }
    figures.time("search_by_listing_ms", list(&client, &lake).await?)?;
    for (name, step) in [("adjacent", 1), ("scattered", lake.entries / CHANGES)] {
        stage(&client, &lake, name, step).await?;
        if step > 1 {
            medians(figures, &client, &lake, "branch", "main").await?;
        }
        let before = installation.stored_bytes(INDEXES).await?;
        client
            .commit(CommitBranch {
                repository: lake.repository.clone(),
                branch: BranchName::new("main")?,
                message: name.to_owned(),
                metadata: BTreeMap::new(),
                allow_empty: false,
                date: None,
            })
            .await?;
        figures.time(&format!("search_after_{name}_commit_ms"), search(&client, &lake, "main", 0).await?)?;
        figures.kib(
            &format!("search_after_{name}_commit_added"),
            (installation.stored_bytes(INDEXES).await? - before) as f64,
        )?;
    }
    medians(figures, &client, &lake, "old_commit", "main~2").await
}

async fn medians(
    figures: &mut Figures,
    client: &Client,
    lake: &Lake,
    state: &str,
    at: &str,
) -> anyhow::Result<()> {
    for (query, (name, ..)) in QUERIES.iter().enumerate() {
        let mut times = Vec::new();
        for _ in 0..ROUNDS {
            times.push(search(client, lake, at, query).await?);
        }
        figures.time(&format!("search_{name}_{state}_ms"), middle(times))?;
    }
    Ok(())
}

/// Fetches the total and the first 100 results.
async fn search(client: &Client, lake: &Lake, at: &str, query: usize) -> anyhow::Result<Duration> {
    let ((_, query, order), begun) = (QUERIES[query], Instant::now());
    let page = client
        .search(Search {
            repository: lake.repository.clone(),
            reference: RefExpression::parse(at)?,
            prefix: PathPrefix::default(),
            query: query.to_owned(),
            order,
            presign: false,
            page_size: Some(100),
            page_token: None,
            omit_total: false,
        })
        .await?;
    anyhow::ensure!(page.hits.len() as u64 == page.total.min(100), "the page of '{query}' is not full");
    Ok(begun.elapsed())
}

async fn list(client: &Client, lake: &Lake) -> anyhow::Result<Duration> {
    let begun = Instant::now();
    client
        .stream_objects(StreamObjects {
            repository: lake.repository.clone(),
            reference: RefExpression::parse("main")?,
            prefix: PathPrefix::default(),
            delimiter: None,
            after: None,
        })
        .try_for_each(|_| std::future::ready(Ok(())))
        .await?;
    Ok(begun.elapsed())
}

async fn stage(client: &Client, lake: &Lake, label: &str, step: usize) -> anyhow::Result<()> {
    let edit = AttributeEdit { set: [("label".to_owned(), label.to_owned())].into(), remove: Vec::new() };
    let one = |number| {
        Ok(ApplyStep::Attributes(EditAttributes {
            repository: lake.repository.clone(),
            branch: BranchName::new("main")?,
            path: ObjectPath::new(data::path(number * step))?,
            edit: edit.clone(),
            if_matches: None,
        }))
    };
    let steps = (0..CHANGES).map(one).collect::<anyhow::Result<_>>()?;
    client
        .apply_with_attributes(ApplyWithAttributes {
            preconditions: Vec::new(),
            conditions: Vec::new(),
            steps,
        })
        .await?;
    Ok(())
}
