//! Checks of the manual's tables of limits and settings against the code.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use braid::Braid;
use braid_test_inputs::{file, text};
use braid_types::limits;
use clap::CommandFactory;

fn page(name: &str) -> String {
    text(&format!("docs/{name}"))
}

/// Formats a number with commas, as in the manual.
fn count(number: usize) -> String {
    let digits = number.to_string();
    let groups: Vec<&str> =
        digits.as_bytes().rchunks(3).rev().map(|group| str::from_utf8(group).unwrap()).collect();
    groups.join(",")
}

/// Formats a size in bytes, as in the manual.
fn size(bytes: usize) -> String {
    match bytes >> 10 {
        kib if kib << 10 == bytes && kib > 0 => format!("{kib} KiB"),
        _ => count(bytes),
    }
}

/// Limits that cannot be reached when using Braid's clients with its servers.
const UNLISTED: [&str; 9] = [
    "REF_EXPRESSION_BYTES",
    "COMMITTER_BYTES",
    "ADDRESS_BYTES",
    "CHECKSUM_BYTES",
    "CONTENT_TYPE_BYTES",
    "REQUEST_ID_BYTES",
    "OBJECT_BYTES",
    "STORAGE_NAMESPACE_BYTES",
    "UPLOAD_ID_BYTES",
];

#[test]
fn the_page_of_limits_has_the_limits_of_the_code() {
    let (shortest, longest) = limits::REPOSITORY_NAME_CHARS;
    let listed = [
        ("PATH_BYTES", "path", count(limits::PATH_BYTES)),
        ("MOVED_PATH_BYTES", "path", count(limits::MOVED_PATH_BYTES)),
        ("LAYERS", "uncommitted layers", count(limits::LAYERS)),
        ("REPOSITORY_NAME_CHARS", "repository name", format!("{shortest} to {longest}")),
        ("REF_NAME_BYTES", "branch name", count(limits::REF_NAME_BYTES)),
        ("ENTRY_METADATA_BYTES", "metadata of an object", size(limits::ENTRY_METADATA_BYTES)),
        ("COMMIT_METADATA_BYTES", "commit message, commit metadata", size(limits::COMMIT_METADATA_BYTES)),
        ("COMMIT_MESSAGE_BYTES", "commit message, commit metadata", size(limits::COMMIT_MESSAGE_BYTES)),
        ("REPOSITORY_METADATA_BYTES", "metadata of a repository", size(limits::REPOSITORY_METADATA_BYTES)),
        ("PROTECTION_PATTERNS", "patterns of protected branches", count(limits::PROTECTION_PATTERNS)),
        ("RETENTION_BRANCHES", "patterns of protected branches", count(limits::RETENTION_BRANCHES)),
        ("TRANSACTION_OPERATIONS", "operations in one transaction", count(limits::TRANSACTION_OPERATIONS)),
        ("TRANSACTION_BRANCHES", "operations in one transaction", count(limits::TRANSACTION_BRANCHES)),
        ("COPIED_ENTRY_BYTES", "entries copied in one transaction", mib(limits::COPIED_ENTRY_BYTES)),
        ("LINK_EACH_CALLS", "links in one call", count(limits::LINK_EACH_CALLS)),
        ("CONFLICT_CHOICES", "patterns that resolve the conflicts", count(limits::CONFLICT_CHOICES)),
        ("COMMIT_PATHS", "paths that one commit names", count(limits::COMMIT_PATHS)),
        ("COMMIT_PATHS_BYTES", "paths that one commit names", size(limits::COMMIT_PATHS_BYTES)),
        ("SET_MEMBERS", "members of a commit set", count(limits::SET_MEMBERS)),
        ("COMMIT_PREFIX_CHARS", "shortened commit id", count(limits::COMMIT_PREFIX_CHARS)),
        ("PAGE_ITEMS", "page of a list", count(limits::PAGE_ITEMS)),
        ("UPLOAD_PARTS", "parts of an upload", count(limits::UPLOAD_PARTS)),
        ("IMPORT_SOURCES", "sources of an import", count(limits::IMPORT_SOURCES)),
        (
            "UNCOMMITTED_IMPORT_DIRECTORIES",
            "directories that an import without a commit",
            count(limits::UNCOMMITTED_IMPORT_DIRECTORIES),
        ),
        ("ATTRIBUTE_NAME_BYTES", "attributes", size(limits::ATTRIBUTE_NAME_BYTES)),
        ("QUERY_BYTES", "query", size(limits::QUERY_BYTES)),
        ("QUERY_DEPTH", "query", count(limits::QUERY_DEPTH)),
        ("INLINE_BYTES", "inline object", size(limits::INLINE_BYTES)),
        ("WATCHED_REFS", "refs of one watch", count(limits::WATCHED_REFS)),
        ("WEBHOOKS", "webhooks", count(limits::WEBHOOKS)),
        ("DEAD_LETTERS", "webhooks", count(limits::DEAD_LETTERS)),
        ("ERASED_FILES", "one erasure", count(limits::ERASED_FILES)),
        ("ERASED_OBJECTS", "one erasure", count(limits::ERASED_OBJECTS)),
        ("ERASURE_REASON_BYTES", "one erasure", size(limits::ERASURE_REASON_BYTES)),
        ("REFLOG_DAYS", "time for which the reflog", limits::REFLOG_DAYS.to_string()),
        ("EXPIRED_BRANCH_DAYS", "time for which GC keeps", limits::EXPIRED_BRANCH_DAYS.to_string()),
        ("PULL_TITLE_BYTES", "title and description", size(limits::PULL_TITLE_BYTES)),
        ("PULL_DESCRIPTION_BYTES", "title and description", size(limits::PULL_DESCRIPTION_BYTES)),
    ];
    let page = page("reference/limits.md");
    for (name, label, value) in &listed {
        let row = page.lines().find(|line| line.starts_with(&format!("| {label}")));
        let row = row.unwrap_or_else(|| panic!("limits.md has no row '{label}', for {name}"));
        assert!(row.contains(value), "{name} is {value}: {row}");
    }

    let source = text("crates/core/types/src/limits.rs");
    let defined = source.lines().filter_map(|line| line.strip_prefix("pub const ")?.split(':').next());
    let known: BTreeSet<&str> = listed.iter().map(|(name, ..)| *name).chain(UNLISTED).collect();
    assert_eq!(
        defined.collect::<BTreeSet<_>>(),
        known,
        "a limit is on the page, or is one that nobody meets"
    );
}

