//! The rule for the ignore files of a folder, as all clients have it: `.braidignore` is obeyed. `.gitignore` often names the data
//! itself, so the user is asked about its matches, unless a `.braidignore` at the folder's top has settled that.
//! Braid's own files, and those that are held back, are always left out.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::Path;

use braid_ignores::{
    DATA_FOLDER_FILE, DATA_FOLDER_TITLE, Fault, GIT_IGNORE_FILE, HELD_FILE, IGNORE_FILE, Ignores, LINK_FILE,
    Own, parse_held,
};

/// Maximum size of an ignore file.
const FILE_BYTES: usize = 256 << 10;

/// The ignore files of an upload, and those that mark Braid's own folders, by their paths. One that is not text has `None`.
pub(super) type Texts = BTreeMap<String, Option<String>>;

/// What becomes of one file.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict<'a> {
    Upload,
    /// It is left out because of this file or folder.
    Ignore(&'a str),
    /// Git would leave out this file or folder.
    Ask(&'a str),
}

/// The ignore files of one name, which are parsed when a path first needs them.
struct Rules<'a> {
    name: &'static str,
    texts: &'a Texts,
    ignores: Ignores,
    /// For each folder that was entered, whether its patterns are known.
    entered: HashMap<String, bool>,
    faults: Vec<String>,
}

/// Returns the verdict on each path, and sentences on the faults of the files `.braidignore`.
pub(super) fn judge<'a>(paths: &'a [String], texts: &Texts) -> (Vec<Verdict<'a>>, Vec<String>) {
    let [mut braid, mut git] = [IGNORE_FILE, GIT_IGNORE_FILE].map(|name| Rules {
        name,
        texts,
        ignores: Ignores::default(),
        entered: HashMap::new(),
        faults: Vec::new(),
    });
    let held = read_held(texts, &mut braid.faults);
    let verdict = |path: &'a String| {
        if let Some(own) = steps(path).find(|step| is_own(step, texts)) {
            return Verdict::Ignore(own);
        }
        let lists_it = |folder: &str| {
            held.get(folder)
                .is_some_and(|list| list.as_ref().is_none_or(|list| list.contains(&path[folder.len()..])))
        };
        if [""].into_iter().chain(folders(path)).any(lists_it) {
            return Verdict::Ignore(path);
        }
        if let Some(ignored) = steps(path).find(|step| braid.matches(step).unwrap_or(true)) {
            return Verdict::Ignore(ignored);
        }
        let mut tops = [""].into_iter().chain(folders(path).next());
        let is_settled = tops.any(|top| texts.contains_key(&format!("{top}{}", braid.name)));
        let is_git = |step: &str| step == ".git/" || step.ends_with("/.git/");
        let named = steps(path).find(|step| is_git(step) || !is_settled && git.matches(step).unwrap_or(true));
        named.map_or(Verdict::Upload, Verdict::Ask)
    };
    let verdicts = paths.iter().map(verdict).collect();
    (verdicts, braid.faults)
}

/// Returns whether a file, or a folder with its slash, is Braid's own. A folder that the user has chosen may be a working copy.
fn is_own(step: &str, texts: &Texts) -> bool {
    let mut names = step.trim_end_matches('/').rsplit('/');
    let (name, folder, above) = (names.next().unwrap_or_default(), names.next(), names.next());
    let is_state =
        above == Some("braid") && folder.is_some_and(|folder| Own::of_state(folder, name).is_some());
    let marker = |name: &str| step.ends_with('/').then(|| texts.get(&format!("{step}{name}")))?;
    Own::of_name(name).is_some()
        || is_state
        || marker(DATA_FOLDER_FILE)
            .and_then(Option::as_ref)
            .is_some_and(|text| text.starts_with(DATA_FOLDER_TITLE))
        || (folder.is_some() && marker(LINK_FILE).is_some())
}

/// Returns the files that are held back, by the folder of their list. A list that cannot be read has `None`, and a sentence in `faults`.
fn read_held<'a>(texts: &'a Texts, faults: &mut Vec<String>) -> HashMap<&'a str, Option<BTreeSet<String>>> {
    let lists = texts.iter().filter_map(|(file, text)| {
        let folder = file.strip_suffix(HELD_FILE)?;
        let paths = text.as_deref().and_then(|text| parse_held(text).ok());
        if paths.is_none() {
            faults.push(format!("{file} is too large or invalid, so its folder is left out."));
        }
        Some((folder, paths))
    });
    lists.collect()
}

/// Returns the folders above a path, from the top and each with its slash.
fn folders(path: &str) -> impl DoubleEndedIterator<Item = &str> {
    path.match_indices('/').map(|(slash, _)| &path[..=slash])
}

fn steps(path: &str) -> impl Iterator<Item = &str> {
    folders(path).chain([path])
}

