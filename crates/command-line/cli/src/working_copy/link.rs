//! The link file, which marks a folder as a working copy. It is the file of `lakectl local`, so both tools
//! work on the same folder.
//!
//! The link of a partial working copy has an address that lakectl and release 0.6 refuse. They would commit the absent files
//! as deleted.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::{fmt, fs};

use braid_client::Client;
use braid_ignores::SELECTION_FILE;
use braid_types::{CommitId, PathPrefix, Random, RefExpression, RepositoryName};

use crate::failure::Failure;
use crate::transfer::{LINK_FILE, temporary_name};
use crate::working_copy::FileSelection;

const SCHEME: &str = "lakefs://";
const PARTIAL_SCHEME: &str = crate::address::SCHEME;
const PARTIAL_COMMENT: &str = "# This folder has only some of the files. `braid select --all` gets the others, which lakectl would delete.\n";

/// The source that a folder follows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Source {
    /// The repository.
    pub(crate) repository: RepositoryName,
    /// The branch, tag or commit.
    pub(crate) reference: RefExpression,
    /// The directory whose objects are the folder's files: empty, or with a slash at its end.
    pub(crate) prefix: PathPrefix,
    /// The files of that directory that the folder is to have.
    pub(crate) selection: FileSelection,
}

/// Contents of the link file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Link {
    /// The source that the folder follows.
    pub(crate) source: Source,
    /// The commit that the folder was last updated to.
    pub(crate) commit: CommitId,
    /// The unfinished operation: `clone`, `pull`, `checkout` or `commit`; empty if there is none.
    pub(crate) unfinished: String,
}

impl fmt::Display for Source {
    /// Formats the source as an address for Braid's commands.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "braid://{}/{}/{}", self.repository, self.reference, self.prefix)
    }
}

impl Link {
    /// Finds the working copy that contains `path`. Returns its folder and its link.
    ///
    /// # Errors
    /// [`Failure::Unfit`] if there is none, or if its link file is invalid.
    pub(crate) fn find(path: &Path) -> Result<(PathBuf, Self), Failure> {
        let shown = path.display();
        if path.to_string_lossy().contains("://") && !path.exists() {
            return Err(Failure::Unfit(format!(
                "'{shown}' is an address, and this command takes the folder of a working copy: `braid clone` makes one"
            )));
        }
        let start = fs::canonicalize(path).map_err(Failure::local(format!("open '{shown}'")))?;
        Self::around(&start)?.ok_or_else(|| {
            Failure::Unfit(format!(
                "'{shown}' is not in a working copy: `braid init` makes it one, and `braid clone` downloads one"
            ))
        })
    }

    /// Like [`Self::find`], but returns `None` if there is no working copy, or no such path.
    pub(crate) fn around(path: &Path) -> Result<Option<(PathBuf, Self)>, Failure> {
        let Ok(start) = fs::canonicalize(path) else { return Ok(None) };
        for folder in start.ancestors() {
            if let Some(link) = Self::read(folder)? {
                return Ok(Some((folder.to_owned(), link)));
            }
        }
        Ok(None)
    }

    /// Reads the link of `folder`, if it is a working copy.
    pub(crate) fn read(folder: &Path) -> Result<Option<Self>, Failure> {
        let Some(mut link) = read_file(&folder.join(LINK_FILE), Self::parse)? else { return Ok(None) };
        if let Some(selection) = read_file(&folder.join(SELECTION_FILE), FileSelection::parse)? {
            link.source.selection = selection;
        }
        Ok(Some(link))
    }

    fn parse(text: &str) -> Result<Self, String> {
        let source = scalar(text, "src")?.ok_or("it has no 'src'")?;
        let commit = scalar(text, "at_head")?.ok_or("it has no 'at_head'")?;
        let commit = commit.parse().map_err(|error: braid_types::Error| error.message().to_owned())?;
        let unfinished = scalar(text, "active_operation")?.unwrap_or_default();
        Ok(Self { source: Source::parse(&source)?, commit, unfinished })
    }

