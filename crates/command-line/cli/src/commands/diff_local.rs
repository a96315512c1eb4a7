//! `diff` in a working copy: how its files differ from the commit that they came from. Nothing is uploaded or staged.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use braid_client::{DiffMode, DiffRows, ReadOptions, RowDiff};
use braid_preview::Kind;
use braid_types::{PathPrefix, Random};
use clap::{ArgGroup, Args};

use super::diff::RowOptions;
use super::working::{few, note_unfit};
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::local_rows::{self, Versions, table_of_log};
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::{Plain, Size};
use crate::transfer::folders_above;
use crate::view::{LocalChangeView, LocalDiffSummary};
use crate::working_copy::{Access, Change, Paths, WorkingCopy, folder_around};

/// The largest committed version that is downloaded for its rows without being asked for.
const UNASKED_BYTES: u64 = 256 << 20;

/// Arguments of `diff` without a ref.
#[derive(Debug, Args)]
#[command(mut_group("RowOptions", |group| without_constraints(&group)))]
pub(crate) struct LocalDiff {
    /// Only these files or folders
    #[arg(value_name = "PATH")]
    paths: Vec<PathBuf>,

    /// Show only the number of changes
    #[arg(long, conflicts_with_all = ["rows", "RowOptions"])]
    summary: bool,

    /// Show the rows of added, removed and large files too, and end with 4 if anything differs
    #[arg(long)]
    rows: bool,

    #[command(flatten)]
    row_options: RowOptions,
}

/// Lets the options of rows stand without `--rows`.
fn without_constraints(group: &ArgGroup) -> ArgGroup {
    ArgGroup::new(group.get_id()).args(group.get_args()).multiple(true)
}

/// Compares the rows of a working copy's files.
struct Comparer<'a> {
    copy: &'a WorkingCopy,
    named: &'a Paths,
    /// Whether the user has named paths.
    has_paths: bool,
    /// The folders that are or were Delta tables.
    delta_tables: BTreeSet<&'a str>,
    /// The options for all files.
    request: DiffRows,
    /// Whether `--rows` is given.
    takes_all: bool,
    random: &'a dyn Random,
}

impl LocalDiff {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let around = self.paths.first().map_or(Path::new("."), |path| folder_around(path));
        let mut copy = WorkingCopy::open(around, Access::Read, &mut session).await?;
        if let Some(way_out) = copy.way_out().filter(|_| copy.is_unfinished()) {
            return Err(Failure::Unfit(way_out));
        }
        let typed = self.paths.iter().map(|path| path.display().to_string()).collect();
        let has_paths = !self.paths.is_empty();
        let paths = if has_paths { self.paths } else { vec![copy.folder.clone()] };
        let (named, console) = (Paths::new(&copy.folder, paths)?, session.console);
        let scan = copy.scan(console).await?;
        note_unfit(&scan, console);
        if let Some(path) = named.unmatched(scan.files.keys().chain(copy.index.rows.keys())) {
            return Err(Failure::Unfit(format!("the working copy has no file at '{path}', or ignores it")));
        }
        let source = &copy.link.source;
        let (repository, at) = (source.repository.clone(), source.reference.clone());
        let mut request = DiffRows::new(repository, at.clone(), at, DiffMode::TwoDot, source.prefix.clone());
        self.row_options.add_to(&mut request);
        let files = scan.files.keys().chain(copy.index.rows.keys());
        let delta_tables = files.filter_map(|file| table_of_log(file)).collect();
        let comparer = Comparer {
            copy: &copy,
            named: &named,
            has_paths,
            delta_tables,
            request,
            takes_all: self.rows,
            random: &*session.random,
        };
        let mut summary = LocalDiffSummary::new(&copy, typed);
        let (mut differs, mut is_partial, mut tables) = (false, false, BTreeSet::new());
        for (path, change) in scan.changes.iter().filter(|(path, _)| named.contains(path)) {
            summary.count(change);
            if let Some(table) = comparer.table_of(path) {
                tables.insert(if table.is_empty() { "./".to_owned() } else { format!("{table}/") });
                if !self.summary {
                    console.show(&LocalChangeView::new(path, change, None)).await?;
                }
            } else if !self.summary {
                let rows = Box::pin(comparer.rows(path, change, console)).await?;
                differs |= rows.as_ref().is_none_or(|rows| rows.as_ref().is_ok_and(|rows| rows.differs));
                is_partial |= rows
                    .as_ref()
                    .is_some_and(|rows| !rows.as_ref().is_ok_and(|rows| rows.not_compared.is_empty()));
                console.show(&LocalChangeView::new(path, change, rows)).await?;
            }
        }
        match self.summary {
            true => console.show(&summary).await?,
            false => console.report(&summary).await?,
        }
        if !self.rows {
            return Ok(Exit::Done);
        }
        if let Some(tables) = few(&tables) {
            console.flush().await?;
            console.warn(&format!(
                "a local folder is not compared as a table, so no rows are counted in {tables}: after a commit, \
                 `braid diff HEAD~1 FOLDER --rows` compares them"
            ));
        }
        Ok(match (is_partial || !tables.is_empty(), differs) {
            (true, _) => Exit::Partial,
            (false, true) => Exit::Faulty,
            (false, false) => Exit::Done,
        })
    }
}

