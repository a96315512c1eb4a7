//! What a working copy supplies to each command.
//!
//! Commands that write or delete objects, such as `rm` and `put`, are not completed: without an address, they would seem to be about
//! local files.

use braid_preview::Kind;

use super::call::Call;
use super::here::{Here, may_be_a_ref};
use super::path_options::from_the_top;
use crate::failure::Failure;

/// Commands whose only argument is the repository.
pub(super) const OF_THE_REPOSITORY: [&str; 10] = [
    "branch list",
    "tag list",
    "pr list",
    "repo show",
    "repo protection",
    "check get",
    "check list",
    "gc status",
    "gc plan",
    "reflog",
];
/// Commands that look at a ref, by default the folder's.
pub(super) const OF_A_REF: [&str; 5] =
    ["show", "branch show", "branch progress", "check statuses", "table list"];
/// Commands that look at a directory, by default the current one.
pub(super) const OF_A_DIRECTORY: [&str; 4] = ["ls", "du", "blame", "warm"];
/// Commands that look at an object.
pub(super) const OF_AN_OBJECT: [&str; 4] = ["cat", "stat", "contains", "attr ls"];
/// Commands that take a branch, by default the folder's, and then a ref.
pub(super) const ONTO_A_BRANCH: [&str; 4] = ["revert", "cherry-pick", "branch rollback", "merge-base"];
/// Commands whose only argument is the name of a branch or a tag.
pub(super) const OF_A_NAME: [&str; 5] =
    ["branch restore", "branch reset", "branch cancel-commit", "tag show", "tag delete"];

/// How a completed call is run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Meaning {
    /// It is a command line with addresses.
    Line,
    /// Its words are the local paths to compare.
    LocalDiff,
    /// It is a `diff` with addresses and with a `--rows` that the user has not typed.
    UnaskedRows,
    /// It is a `pr create` that lacks only the default branch.
    ToDefaultBranch,
}

/// Returns the call with what the working copy supplies; `None` if there is no rule for it, or if it begins with an address.
pub(super) fn meaning(call: &Call, here: &Here) -> Result<Option<(Meaning, Call)>, Failure> {
    let words = call.positionals();
    if words.first().is_some_and(|first| first.contains("://")) {
        return Ok(None);
    }
    if let Some(message) = mistake(call, here) {
        return Err(Failure::Usage(message));
    }
    let mut completed = call.clone();
    let (own, address) = (here.own(), |word: &str| here.address(word));
    let words = match (call.command.as_str(), words.as_slice()) {
        ("log", _) => return Ok(log(from_the_top(completed, here)?, here)?.map(|call| (Meaning::Line, call))),
        ("diff", _) => return diff(from_the_top(completed, here)?, here),
        ("branch" | "tag" | "pr", []) => {
            completed.command += " list";
            vec![here.repository()]
        }
        (command, []) if OF_THE_REPOSITORY.contains(&command) => vec![here.repository()],
        (command, []) if OF_A_REF.contains(&command) => vec![address(own)],
        (command, [name]) if OF_A_REF.contains(&command) || OF_A_NAME.contains(&command) => {
            vec![address(name)]
        }
        (command, []) if OF_A_DIRECTORY.contains(&command) => vec![here.object(".")?],
        (command, [path]) if OF_A_DIRECTORY.contains(&command) || OF_AN_OBJECT.contains(&command) => {
            vec![here.object(path)?]
        }
        ("find", [query]) => vec![here.object(".")?, (*query).to_owned()],
        ("find" | "attr get", [path, word]) => vec![here.object(path)?, (*word).to_owned()],
        ("branch create" | "tag create", [name]) if call.has("from") => vec![address(name)],
        ("branch create" | "tag create" | "merge", [name]) => vec![address(name), own.to_owned()],
        ("branch delete", names @ [_, ..]) => names.iter().map(|name| address(name)).collect(),
        (command, [other]) if command == "pr create" || ONTO_A_BRANCH.contains(&command) => {
            vec![address(own), here.reference(other)]
        }
        ("branch create" | "tag create" | "merge" | "pr create", [first, second]) => {
            vec![address(first), here.reference(second)]
        }
        (command, [first, second]) if ONTO_A_BRANCH.contains(&command) => {
            vec![address(first), here.reference(second)]
        }
        ("pr create", []) => return Ok(Some((Meaning::ToDefaultBranch, completed.with(vec![address(own)])))),
        (command, [number]) if command.starts_with("pr ") && command != "pr list" => vec![address(number)],
        _ => return Ok(None),
    };
    Ok(Some((Meaning::Line, from_the_top(completed, here)?.with(words))))
}