    /// Writes the link file and the selection file, each atomically. The link marks the folder as partial whenever it has a selection.
    pub(crate) fn write(&self, folder: &Path, random: &dyn Random) -> Result<(), Failure> {
        let file = folder.join(SELECTION_FILE);
        let Some(selection) = self.source.selection.format_file() else {
            if file.is_file() {
                fs::remove_file(&file).map_err(Failure::local(format!("delete '{}'", file.display())))?;
            }
            return write_file(folder, LINK_FILE, &self.text(), random);
        };
        write_file(folder, LINK_FILE, &self.text(), random)?;
        if fs::read_to_string(&file).is_ok_and(|old| old == selection) {
            return Ok(());
        }
        write_file(folder, SELECTION_FILE, &selection, random)
    }

    /// Marks a partial working copy again, if Git or lakectl has replaced its link file.
    pub(super) fn restore_partial_mark(&self, folder: &Path, random: &dyn Random) -> Result<(), Failure> {
        if !self.source.selection.is_partial() {
            return Ok(());
        }
        match read_file(&folder.join(LINK_FILE), Self::parse)? {
            Some(written) if !written.source.selection.is_partial() => self.write(folder, random),
            _ => Ok(()),
        }
    }

    fn text(&self) -> String {
        let Source { repository, reference, prefix, selection } = &self.source;
        let (comment, scheme) =
            if selection.is_partial() { (PARTIAL_COMMENT, PARTIAL_SCHEME) } else { ("", SCHEME) };
        let source = format!("{scheme}{repository}/{reference}/{prefix}");
        let (source, commit) = (quoted(&source), quoted(&self.commit.to_hex()));
        format!("{comment}src: {source}\nat_head: {commit}\nactive_operation: {}\n", quoted(&self.unfinished))
    }
}

/// Returns the parsed content of a file, if it exists.
fn read_file<T>(file: &Path, parse: fn(&str) -> Result<T, String>) -> Result<Option<T>, Failure> {
    let text = match fs::read_to_string(file) {
        Ok(text) => text,
        Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => {
            return Ok(None);
        }
        Err(error) => return Err(Failure::local(format!("read '{}'", file.display()))(error)),
    };
    parse(&text)
        .map(Some)
        .map_err(|reason| Failure::Unfit(format!("'{}' cannot be used: {reason}", file.display())))
}

fn write_file(folder: &Path, name: &str, text: &str, random: &dyn Random) -> Result<(), Failure> {
    let temporary = temporary_name(random);
    let written =
        tempfile::Builder::new().prefix(&temporary).rand_bytes(0).tempfile_in(folder).and_then(|mut file| {
            file.write_all(text.as_bytes())?;
            let mode = std::os::unix::fs::PermissionsExt::from_mode(0o644);
            file.as_file().set_permissions(mode)?;
            // Nothing can rebuild a file that a power loss has emptied.
            file.as_file().sync_data()?;
            Ok(file.persist(folder.join(name))?)
        });
    written.map_err(Failure::local(format!("write '{}'", folder.join(name).display())))?;
    Ok(())
}

impl Source {
    /// Resolves the ref to its current commit.
    pub(crate) async fn newest(&self, client: &Client) -> Result<CommitId, braid_types::Error> {
        Ok(client.resolve_ref(&self.repository, &self.reference).await?.commit_id)
    }

    fn parse(text: &str) -> Result<Self, String> {
        let wrong = || format!("'{text}' is not an address such as {SCHEME}repository/branch/directory/");
        let (rest, selection) = match text.strip_prefix(PARTIAL_SCHEME) {
            Some(rest) => (rest, FileSelection::new(Vec::new())?),
            None => (text.strip_prefix(SCHEME).ok_or_else(wrong)?, FileSelection::default()),
        };
        let (repository, rest) = rest.split_once('/').ok_or_else(wrong)?;
        let (reference, prefix) = rest.split_once('/').unwrap_or((rest, ""));
        let said = |error: braid_types::Error| error.message().to_owned();
        let prefix = PathPrefix::new(prefix).and_then(|prefix| crate::address::directory(&prefix));
        Ok(Self {
            repository: RepositoryName::new(repository).map_err(said)?,
            reference: RefExpression::parse(reference).map_err(said)?,
            prefix: prefix.map_err(said)?,
            selection,
        })
    }
}

