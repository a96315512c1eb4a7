//! The rules of `docs/internals/crates.md` that Cargo and the compiler cannot check.

use std::path::Path;

use braid_test_inputs::{file, text};
use cargo_metadata::{DependencyKind, Metadata, MetadataCommand};

/// Each feature may use those before it.
const FEATURES: [&str; 9] =
    ["access", "tables", "feed", "files", "review", "erasure", "exchange", "gc", "admin"];

fn metadata() -> Metadata {
    let manifest = file("Cargo.toml");
    MetadataCommand::new()
        .manifest_path(manifest)
        .no_deps()
        .other_options(["--offline".to_owned()])
        .exec()
        .unwrap()
}

/// Returns the dependencies within the workspace, without those of tests, as the folders of the user and of the used crate.
fn list_dependencies() -> Vec<(String, String)> {
    let (metadata, mut found) = (metadata(), Vec::new());
    let root = &metadata.workspace_root;
    for package in &metadata.packages {
        let user = package.manifest_path.parent().unwrap().strip_prefix(root).unwrap();
        let normal = package.dependencies.iter().filter(|used| used.kind == DependencyKind::Normal);
        for used in normal.filter_map(|used| used.path.as_ref()) {
            found.push((user.to_string(), used.strip_prefix(root).unwrap().to_string()));
        }
    }
    found
}

/// Checks that no crate in the folders `users` depends on a crate in the folders `forbidden`.
fn assert_never_uses(users: &[&str], forbidden: &[&str]) {
    let is_in =
        |path: &str, folders: &[&str]| folders.iter().any(|folder| Path::new(path).starts_with(folder));
    for (user, used) in list_dependencies() {
        assert!(!(is_in(&user, users) && is_in(&used, forbidden)), "{user} must not use {used}");
    }
}

#[test]
fn crates_lie_where_the_map_says() {
    let (metadata, page) = (metadata(), text("docs/internals/crates.md"));
    for package in &metadata.packages {
        let folder = package.manifest_path.parent().unwrap().strip_prefix(&metadata.workspace_root).unwrap();
        let row = format!("| `{folder}` | `{}` |", package.name);
        assert!(page.contains(&row), "crates.md lacks the row {row}");
    }
}

#[test]
fn the_core_and_the_libraries_use_no_feature_server_or_client() {
    assert_never_uses(
        &["crates/core", "crates/storage", "crates/engines", "crates/support", "crates/wire"],
        &["crates/features", "services", "crates/client", "crates/command-line"],
    );
}

#[test]
fn features_use_only_those_before_them() {
    let rank = |folder: &str| {
        let name = folder.strip_prefix("crates/features/")?;
        Some(FEATURES.iter().position(|feature| *feature == name).expect("FEATURES has every feature"))
    };
    for (user, used) in list_dependencies() {
        if let (Some(user_rank), Some(used_rank)) = (rank(&user), rank(&used)) {
            assert!(used_rank < user_rank, "{user} must not use {used}");
        }
    }
    assert_never_uses(&["crates/features"], &["services"]);
}

#[test]
fn clients_do_not_use_the_server() {
    assert_never_uses(
        &["crates/client", "crates/command-line", "benches/load"],
        &[
            "crates/core/auth",
            "crates/core/catalog",
            "crates/core/service",
            "crates/features",
            "crates/storage",
            "services",
        ],
    );
}

#[test]
fn protocols_reach_the_catalog_only_through_the_service() {
    assert_never_uses(
        &["services/gateway", "services/pages"],
        &["crates/core/catalog", "crates/storage/kv", "crates/client"],
    );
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

/// The gateway uses `braid-objects` for the S3 protocol, so its manifest cannot tell.
#[test]
fn the_gateway_opens_no_object_store() {
    assert_never_names("services/gateway/src", &["Stores", "ObjectStore", "S3Buckets"]);
}

/// No constructor of theirs takes a clock, and clippy forbids `SystemTime::now`.
#[test]
fn what_decides_by_time_cannot_read_the_wall_clock() {
    for folder in [
        "crates/core/auth/src",
        "crates/core/catalog/src",
        "crates/core/service/src",
        "crates/engines/audit/src",
        "crates/engines/gc/src",
        "crates/features",
        "crates/storage/kv-tikv/src",
        "services/metadata/src",
    ] {
        assert_never_names(folder, &["SystemClock"]);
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