impl Rules<'_> {
    /// Returns whether a file or a folder is left out; `None` if the ignore file beside it cannot be used. The folders above it must
    /// have been asked for first.
    fn matches(&mut self, step: &str) -> Option<bool> {
        let (path, is_folder) = (step.trim_end_matches('/'), step.ends_with('/'));
        let folder = folders(path).next_back().unwrap_or_default();
        if !self.entered.contains_key(folder) {
            let is_known = self.enter(folder);
            self.entered.insert(folder.to_owned(), is_known);
        }
        self.entered[folder].then(|| self.ignores.matches(Path::new(path), is_folder))
    }

    /// Adds the ignore file of a folder, and returns whether its patterns are known.
    fn enter(&mut self, folder: &str) -> bool {
        let file = format!("{folder}{}", self.name);
        let added = match self.texts.get(&file) {
            None => Ok(()),
            Some(Some(text)) if text.len() <= FILE_BYTES && !text.contains('\0') => {
                self.ignores.add(Path::new(folder), text)
            }
            Some(_) => Err(Fault::Unusable(format!("is not UTF-8 text of up to {} KiB", FILE_BYTES >> 10))),
        };
        let Err(fault) = added else { return true };
        self.faults.push(match &fault {
            Fault::Pattern(reason) => format!("{file} {reason}."),
            Fault::Unusable(reason) => format!("{file} {reason}, so its folder is left out."),
        });
        matches!(fault, Fault::Pattern(_))
    }
}

#[cfg(test)]
mod tests {
    use super::Verdict::{Ask, Ignore, Upload};
    use super::*;

    fn check(texts: &[(&str, Option<&str>)], expected: &[(&str, Verdict<'_>)]) -> Vec<String> {
        let texts = texts.iter().map(|(path, text)| ((*path).to_owned(), text.map(str::to_owned))).collect();
        let paths: Vec<_> = expected.iter().map(|(path, _)| (*path).to_owned()).collect();
        let (verdicts, faults) = judge(&paths, &texts);
        for ((path, expected), found) in expected.iter().zip(&verdicts) {
            assert_eq!(found, expected, "{path}");
        }
        faults
    }

    #[test]
    fn braidignore_is_obeyed_and_without_one_at_the_top_gitignore_is_asked_about() {
        let texts = [
            ("p/.braidignore", Some(".env\r\n*.log\ncache/\n/top\n")),
            ("p/sub/.braidignore", Some("!kept.log")),
            ("p/cache/.braidignore", Some("!*")),
            ("p/.gitignore", Some(".env\ndata/")),
            ("q/.gitignore", Some(".env\ndata/")),
            ("q/sub/.braidignore", Some(".env")),
        ];
        let expected = [
            ("p/.env", Ignore("p/.env")),
            ("p/sub/a.log", Ignore("p/sub/a.log")),
            ("p/sub/kept.log", Upload),
            ("p/cache/a", Ignore("p/cache/")),
            ("p/sub/cache", Upload),
            ("p/top", Ignore("p/top")),
            ("p/sub/top", Upload),
            ("p/data/a.csv", Upload),
            ("q/data/a.csv", Ask("q/data/")),
            ("q/sub/data/a.csv", Ask("q/sub/data/")),
            ("q/sub/.env", Ignore("q/sub/.env")),
            ("p/.git/HEAD", Ask("p/.git/")),
            ("other/.env", Upload),
        ];
        assert_eq!(check(&texts, &expected), [""; 0]);
    }

    #[test]
    fn own_files_and_those_that_are_held_back_are_left_out() {
        let texts = [
            ("p/.lakefs_ref.yaml", Some("")),
            ("p/in/.lakefs_ref.yaml", None),
            ("lake/FORMAT", Some("braid data folder\nversion 1\n")),
            ("p/FORMAT", Some("other")),
            ("p/.braid-held-back", Some("\"d/.env\"")),
            ("q/.braid-held-back", None),
        ];
        let expected = [
            ("p/.lakefs_ref.yaml", Ignore("p/.lakefs_ref.yaml")),
            ("p/a", Upload),
            ("p/in/a", Ignore("p/in/")),
            ("lake/master.key", Ignore("lake/")),
            ("p/d/.env", Ignore("p/d/.env")),
            ("q/a", Ignore("q/a")),
        ];
        assert!(check(&texts, &expected)[0].starts_with("q/.braid-held-back is"));
    }

    #[test]
    fn a_faulty_ignore_file_is_named_and_lets_nothing_slip() {
        let texts = [("a/.braidignore", None), ("b/.braidignore", Some("[z-a]\nx")), ("c/.gitignore", None)];
        let expected = [("a/x", Ignore("a/x")), ("b/x", Ignore("b/x")), ("b/y", Upload), ("c/x", Ask("c/x"))];
        let faults = check(&texts, &expected);
        assert!(faults[0].starts_with("a/.braidignore is not") && faults[1].contains("line 1"), "{faults:?}");
    }
}