impl Comparer<'_> {
    /// Returns the folder that stands for a table with the file at `path`. Rows move between the files of a table, so those of one
    /// file do not tell what has changed.
    fn table_of<'a>(&self, path: &'a str) -> Option<&'a str> {
        if self.takes_all && self.named.names(path) {
            return None;
        }
        let named = self.named.folder_of(path).filter(|_| self.takes_all && self.has_paths);
        named.or_else(|| {
            [""].into_iter().chain(folders_above(path)).find(|folder| self.delta_tables.contains(folder))
        })
    }

    /// Returns how the rows of a changed file differ, or why they cannot be compared; `None` if they are not wanted.
    ///
    /// # Errors
    /// The user has named the file, or the server cannot be used.
    async fn rows(
        &self,
        path: &str,
        change: &Change,
        console: &mut Console,
    ) -> Result<Option<Result<RowDiff, String>>, Failure> {
        let is_named = self.named.names(path);
        let has_options = !self.request.key.is_empty()
            || self.request.options.as_ref().is_some_and(|options| *options != ReadOptions::default());
        if !Kind::of(path, "").has_rows() && !(is_named && (self.takes_all || has_options)) {
            return Ok(None);
        }
        let size = self.copy.index.rows.get(path).map_or(0, |row| row.version.size);
        if !is_named && !self.takes_all {
            if !matches!(change, Change::Modified(_)) {
                return Ok(None);
            }
            if size > UNASKED_BYTES {
                console.note(format_args!("'{path}' has {}: name it to compare its rows", Size(size)));
                return Ok(None);
            }
        }
        if let Some(limit) = self.request.max_bytes.filter(|limit| size > *limit) {
            return Ok(Some(Err(format!("its committed version has more than the limit of {limit} bytes"))));
        }
        Spinner::start(console).set_message(&format_args!("comparing the rows of {}", Plain(path)));
        let compared = Box::pin(self.compare(path, change)).await;
        console.bar.finish_and_clear();
        match compared {
            Err(Failure::Service(error)) if error.is_retryable() => Err(error.into()),
            Err(failure) if is_named => Err(failure),
            compared => Ok(Some(compared.map_err(|failure| failure.to_string()))),
        }
    }

    async fn compare(&self, path: &str, change: &Change) -> Result<RowDiff, Failure> {
        let (before, content_type) = match change {
            Change::Added(_) => None,
            _ => Some(self.copy.committed(path).await?),
        }
        .unzip();
        let open = |_| std::fs::File::open(self.copy.folder.join(path));
        let after = change.stamp().map(open).transpose().map_err(Failure::local(format!("read '{path}'")))?;
        let mut request = self.request.clone();
        request.path = PathPrefix::new(format!("{}{path}", request.path))?;
        let versions = Versions { files: [before, after], content_type: content_type.unwrap_or_default() };
        local_rows::compare(&request, versions, u64::from_be_bytes(self.random.bytes())).await
    }
}
