//! Files that are about to be uploaded although a `.gitignore`, or a `.braidignore` above the uploaded folder, names them.
//!
//! A `.gitignore` is never obeyed, because it often names the very data that belongs in a lake. It may also name passwords, so the
//! matches are reported until the folder has a `.braidignore` at its top.

use std::collections::{BTreeSet, HashSet};
use std::path::{Path, PathBuf};
use std::{fmt, io};

use braid_ignores::{GIT_IGNORE_FILE, HELD_FILE, Ignores};
use braid_types::limits::PAGE_ITEMS;
use braid_types::{ObjectPath, PathPrefix, RefExpression};
use tokio::task::spawn_blocking;
use walkdir::WalkDir;

use crate::confirm::confirm;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::{Count, Few, Plain};
use crate::transfer::held::FolderLists;
use crate::transfer::ignores::{describe_fault, has_ignore_file, read_ignore_file};
use crate::transfer::unobeyed::{Match, Unobeyed};
use crate::transfer::{
    IGNORE_FILE, LocalFile, OwnFiles, Selection, Sending, Skip, WalkedEntry, locate, real_path, refuse_own,
    walk,
};

/// Number of entries that the warning names.
const NAMED: usize = 5;

/// The matches among the files of an upload. It is displayed as the warning.
#[derive(Debug)]
pub(crate) struct GitIgnored {
    folder: PathBuf,
    /// Files, and folders that are ignored as a whole, with their slash.
    entries: BTreeSet<String>,
    files: u64,
    /// The ignore files that have matched. `None` stands for the `.gitignore` files in the folder.
    sources: BTreeSet<Option<PathBuf>>,
    /// Whether some are files that a working copy tracks, to which no ignore file applies.
    has_committed: bool,
}

impl GitIgnored {
    /// Returns the matches among `files`, whose paths are relative to `folder`; `None` if there is nothing to warn of.
    pub(crate) fn among<'a>(folder: &Path, files: impl IntoIterator<Item = &'a str>) -> Option<Self> {
        if has_ignore_file(folder, IGNORE_FILE) {
            return None;
        }
        let mut patterns = Unobeyed::of(folder);
        let mut found = Self {
            folder: folder.to_owned(),
            entries: BTreeSet::new(),
            files: 0,
            sources: BTreeSet::new(),
            has_committed: false,
        };
        for Match { entry, file_above } in files.into_iter().filter_map(|file| patterns.find(file)) {
            found.sources.insert(file_above);
            found.entries.insert(entry);
            found.files += 1;
        }
        (found.files > 0).then_some(found)
    }

    /// Returns the matches among the selected files of `folder` that `sending` would upload to paths under `prefix`.
    ///
    /// With [`Skip::Unchanged`], a file with the size of its object counts as unchanged, so that no data is read twice.
    pub(crate) async fn of_upload(
        sending: &Sending<'_>,
        folder: &Path,
        selection: &Selection,
        prefix: &PathPrefix,
    ) -> Result<Option<Self>, Failure> {
        let (root, selection) = (folder.to_owned(), selection.clone());
        let matches = spawn_blocking(move || matches(&root, &selection)).await;
        let matches = matches.map_err(io::Error::other).map_err(Failure::local("list files"))?;
        let object = |(file, size)| Some((ObjectPath::new(format!("{prefix}{file}")).ok()?, file, size));
        Self::of_matches(sending, folder, matches.into_iter().filter_map(object).collect()).await
    }

    /// Like [`Self::of_upload`] for single files, whose folder is the nearest one that has them all.
    pub(crate) async fn of_files(
        sending: &Sending<'_>,
        files: &[(ObjectPath, LocalFile)],
    ) -> Result<Option<Self>, Failure> {
        let places: Vec<PathBuf> = files.iter().map(|(_, file)| locate(&file.path)).collect();
        let mut above = places.iter().take(1).flat_map(|first| first.ancestors().skip(1));
        let Some(folder) = above.find(|folder| places.iter().all(|place| place.starts_with(folder))) else {
            return Ok(None);
        };
        let mut patterns = Unobeyed::of(folder);
        let matches = files.iter().zip(&places).filter_map(|((path, file), place)| {
            let name = place.strip_prefix(folder).ok()?.to_str()?;
            patterns.find(name).map(|_| (path.clone(), name.to_owned(), file.size))
        });
        Self::of_matches(sending, folder, matches.collect()).await
    }

    /// Returns those of `matches` that `sending` would not skip. Each has its object's path, its own in `folder`, and its size.
    async fn of_matches(
        sending: &Sending<'_>,
        folder: &Path,
        matches: Vec<(ObjectPath, String, u64)>,
    ) -> Result<Option<Self>, Failure> {
        if sending.skip == Skip::Nothing {
            return Ok(Self::among(folder, matches.iter().map(|(_, file, _)| file.as_str())));
        }
        let (branch, mut files) = (RefExpression::parse(sending.branch.as_str())?, Vec::new());
        for page in matches.chunks(PAGE_ITEMS) {
            let paths = page.iter().map(|(path, ..)| path.clone()).collect();
            let objects = sending.client.stat_objects(sending.repository, &branch, paths).await?;
            for ((_, file, size), object) in page.iter().zip(objects) {
                if object.is_none_or(|object| sending.skip == Skip::Unchanged && object.size != *size) {
                    files.push(file.as_str());
                }
            }
        }
        Ok(Self::among(folder, files))
    }

    pub(crate) fn with_committed(self, has_committed: bool) -> Self {
        Self { has_committed, ..self }
    }

    /// Prints the warning, and asks a user at a terminal whether to go on.
    ///
    /// # Errors
    /// [`Failure::Declined`].
    pub(crate) async fn confirm(&self, dry_run: bool, session: &mut Session<'_>) -> Result<(), Failure> {
        if dry_run || !session.may_ask {
            session.console.warn(&self.to_string());
            return Ok(());
        }
        // Quiet mode must not hide what the question is about.
        session.console.say(&format_args!("warning: {}", Plain(&self.to_string())));
        confirm(session, false, "upload these files too").await
    }
}

