//! Storage usage under a prefix, in total or by directory.
//!
//! Usage in trees comes from their descriptors, even where layers show it at other paths. Staged changes are
//! scanned, and each is compared with the entry that it hides.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_policy::PathFilter;
use braid_tree::Usage;
use braid_types::{PathPrefix, RefExpression, RepositoryName, Result};
use futures::stream::{self, StreamExt, TryStreamExt};

use super::list_objects::{ListRequest, Listing, ObjectCursor};
use super::open::{OpenRef, RefRead};
use crate::context::Context;
use crate::operation::read::list_objects::build_object_cursor;
use crate::operation::read::open::{open_ref, open_streamed_ref};
use crate::scope::Scope;
use crate::view::View;

/// Number of directories listed at once, and number summed concurrently.
const LISTED_AT_ONCE: usize = 100;
const SUMMED_AT_ONCE: usize = 8;

/// The usage under one prefix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PrefixUsage {
    /// The prefix.
    pub prefix: PathPrefix,
    /// The usage.
    pub usage: Usage,
}

/// The usage of each directory in a prefix, ordered by path, followed by the total.
pub struct DirectoryUsages {
    prefix: PathPrefix,
    /// `None` when the listing is complete.
    listing: Option<ObjectCursor>,
    view: View,
    snapshot: Arc<dyn Snapshot>,
    visible: PathFilter,
    sum: Usage,
}

/// Returns the usage at `reference` of the paths that begin with `prefix`.
#[boxed]
pub async fn measure_usage(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    reference: &RefExpression,
    prefix: &PathPrefix,
) -> Result<Usage> {
    let read = RefRead::of(repository, reference, &[]);
    let OpenRef { snapshot, view, .. } = open_ref(context, scope, read, None).await?;
    view.visible_usage(&snapshot, prefix, visible).await
}

/// Returns the usage of each common prefix below `prefix`, up to and including the `delimiter`, followed
/// by the total. All values come from one snapshot.
#[boxed]
pub async fn measure_usage_by_directory(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    reference: &RefExpression,
    prefix: &PathPrefix,
    delimiter: &str,
) -> Result<DirectoryUsages> {
    let open = open_streamed_ref(context, scope, RefRead::of(repository, reference, &[])).await?;
    let list = ListRequest {
        prefix: prefix.clone(),
        delimiter: delimiter.to_owned(),
        after: String::new(),
        arrival: None,
    };
    let listing = build_object_cursor(visible, &open, &list);
    let OpenRef { snapshot, view, .. } = open;
    let prefix = prefix.clone();
    Ok(DirectoryUsages {
        prefix,
        listing: Some(listing),
        view,
        snapshot,
        visible: visible.clone(),
        sum: Usage::default(),
    })
}

impl DirectoryUsages {
    /// Returns the next batch, which is empty at the end. Do not call again after an error.
    #[boxed]
    pub async fn next_items(&mut self) -> Result<Vec<PrefixUsage>> {
        while let Some(listing) = &mut self.listing {
            let items = listing.next_items(LISTED_AT_ONCE).await?;
            if items.is_empty() {
                self.listing = None;
                return Ok(vec![PrefixUsage { prefix: self.prefix.clone(), usage: self.sum }]);
            }
            let directories = self.sum_up(items).await?;
            if !directories.is_empty() {
                return Ok(directories);
            }
        }
        Ok(Vec::new())
    }

    async fn sum_up(&mut self, items: Vec<Listing>) -> Result<Vec<PrefixUsage>> {
        let mut prefixes = Vec::new();
        for item in items {
            match item {
                Listing::Object(object) => {
                    self.sum = self.sum.plus(Usage { entries: 1, data_bytes: object.entry.size });
                }
                Listing::CommonPrefix(prefix) => prefixes.push(PathPrefix::new(prefix)?),
            }
        }
        let sums: Vec<_> = prefixes
            .into_iter()
            .map(|prefix| of_prefix(&self.view, &self.snapshot, prefix, &self.visible))
            .collect();
        let directories: Vec<PrefixUsage> = stream::iter(sums).buffered(SUMMED_AT_ONCE).try_collect().await?;
        for directory in &directories {
            self.sum = self.sum.plus(directory.usage);
        }
        Ok(directories)
    }
}

async fn of_prefix(
    view: &View,
    snapshot: &Arc<dyn Snapshot>,
    prefix: PathPrefix,
    visible: &PathFilter,
) -> Result<PrefixUsage> {
    let usage = view.visible_usage(snapshot, &prefix, visible).await?;
    Ok(PrefixUsage { prefix, usage })
}
