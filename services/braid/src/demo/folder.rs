//! The files that the demonstration uploads.

use std::collections::BTreeSet;
use std::fs::{File, FileType};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Context;
use braid_cli::{Plain, Terminals};
use braid_types::ObjectPath;
use bytes::Bytes;
use walkdir::WalkDir;

use super::lake::Source;

/// Minimum number of files for a useful demonstration.
const ENOUGH: usize = 10;

/// A file and its target path.
#[derive(Debug, Clone)]
pub(super) struct SourceFile {
    pub(super) source: Source,
    pub(super) path: ObjectPath,
    pub(super) size: u64,
}

/// The files to upload.
#[derive(Debug)]
pub(super) struct Files {
    pub(super) files: Vec<SourceFile>,
    /// Human-readable description.
    pub(super) what: String,
    /// The warning about files that a `.gitignore` names.
    pub(super) warning: Option<String>,
}

/// Returns the files below `folder` or, without one, those that Git tracks here. Adds sample files if there
/// are too few.
pub(super) fn files(folder: Option<&Path>) -> anyhow::Result<Files> {
    let (mut found, root) = match folder {
        Some(folder) => (walk(folder)?, folder),
        None => (tracked(Path::new(".")), Path::new(".")),
    };
    let warning = braid_cli::apply_ignore_files(root, &mut found).map_err(anyhow::Error::msg)?;
    // Git does not ignore a file that it tracks.
    let warning = warning.filter(|_| folder.is_some());
    let (links, found): (Vec<_>, Vec<_>) =
        found.into_iter().partition(|relative| root.join(relative).is_symlink());
    let count = found.len();
    let mut files: Vec<SourceFile> = found.iter().filter_map(|relative| source(root, relative)).collect();
    let mut what = format!("{} files of {}", files.len(), root.display());
    if files.len() < count {
        what += &format!(" ({} left out: not readable, or not a valid path)", count - files.len());
    }
    if !links.is_empty() {
        what += &format!(" (symbolic links left out: {})", links.len());
    }
    if files.len() < ENOUGH {
        let taken: BTreeSet<ObjectPath> = files.iter().map(|file| file.path.clone()).collect();
        let samples = samples().filter(|sample| !taken.contains(&sample.path));
        let own = if count == 0 && links.is_empty() { String::new() } else { format!("{what}, and ") };
        files.extend(samples);
        what = format!("{own}{} sample files", files.len() - taken.len());
    }
    Ok(Files { files, what, warning })
}

/// Prints a warning about the files to upload, and asks a user at a terminal whether to go on.
pub(super) fn confirm(warning: &str) -> anyhow::Result<()> {
    let (mut stderr, terminals) = (std::io::stderr(), Terminals::of_process());
    writeln!(stderr, "warning: {}", Plain(warning))?;
    if terminals.stdin && terminals.stderr {
        write!(stderr, "Upload these files too? [y/N] ")?;
        let answer = std::io::stdin().lines().next().transpose()?.unwrap_or_default();
        anyhow::ensure!(["y", "yes"].contains(&&*answer.trim().to_lowercase()), "nothing was changed");
    }
    Ok(())
}

/// Returns every regular file and symbolic link below `root`, relative to it. Does not follow links, and skips unreadable
/// folders.
fn walk(root: &Path) -> anyhow::Result<Vec<PathBuf>> {
    std::fs::read_dir(root).with_context(|| format!("cannot read the folder '{}'", root.display()))?;
    let entries = WalkDir::new(root).sort_by_file_name().into_iter().filter_map(Result::ok);
    let files = entries.filter(|entry| is_file_or_link(entry.file_type()));
    Ok(files.filter_map(|entry| Some(entry.path().strip_prefix(root).ok()?.to_owned())).collect())
}