/// Returns the selected files of `folder` that an ignore file names in vain, with their sizes.
fn matches(folder: &Path, selection: &Selection) -> Vec<(String, u64)> {
    if has_ignore_file(folder, IGNORE_FILE) {
        return Vec::new();
    }
    let mut patterns = Unobeyed::of(folder);
    // Most folders have no such file, which their names tell without a look at each file.
    let mut entries = WalkDir::new(folder).follow_links(selection.follow).into_iter().flatten();
    if patterns.is_empty() && !entries.any(|entry| entry.file_name() == GIT_IGNORE_FILE) {
        return Vec::new();
    }
    let matched = walk(folder, selection).filter_map(|found| match found {
        WalkedEntry::File(path, file) if patterns.find(&path).is_some() => Some((path, file.size)),
        _ => None,
    });
    matched.collect()
}

impl fmt::Display for GitIgnored {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let named: Vec<&String> = self.entries.iter().take(NAMED).collect();
        let source = |file: &Option<PathBuf>| match file {
            Some(file) => format!("'{}'", file.display()),
            None => GIT_IGNORE_FILE.to_owned(),
        };
        let sources = self.sources.iter().map(source).collect::<Vec<_>>().join(" or ");
        write!(
            f,
            "the upload includes {} that {sources} names: {}. To leave them out, put them in '{}'; an empty one ends \
             this warning",
            Count(self.files, "file"),
            Few(&named, self.entries.len() as u64),
            self.folder.join(IGNORE_FILE).display()
        )?;
        match self.has_committed {
            true => {
                write!(f, ". A file that is committed already is left out only after a commit has deleted it")
            }
            false => Ok(()),
        }
    }
}