/// Returns the way out of a call that is not completed, although it is clear what the user wants.
fn mistake(call: &Call, here: &Here) -> Option<String> {
    let is_file = |word: &str| here.is_path(word) && !may_be_a_ref(word);
    Some(match (call.command.as_str(), call.positionals().as_slice()) {
        // Git would create it, but it may be a mistyped command.
        (kind @ ("branch" | "tag"), [name]) => format!(
            "`braid {kind}` has no command '{name}': `braid {kind} create {name}` creates a {kind}, and \
             `braid {kind} delete {name}` deletes one"
        ),
        ("checkout", [name, ..]) if call.has("branch") && name.contains('/') => {
            format!("the name of a branch cannot have a slash: try '{}'", name.replace('/', "-"))
        }
        (command @ ("checkout" | "branch reset"), [path, ..]) if is_file(path) && !call.has("branch") => {
            format!(
                "`braid {command}` takes a ref, and '{path}' is a path: `braid reset {path}` puts back local files"
            )
        }
        (command @ ("rm" | "get"), [path, ..]) => {
            format!(
                "`braid {command}` needs an address: on the server, '{path}' is {}",
                here.object(path).ok()?
            )
        }
        ("find", [.., query]) if tests_path(query) && !here.path(".").ok()?.is_empty() => format!(
            "`path` in a query starts at the top of the repository: name the folder with `braid find FOLDER QUERY`, or \
             search {}",
            here.address(here.own())
        ),
        ("diff", _) if call.has("digest") => format!(
            "--digest is about uncommitted changes on the server, and needs an address: `braid diff {} --digest`",
            here.address(here.own())
        ),
        _ => return None,
    })
}

/// Returns whether a search query has a condition on `path`.
fn tests_path(query: &str) -> bool {
    let mut tested =
        query.split([' ', '(']).filter_map(|word| word.trim_start_matches('-').strip_prefix("path"));
    tested.any(|rest| rest.starts_with([':', '=', '!', '<', '>']))
}

/// Takes the refs and the paths out of a call. As in Git, `--` stands between them; without it, the first path does.
fn refs_and_paths(call: &mut Call, here: &Here) -> (Vec<String>, Vec<String>) {
    let mut refs = std::mem::take(&mut call.words);
    let paths = call.last.take().unwrap_or_else(|| {
        let paths = refs.split_off(refs.iter().position(|word| here.is_path(word)).unwrap_or(refs.len()));
        call.doubtful.extend(paths.first().filter(|path| may_be_a_ref(path)).cloned());
        paths
    });
    (refs, paths)
}

/// `log [REF] [PATH…]`. Without a path, it is about the directory that the folder follows.
fn log(mut call: Call, here: &Here) -> Result<Option<Call>, Failure> {
    let (refs, paths) = refs_and_paths(&mut call, here);
    let address = match refs.as_slice() {
        [] => here.address(here.own()),
        [reference] => here.address(reference),
        _ => return Ok(None),
    };
    let mut paths = paths.iter().map(|path| here.path(path)).collect::<Result<Vec<_>, _>>()?;
    if paths.is_empty() && !call.has("path") && !call.has("prefix") {
        paths.push(here.link.source.prefix.to_string());
    }
    call.words = vec![address];
    // The top of the repository covers all other paths.
    call.last = (!paths.iter().any(String::is_empty)).then_some(paths);
    Ok(Some(call))
}

/// `diff [PATH…]` is about local changes. `diff REF [PATH]` and `diff LEFT RIGHT [PATH]` compare versions on the server.
fn diff(mut call: Call, here: &Here) -> Result<Option<(Meaning, Call)>, Failure> {
    let (refs, paths) = refs_and_paths(&mut call, here);
    let refs: Vec<&str> = refs.iter().map(String::as_str).collect();
    let (left, right, is_direct) = match refs.as_slice() {
        [] | ["HEAD"] if call.has("prefix") => {
            let message = "a diff of local changes takes paths in place of --prefix: `braid diff PATH`";
            return Err(Failure::Usage(message.to_owned()));
        }
        [] | ["HEAD"] => return Ok(Some((Meaning::LocalDiff, call.with(paths)))),
        [one] => match (one.split_once("..."), one.split_once("..")) {
            (Some((left, right)), _) => (left, right, false),
            (None, Some((left, right))) => (left, right, true),
            (None, None) => (*one, "", !call.has("tables")),
        },
        [left, right] => (*left, *right, false),
        _ => return Ok(None),
    };
    let path = match paths.as_slice() {
        [] => here.link.source.prefix.to_string(),
        [path] if !call.has("prefix") => here.path(path)?,
        _ => return Err(Failure::Usage("a diff of refs takes one path, or --prefix".to_owned())),
    };
    let [left, right] = [left, right].map(|side| if side.is_empty() { here.own() } else { side });
    let mut left = here.address(left);
    let lists_paths = ["summary", "directories", "tables"].iter().any(|option| call.has(option));
    let has_unasked_rows = !call.has("rows") && !lists_paths && Kind::of(&path, "").has_rows();
    if call.has("rows") || has_unasked_rows {
        left = format!("{left}/{path}");
        call.add_option("rows", None);
    } else if !path.is_empty() {
        call.add_option("prefix", Some(&path));
    }
    if is_direct {
        call.add_option("two-dot", None);
    }
    let meaning = if has_unasked_rows { Meaning::UnaskedRows } else { Meaning::Line };
    Ok(Some((meaning, call.with(vec![left, here.reference(right)]))))
}