/// Returns the value of a key in a flat YAML document with one key per line.
fn scalar(text: &str, key: &str) -> Result<Option<String>, String> {
    let value = text.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(':'));
    let Some(value) = value.map(str::trim) else { return Ok(None) };
    if let Some(single) = value.strip_prefix('\'') {
        let inner =
            single.strip_suffix('\'').ok_or_else(|| format!("the value of '{key}' is unterminated"))?;
        return Ok(Some(inner.replace("\'\'", "'")));
    }
    if value.starts_with('"') {
        let read = serde_json::from_str(value);
        return read.map(Some).map_err(|error| format!("the value of '{key}' is invalid: {error}"));
    }
    Ok(Some(value.to_owned()))
}

/// Formats the text as a YAML scalar, unquoted where that is unambiguous. JSON strings are valid YAML
/// strings.
fn quoted(text: &str) -> String {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"/._-~".contains(&byte);
    let rest = text.strip_prefix(SCHEME).unwrap_or(text);
    let is_word = text.bytes().any(|byte| byte.is_ascii_alphabetic() && byte != b'e');
    if is_word && rest.bytes().all(is_plain) && !rest.starts_with(['-', '~', '.']) {
        return text.to_owned();
    }
    serde_json::to_string(text).expect("texts are JSON")
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEAD: &str = "5bdc35d4d4c1d2f8d2bd4d4d2e0fb1b0f4a25e54ab94adcbf8a1d9f05e1e7c9a";

    fn link(source: &str) -> Link {
        Link {
            source: Source::parse(source).unwrap(),
            commit: HEAD.parse().unwrap(),
            unfinished: String::new(),
        }
    }

    #[test]
    fn the_file_is_as_lakectl_writes_it() {
        let text = format!("src: lakefs://lake/main/data/\nat_head: {HEAD}\nactive_operation: \"\"\n");
        assert_eq!(link("lakefs://lake/main/data/").text(), text);
        assert_eq!(Link::parse(&text), Ok(link("lakefs://lake/main/data/")));
    }

    #[test]
    fn what_is_written_is_read_again() {
        for source in ["lakefs://lake/main/", "lakefs://lake/v1.0/a b: #'\"\n\té/", "lakefs://lake/main~1/-/"]
        {
            let written = link(source);
            assert_eq!(Link::parse(&written.text()), Ok(written));
        }
        let number = Link { commit: "1".repeat(64).parse().unwrap(), ..link("lakefs://lake/main/") };
        assert_eq!(Link::parse(&number.text()), Ok(number));
    }

    #[test]
    fn values_may_be_quoted() {
        let text = format!("src: 'lakefs://lake/main/it''s/'\nat_head: \"{HEAD}\"\nactive_operation: pull\n");
        let expected = Link { unfinished: "pull".to_owned(), ..link("lakefs://lake/main/it's/") };
        assert_eq!(Link::parse(&text), Ok(expected));
    }

    #[test]
    fn directories_end_in_a_slash() {
        assert_eq!(link("lakefs://lake/main/data").source.prefix.as_str(), "data/");
        assert_eq!(link("lakefs://lake/main").source.to_string(), "braid://lake/main/");
    }

    #[test]
    fn other_files_are_refused_with_a_reason() {
        for (text, reason) in [
            ("", "it has no 'src'"),
            ("src: x", "it has no 'at_head'"),
            ("src: s3://lake/main/\nat_head: 1", "invalid commit id"),
            (&format!("src: s3://lake/main/\nat_head: {HEAD}"), "is not an address such as"),
        ] {
            let refused = Link::parse(text).unwrap_err();
            assert!(refused.contains(reason), "{refused}");
        }
    }

    #[test]
    fn a_folder_in_a_working_copy_is_in_it() {
        let folder = tempfile::tempdir().unwrap();
        let below = folder.path().join("a/b");
        fs::create_dir_all(&below).unwrap();
        let refused = Link::find(&below).unwrap_err().to_string();
        assert!(refused.contains("is not in a working copy"), "{refused}");
        let written = link("lakefs://lake/main/");
        written.write(folder.path(), &braid_types::SeededRandom::new(1)).unwrap();
        assert_eq!(Link::find(&below).unwrap(), (folder.path().canonicalize().unwrap(), written));
    }
}
