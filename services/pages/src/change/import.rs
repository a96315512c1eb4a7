//! Imports from a bucket, with their progress.

use askama::Template;
use braid_metadata::{ExchangeRequests, Service, TablesRequests};
use braid_policy::Action;
use braid_wire::{
    CancelImport, GetUsage, Import, ImportCommit, ImportSource, ImportSourceKind, ImportStatus, ListImports,
    StartImport,
};

use super::new_paths::check_new_paths;
use crate::confirm::Question;
use crate::format::{When, counted};
use crate::link::Link;
use crate::place::{Bar, typed_folder};
use crate::visit::{Answer, Visit, redirect};

/// Number of imports that are shown.
const SHOWN: usize = 10;

#[derive(Template)]
#[template(path = "import.html")]
struct Page<'a> {
    bar: Bar,
    path: &'a str,
    action: Option<Link>,
    rows: Vec<Row>,
    /// Set while an import runs.
    refresh: Option<Link>,
}

struct Row {
    import: Import,
    status: &'static str,
    objects: String,
    is_skipped: bool,
    /// The objects that have lost their attributes.
    losing_attributes: Option<String>,
    started: When,
    commit: Option<Link>,
    cancel: Option<Link>,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (place, path) = (visit.place().await?, visit.query.get("path"));
    let asked = ListImports { repository: visit.repository().clone(), page_size: None, page_token: None };
    let mut imports = visit.call(Service::list_imports, asked).await?.items;
    imports.sort_by_key(|import| std::cmp::Reverse(import.started_at));
    imports.truncate(SHOWN);
    let is_running = |import: &Import| import.status == ImportStatus::Running;
    let refresh = imports.iter().any(is_running).then(|| visit.here_without(&[]));
    let row = |import: Import| Row {
        status: match import.status {
            ImportStatus::Running => "running",
            ImportStatus::Finished => "finished",
            ImportStatus::Failed => "failed",
            ImportStatus::Cancelled => "cancelled",
        },
        objects: counted(import.objects, "object"),
        is_skipped: import.is_skipped,
        losing_attributes: (import.objects_losing_attributes > 0)
            .then(|| counted(import.objects_losing_attributes, "changed object")),
        started: visit.when(import.started_at),
        commit: import
            .commit_id
            .filter(|_| !import.is_skipped)
            .and_then(|id| visit.commit_link(&id))
            .map(|link| link.with("branch", &import.branch)),
        cancel: (is_running(&import) && visit.may_on_ref(Action::ImportCancel, import.branch.as_str()))
            .then(|| place.link("cancel-import", path).with("id", import.id)),
        import,
    };
    let may_import = place.may_move_head(Action::CommitBranch)
        && visit.may_somewhere_in_storage(Action::ImportFromStorage);
    let (bar, action) =
        (Bar { pinned: None, ..place.bar("", path) }, may_import.then(|| place.link("import", path)));
    visit.page("Import", &Page { bar, path, action, rows: imports.into_iter().map(row).collect(), refresh })
}

/// An import from a page is always committed, so that what it replaces stays in the history.
pub(crate) async fn start(visit: &Visit) -> Answer {
    let uri = format!("{}/", visit.form.text("source").trim_end_matches('/'));
    let message = visit.form.optional_text("message").unwrap_or_else(|| format!("Import {uri}"));
    let metadata = visit.form.metadata()?;
    let place = visit.place().await?;
    let prefix = typed_folder(&visit.form.required("folder", "a folder, or / for the whole branch")?)?;
    check_new_paths(visit, &place.reference, &[prefix.to_string()]).await?;
    let usage = GetUsage {
        repository: visit.repository().clone(),
        reference: place.reference.clone(),
        prefix: prefix.clone(),
    };
    let replaced = visit.call(Service::get_usage, usage).await?.objects;
    if replaced > 0 {
        let title = format!("Replace {} in {}/{prefix}?", counted(replaced, "object"), place.reference);
        let text = format!(
            "Afterwards it has only what {uri} has. Unchanged objects keep their attributes, and what was committed stays in the history."
        );
        let question = Question::new(title, text, "Replace and import", &visit.here_without(&[]));
        if let Some(page) = question.standing_for(&place.commit).ask_unless_confirmed(visit) {
            return Ok(page);
        }
    }
    let source = ImportSource { kind: ImportSourceKind::Prefix, uri, destination: prefix.to_string() };
    let commit = Some(ImportCommit { message, metadata });
    let start = StartImport {
        repository: visit.repository().clone(),
        branch: visit.query.parsed("ref")?,
        sources: vec![source],
        commit,
        allow_empty: false,
    };
    visit.call(Service::start_import, start).await?;
    Ok(redirect(&visit.here_without(&[])))
}

pub(crate) async fn cancel(visit: &Visit) -> Answer {
    visit
        .call(
            Service::cancel_import,
            CancelImport { repository: visit.repository().clone(), id: visit.query.parsed("id")? },
        )
        .await?;
    Ok(redirect(
        &visit.link("import").with("ref", visit.query.get("ref")).with("path", visit.query.get("path")),
    ))
}