/// Returns the files that Git tracks below `root`; none without Git or outside a repository.
fn tracked(root: &Path) -> Vec<PathBuf> {
    let listed = Command::new("git").arg("-C").arg(root).args(["ls-files", "-z"]).output();
    let Some(listed) = listed.ok().filter(|listed| listed.status.success()) else { return Vec::new() };
    let names = listed.stdout.split(|&byte| byte == 0).filter_map(|name| std::str::from_utf8(name).ok());
    let files = names.filter(|name| !name.is_empty()).map(PathBuf::from);
    files
        .filter(|name| {
            root.join(name).symlink_metadata().is_ok_and(|found| is_file_or_link(found.file_type()))
        })
        .collect()
}

fn is_file_or_link(kind: FileType) -> bool {
    kind.is_file() || kind.is_symlink()
}

fn source(root: &Path, relative: &Path) -> Option<SourceFile> {
    let file = root.join(relative);
    let size = File::open(&file).and_then(|opened| opened.metadata()).ok()?.len();
    let path = ObjectPath::new(relative.to_str()?).ok()?;
    Some(SourceFile { source: Source::File(file), path, size })
}

/// Returns small sample tables, one per day for some months.
fn samples() -> impl Iterator<Item = SourceFile> {
    let days = (1..=6_u32).flat_map(|month| (1..=20_u32).map(move |day| (month, day)));
    days.map(|(month, day)| {
        let path = format!("sample/2026-{month:02}/{day:02}.csv");
        let rows = ["Accra", "Lima", "Oslo"]
            .iter()
            .zip(0..)
            .map(|(city, number)| format!("{city},{}\n", (month * 7 + day * 3 + number * 11) % 40));
        let content = Bytes::from(format!("city,temperature\n{}", rows.collect::<String>()));
        let path = ObjectPath::new(path).expect("sample paths are valid");
        SourceFile { size: content.len() as u64, source: Source::Bytes(content), path }
    })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn folder(files: usize) -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir(root.path().join("dir")).unwrap();
        (0..files).for_each(|number| fs::write(root.path().join(format!("dir/{number}")), "22").unwrap());
        std::os::unix::fs::symlink("dir/0", root.path().join("link")).unwrap();
        root
    }

    #[test]
    fn a_walk_finds_regular_files_only() {
        let root = folder(10);
        let found = files(Some(root.path())).unwrap();
        let paths: Vec<_> = found.files.iter().map(|file| (file.path.as_str(), file.size)).collect();
        assert_eq!((paths.len(), paths[0]), (10, ("dir/0", 2)));
        assert!(found.what.starts_with("10 files of /"), "{}", found.what);
        assert!(found.what.ends_with("(symbolic links left out: 1)"), "{}", found.what);
        assert!(files(Some(&root.path().join("absent"))).is_err());
        assert!(files(Some(&root.path().join("dir/0"))).is_err(), "a file is no folder");
    }

    #[test]
    fn ignore_files_count_as_in_any_upload() {
        let root = folder(12);
        fs::write(root.path().join(".gitignore"), "1?").unwrap();
        assert!(files(Some(root.path())).unwrap().warning.unwrap().contains("dir/10, dir/11."));
        fs::write(root.path().join(".braidignore"), "11").unwrap();
        let found = files(Some(root.path())).unwrap();
        let has = |path: &str| found.files.iter().any(|file| file.path.as_str() == path);
        assert!(found.warning.is_none() && has("dir/10") && !has("dir/11"));
    }

    #[test]
    fn samples_are_added_where_there_are_too_few_files() {
        for (number, own) in [(0, "0 files of /"), (1, "1 files of /")] {
            let found = files(Some(folder(number).path())).unwrap();
            assert!(
                found.what.starts_with(own) && found.what.ends_with("120 sample files"),
                "{}",
                found.what
            );
            assert_eq!(found.files.len(), 120 + number);
        }
    }

    #[test]
    fn a_folder_outside_of_git_has_no_tracked_files() {
        assert!(tracked(folder(12).path()).is_empty());
    }
}
