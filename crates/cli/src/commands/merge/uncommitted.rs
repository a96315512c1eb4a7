//! The notice that a merge leaves out uncommitted changes of tables. Their writers have reported them as committed.

use std::collections::BTreeSet;

use braid_client::{DiffBranch, DiffItem};
use braid_tables::TableSummary;
use braid_tables::delta::{LogFile, table_name};
use braid_types::{BranchName, PathPrefix, RepositoryName};
use futures::StreamExt;

use crate::session::Session;
use crate::text::Count;

/// Maximum number of changes among which tables are looked for.
const SEARCHED_CHANGES: usize = 10_000;

/// Says nothing if `source` is not a branch, or the user may not list its changes.
pub(crate) async fn note_uncommitted_tables(
    repository: &RepositoryName,
    source: &str,
    session: &mut Session<'_>,
) {
    let Some(branch) = BranchName::new(source).ok().filter(|_| session.console.shows_notes()) else { return };
    let request = DiffBranch {
        repository: repository.clone(),
        branch,
        prefix: PathPrefix::default(),
        delimiter: None,
        after: None,
    };
    let mut changes = session.client.diff_branch(request).take(SEARCHED_CHANGES);
    let (mut tables, mut count) = (BTreeSet::new(), 0);
    while let Some(Ok(DiffItem::Entry(change))) = changes.next().await {
        let path = change.path.as_str();
        let iceberg = change.right.or(change.left).and_then(|object| TableSummary::of(path, &object.entry));
        tables.extend(iceberg.map(|table| table.name));
        tables.extend(LogFile::at(path).map(|file| table_name(file.table).to_owned()));
        count += 1;
    }
    let which = match (tables.pop_first(), tables.len()) {
        (Some(first), 0) => format!(" to table '{first}'"),
        (Some(first), more) => format!(" to table '{first}' and {}", Count(more as u64, "other")),
        (None, _) if count == SEARCHED_CHANGES => String::new(),
        (None, _) => return,
    };
    session.console.note(format_args!(
        "'{source}' has uncommitted changes{which}, which a merge leaves out: run `braid commit braid://{repository}/{source}` and merge again"
    ));
}