fn mib(bytes: usize) -> String {
    format!("{} MiB", bytes >> 20)
}

/// Returns the names of Braid's variables in a text.
fn variables(text: &str) -> BTreeSet<String> {
    let words = text.split(|c: char| !c.is_ascii_uppercase() && !c.is_ascii_digit() && c != '_');
    words.filter(|word| word.starts_with("BRAID_") && word.len() > 6).map(str::to_owned).collect()
}

/// Returns the variables mentioned in a folder's sources, excluding tests.
fn variables_of(folder: &Path) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_str().unwrap();
        if name == "tests" || name == "tests.rs" {
            continue;
        }
        if path.is_dir() {
            found.extend(variables_of(&path));
        } else {
            let source = fs::read_to_string(&path).unwrap();
            let product = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
            found.extend(variables(product));
        }
    }
    found
}

#[test]
fn the_page_of_settings_has_every_variable_and_no_other() {
    let sources = ["crates/command-line/cli/src", "crates/client/src", "services/braid/src"];
    let read: BTreeSet<String> = sources.iter().flat_map(|source| variables_of(&file(source))).collect();
    assert!(read.len() > 15, "{read:?}");
    assert_eq!(variables(&page("reference/configuration.md")), read);
}

#[test]
fn the_page_of_the_local_s3_has_every_option_with_its_default() {
    let page = page("internals/dev-s3.md");
    let root = Braid::command();
    let command = root.find_subcommand("dev-s3").unwrap();
    let options: Vec<_> = command.get_opts().collect();
    assert!(options.len() > 8);
    for option in options {
        let long = option.get_long().expect("options have long names");
        let row = page.lines().find(|line| line.starts_with(&format!("| `--{long}` |")));
        let row = row.unwrap_or_else(|| panic!("dev-s3.md lacks --{long}"));
        for default in option.get_default_values() {
            let default = default.to_str().unwrap();
            assert!(row.contains(&format!("{default} |")) || row.contains(&format!("`{default}`")), "{row}");
        }
    }
}