/// Applies the rule for ignored files to an upload that finds its own `files`, which are relative to `folder`: removes Braid's own,
/// and those that are held back or that a `.braidignore` leaves out. Returns the warning about those that a `.gitignore` names.
///
/// # Errors
/// The folder is Braid's own, or a file with rules cannot be used.
pub fn apply_ignore_files(folder: &Path, files: &mut Vec<PathBuf>) -> Result<Option<String>, String> {
    refuse_own(folder, "upload").map_err(|failure| failure.to_string())?;
    let (real, mut own, mut held) = (real_path(folder), OwnFiles::below(folder), FolderLists::default());
    files.retain(|file| own.judge(&file.to_string_lossy()).is_none());
    let places: Vec<PathBuf> = files.iter().map(|file| real.join(file)).collect();
    for above in places.iter().flat_map(|file| file.ancestors().skip(1)).collect::<BTreeSet<_>>() {
        let shown = || above.join(HELD_FILE).display().to_string();
        held.read(above).map_err(|fault| format!("'{}': {}", shown(), describe_fault(&fault)))?;
    }
    let (mut ignores, mut read) = (Ignores::default(), HashSet::new());
    for above in files.iter().flat_map(|file| file.ancestors().skip(1)) {
        if read.insert(above) {
            let shown = || folder.join(above).join(IGNORE_FILE).display().to_string();
            read_ignore_file(&mut ignores, folder, above, IGNORE_FILE)
                .map_err(|fault| format!("'{}': {}", shown(), describe_fault(&fault)))?;
        }
    }
    files.retain(|file| !ignores.covers(file) && held.find_list(&real.join(file)).is_none());
    Ok(GitIgnored::among(folder, files.iter().filter_map(|file| file.to_str()))
        .map(|found| found.to_string()))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn folder(ignore_files: &[(&str, &str)]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        for (path, text) in ignore_files {
            let file = folder.path().join(path);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, text).unwrap();
        }
        folder
    }

    #[test]
    fn matches_are_those_of_git_and_a_folder_is_one_entry() {
        let folder = folder(&[
            (".gitignore", ".env\nlogs/\n*.tmp\n"),
            ("logs/.gitignore", "!a"),
            ("sub/.gitignore", "!keep.tmp\n/own\n[invalid"),
            ("sub/.braidignore", ""),
        ]);
        let files = ".env a.csv logs/a logs/b/c own sub/own sub/keep.tmp sub/x.tmp sub/logs .git/logs/HEAD";
        let found = GitIgnored::among(folder.path(), files.split(' ')).unwrap();
        assert!(found.entries.iter().eq([".env", "logs/", "sub/own", "sub/x.tmp"]), "{found:?}");
        assert_eq!(found.files, 5);
        assert!(GitIgnored::among(folder.path(), ["a.csv"]).is_none());
    }

    #[test]
    fn five_are_named_until_there_is_an_ignore_file_at_the_top() {
        let (folder, files) = (folder(&[(".gitignore", "?")]), ["a/1", "a/2", "b", "c", "d", "e", "f", "g"]);
        let warning = GitIgnored::among(folder.path(), files).unwrap().to_string();
        assert!(warning.contains("8 files that .gitignore names: a/, b, c, d, e and 2 more."), "{warning}");
        fs::write(folder.path().join(IGNORE_FILE), "").unwrap();
        assert!(GitIgnored::among(folder.path(), files).is_none());
    }

    #[test]
    fn ignore_files_above_count_up_to_the_top_of_the_project() {
        let files = [".env", "a.csv", "a.log", "far", "keep.tmp", "own", "sub/b.log", "x.tmp"];
        let ignore_files = [
            (".braidignore", "far"),
            ("p/.gitignore", "data/\n.env\n*.tmp\n/own"),
            ("p/in/.braidignore", "/data/**/*.log\ndata"),
            ("p/in/data/.gitignore", "!keep.tmp"),
            ("p/in/data/sub/.braidignore", "!b.log"),
        ];
        for (marker, entries, sources) in [
            ("p/.git/HEAD", ".env a.log x.tmp", "p/.gitignore p/in/.braidignore"),
            ("p/in/.lakefs_ref.yaml", "a.log", "p/in/.braidignore"),
            ("p/in/data/.lakefs_ref.yaml", "a.log far", ".braidignore p/in/.braidignore"),
        ] {
            let folder = folder(&[&ignore_files[..], &[(marker, "")]].concat());
            let top = folder.path().canonicalize().unwrap();
            let found = GitIgnored::among(&top.join("p/in/data"), files).unwrap();
            assert!(found.entries.iter().eq(entries.split(' ')), "{marker}: {found:?}");
            let sources: Vec<_> =
                sources.split(' ').map(|file| format!("'{}'", top.join(file).display())).collect();
            assert!(found.to_string().contains(&format!("that {} names", sources.join(" or "))), "{found}");
        }
    }

    #[test]
    fn a_list_of_files_loses_own_files_and_those_that_are_held_back() {
        let own =
            [("lake/FORMAT", "braid data folder\n"), ("in/.lakefs_ref.yaml", ""), (HELD_FILE, "\"d/a\"")];
        let folder = folder(&own);
        let mut files = [HELD_FILE, "d/a", "d/b", "in/a", "lake/master.key"].map(PathBuf::from).to_vec();
        assert_eq!(apply_ignore_files(folder.path(), &mut files), Ok(None));
        assert_eq!(files, [PathBuf::from("d/b")]);
        assert!(apply_ignore_files(&folder.path().join("lake"), &mut files).is_err());
    }

    #[test]
    fn a_list_of_files_gets_the_same_rule() {
        let folder = folder(&[(".gitignore", ".env"), ("a/.braidignore", "b/\n.env")]);
        let mut files = [".env", "a/.env", "a/b/c", "a/d"].map(PathBuf::from).to_vec();
        let warning = apply_ignore_files(folder.path(), &mut files).unwrap().unwrap();
        assert!(warning.contains("1 file that .gitignore names: .env."), "{warning}");
        assert_eq!(files, [".env", "a/d"].map(PathBuf::from));
        fs::write(folder.path().join("a/.braidignore"), "{b").unwrap();
        assert!(apply_ignore_files(folder.path(), &mut files).unwrap_err().contains("invalid pattern"));
    }
}
