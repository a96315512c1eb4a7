//! Checks of the tables in `docs/internals/crates.md` against the crates' actual dependencies.

mod folders;
mod uses;

use std::collections::{BTreeMap, BTreeSet};

use braid_test_inputs::{file, text};
use cargo_metadata::{DependencyKind, Metadata, MetadataCommand, Package};

type Table = BTreeMap<String, BTreeSet<String>>;

/// Crates that may depend on anything, since they contain no product code.
const FREE: [&str; 6] = [
    "braid-tikv-mock",
    "braid-tests",
    "braid-test-inputs",
    "braid-history-checker",
    "braid-history",
    "braid-benches",
];

fn metadata() -> Metadata {
    let manifest = file("Cargo.toml");
    MetadataCommand::new()
        .manifest_path(manifest)
        .no_deps()
        .other_options(["--offline".to_owned()])
        .exec()
        .unwrap()
}

fn page() -> String {
    text("docs/internals/crates.md")
}

/// Returns the backticked words of a cell.
fn quoted(cell: &str) -> BTreeSet<String> {
    cell.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

/// Parses the table whose header begins with `header` into a map from column `name` to column `list`.
fn table(page: &str, header: &str, name: usize, list: usize) -> Table {
    let rows = page.lines().skip_while(|line| !line.starts_with(header)).skip(2);
    let rows = rows.take_while(|line| line.starts_with('|'));
    rows.map(|row| {
        let cells: Vec<&str> = row.split('|').collect();
        let name = quoted(cells[name]).into_iter().next().expect("a row names what it is about");
        (name, quoted(cells[list]))
    })
    .collect()
}

fn product_crates(metadata: &Metadata) -> Vec<&Package> {
    metadata.packages.iter().filter(|package| !FREE.contains(&package.name.as_str())).collect()
}

fn normal_dependencies(package: &Package) -> BTreeSet<String> {
    let normal = package.dependencies.iter().filter(|dependency| dependency.kind == DependencyKind::Normal);
    normal.map(|dependency| dependency.name.clone()).collect()
}

#[test]
fn crates_use_exactly_what_the_map_says() {
    let metadata = metadata();
    let names: BTreeSet<String> = metadata.packages.iter().map(|package| package.name.to_string()).collect();
    let real: Table = product_crates(&metadata)
        .into_iter()
        .map(|package| {
            let used = normal_dependencies(package).intersection(&names).cloned().collect();
            (package.name.to_string(), used)
        })
        .collect();
    let mapped = table(&page(), "| folder | package", 2, 4);
    assert_eq!(real, mapped);
}

#[test]
fn crates_lie_where_the_map_says() {
    let metadata = metadata();
    let root = file(".").canonicalize().unwrap();
    let mapped = table(&page(), "| folder | package", 2, 1);
    for package in product_crates(&metadata) {
        let folder = package.manifest_path.parent().unwrap().as_std_path().canonicalize().unwrap();
        let path = folder.strip_prefix(&root).unwrap().display().to_string();
        assert_eq!(mapped[package.name.as_str()], BTreeSet::from([path]));
    }
}

#[test]
fn restricted_libraries_are_used_only_where_the_map_says() {
    let metadata = metadata();
    for (library, allowed) in table(&page(), "| library | crates", 1, 2) {
        let users: BTreeSet<String> = product_crates(&metadata)
            .into_iter()
            .filter(|package| normal_dependencies(package).contains(&library))
            .map(|package| package.name.to_string())
            .collect();
        assert_eq!(users, allowed, "who uses '{library}'");
    }
}

/// Checks that the code in a folder, without its tests, has none of these words.
fn assert_never_names(folder: &str, names: &[&str]) {
    let mut paths = vec![file(folder)];
    while let Some(path) = paths.pop() {
        if path.ends_with("tests") || path.ends_with("tests.rs") {
            continue;
        }
        if path.is_dir() {
            paths.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let source = std::fs::read_to_string(&path).unwrap();
            let code = source.lines().take_while(|line| *line != "mod tests {");
            let code = code.filter(|line| !line.trim_start().starts_with("//"));
            let mut words = code.flat_map(|line| line.split(|letter: char| !letter.is_alphanumeric()));
            assert!(!words.any(|word| names.contains(&word)), "{}", path.display());
        }
    }
}

/// The gateway uses `braid-objects` for the S3 protocol, so the table cannot tell.
#[test]
fn the_gateway_opens_no_object_store() {
    assert_never_names("services/gateway/src", &["Stores", "ObjectStore", "S3Buckets"]);
}

/// No constructor of theirs takes a clock, and clippy forbids `SystemTime::now`.
#[test]
fn what_decides_by_time_cannot_read_the_wall_clock() {
    for folder in [
        "crates/core/catalog",
        "crates/core/auth",
        "crates/engines/audit",
        "crates/engines/gc",
        "crates/storage/kv-tikv",
        "services/metadata",
    ] {
        assert_never_names(&format!("{folder}/src"), &["SystemClock"]);
    }
}

/// A test that found the checkout by itself could read a file without declaring it, and be skipped after that file has changed.
#[test]
fn only_one_crate_finds_the_checkout() {
    let (variable, mut finders) = (concat!("CARGO_MANIFEST", "_DIR"), Vec::new());
    let mut paths: Vec<_> =
        metadata().packages.iter().map(|package| package.manifest_path.with_file_name("")).collect();
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(path.read_dir_utf8().unwrap().map(|entry| entry.unwrap().into_path()));
        } else if path.extension() == Some("rs") && !path.ends_with("build.rs") {
            let source = std::fs::read_to_string(&path).unwrap();
            finders.extend(source.contains(variable).then_some(path));
        }
    }
    finders.retain(|path| !path.ends_with("tests/rust/inputs/src/lib.rs"));
    assert!(finders.is_empty(), "these must use `braid_test_inputs::file`: {finders:?}");
}

/// Cargo only warns when a patch no longer applies.
#[test]
fn the_clock_library_of_foyer_is_replaced() {
    let lock = text("Cargo.lock");
    let mut clocks = lock.split("[[package]]").filter(|package| package.contains("name = \"fastant\""));
    assert!(clocks.all(|package| !package.contains("source = ")), "update patches/fastant for this foyer");
}

#[test]
fn plain_cargo_tests_every_crate_and_runs_the_product() {
    let metadata = metadata();
    assert_eq!(metadata.workspace_default_packages().len(), metadata.workspace_members.len());
    let default_runs: Vec<&str> =
        metadata.packages.iter().filter_map(|package| package.default_run.as_deref()).collect();
    assert_eq!(default_runs, ["braid"]);
}
