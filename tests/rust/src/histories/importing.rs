//! Imports from a fake bucket in which every address exists and determines its own content.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::{
    BranchAddress, Catalog, CommitText, ImportSource, ImportStore, Importable, RequestContext, SystemScope,
};
use braid_feature_exchange::{
    ImportRequest, ImportState, find_imports_to_run, insert_import, load_import, mark_import_cancelled,
    run_import,
};
use braid_history_checker::{Answer, IMPORTED, Source};
use braid_types::{Error, ImportId, Result, Time};

use super::calls::{path_of, prefix_of};

const BUCKET: &str = "s3://bucket/";

/// The directory of the bucket that is empty.
const EMPTY: &str = "empty";

/// Number of status polls for an import that another node runs.
const LOOKS: u32 = 4;

/// Polling intervals. One import in four uses the longer one, which allows a takeover from a dead node.
const BETWEEN: [Duration; 2] = [Duration::from_millis(20), Duration::from_secs(12)];

/// Every directory but the empty one has the same files, with its own name as their entity tag.
struct Bucket;

#[boxed]
impl ImportStore for Bucket {
    fn check(&self, _namespace: &str, _source: &ImportSource) -> Result<()> {
        Ok(())
    }

    async fn list(&self, uri: &str, after: Option<&str>) -> Result<Vec<Importable>> {
        tokio::time::sleep(Duration::from_millis(1)).await;
        let found = IMPORTED.map(|file| format!("{}{file}", directory_of(name_in(uri))));
        let found = found.into_iter().filter(|address| address.starts_with(uri));
        let found = found.filter(|address| after.is_none_or(|after| address.as_str() > after));
        Ok(found.filter(|_| name_in(uri) != EMPTY).map(|address| importable(&address)).collect())
    }

    async fn find(&self, uri: &str) -> Result<Importable> {
        Ok(importable(uri))
    }
}

fn directory_of(name: &str) -> String {
    format!("{BUCKET}{name}/")
}

/// Returns the directory of an address.
fn name_in(address: &str) -> &str {
    let inside = address.strip_prefix(BUCKET).expect("it is an address of the bucket");
    inside.split('/').next().expect("there is a first part")
}

fn importable(address: &str) -> Importable {
    Importable {
        address: address.to_owned(),
        size: 1,
        etag: name_in(address).to_owned(),
        content_type: String::new(),
        mtime: Time::from_seconds(1),
    }
}

fn source(source: &Source) -> ImportSource {
    match source {
        Source::Directory { to, value } => ImportSource::Prefix {
            uri: directory_of(value.as_deref().unwrap_or(EMPTY)),
            destination: prefix_of(to),
        },
        Source::Object { to, value } => ImportSource::Object {
            uri: format!("{}{}", directory_of(value), IMPORTED[0]),
            destination: path_of(to),
        },
    }
}

/// Runs an import and returns its outcome. If another node runs it, polls for a while and then cancels it.
pub(super) async fn import(
    catalog: &Catalog,
    at: &BranchAddress,
    sources: &[Source],
    commit: bool,
    by: &RequestContext,
) -> Result<Answer> {
    let commit = commit.then(|| CommitText::new("client", "import"));
    let sources = sources.iter().map(source).collect();
    let request =
        ImportRequest { branch: at.branch.clone(), sources, commit, allow_empty: true, inventory: None };
    let id = insert_import(catalog, &SystemScope, &at.repository, &request, &Bucket, by).await?;
    let is_patient = id.as_bytes()[0].is_multiple_of(4);
    for _ in 0..LOOKS {
        run(catalog, at, id).await;
        if let Some(answer) = ended(catalog, at, id).await? {
            return Ok(answer);
        }
        tokio::time::sleep(BETWEEN[usize::from(is_patient)]).await;
    }
    // A finished import cannot be cancelled; its outcome is read next.
    let _is_over = mark_import_cancelled(catalog, &at.repository, id).await;
    ended(catalog, at, id).await?.map_or_else(|| Err(still_running(id)), Ok)
}

async fn run(catalog: &Catalog, at: &BranchAddress, id: ImportId) {
    let store: Arc<dyn ImportStore> = Arc::new(Bucket);
    // The outcome is recorded in the import.
    let _may_fail = run_import(catalog, &SystemScope, &at.repository, id, &store).await;
}

/// Runs all unclaimed imports.
pub(super) async fn run_all(catalog: &Catalog) {
    let store: Arc<dyn ImportStore> = Arc::new(Bucket);
    for (repository, id) in find_imports_to_run(catalog).await.unwrap_or_default() {
        let _may_fail = run_import(catalog, &SystemScope, &repository, id, &store).await;
    }
}

/// Returns the outcome of an import, if it has finished.
async fn ended(catalog: &Catalog, at: &BranchAddress, id: ImportId) -> Result<Option<Answer>> {
    let unknown = Error::that_may_have_happened;
    let import = load_import(catalog, &at.repository, id).await.map_err(unknown)?;
    Ok(match import.state {
        ImportState::Running => None,
        ImportState::Finished { .. } => Some(Answer::Done),
        ImportState::Failed(_) | ImportState::Cancelled => Some(Answer::Failed),
    })
}

fn still_running(id: ImportId) -> Error {
    let message = format!("import '{id}' goes on");
    Error::new(braid_types::Code::Unavailable, id.to_hex(), message).that_may_have_happened()
}
