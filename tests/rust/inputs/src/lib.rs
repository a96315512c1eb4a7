//! The files and variables that tests read while they run, and the size of a model's run.
//!
//! `tools/test` skips a program that has passed with the same inputs, so it must know them all. They are declared in `inputs.ini`,
//! and these functions panic at any other. No other code finds the checkout.

mod runs;

use std::path::{Component, Path, PathBuf};
use std::str::FromStr;
use std::{env, fs};

pub use self::runs::{is_full_run, run_in_full, short_or_full};

const DECLARED: &str = include_str!("../inputs.ini");
const DECLARED_IN: &str = "tests/rust/inputs/inputs.ini";

/// Returns the location of a file or folder, whose `path` starts at the root of the checkout.
#[track_caller]
pub fn file(path: &str) -> PathBuf {
    let program = program();
    assert!(is_declared(&program, path), "add '{path}' to the files of [{program}] in {DECLARED_IN}");
    // This is read at run time, because checkouts that share a target folder may share a program.
    let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("Cargo says where the package is"));
    let root = package.ancestors().find(|folder| folder.join(DECLARED_IN).exists());
    root.expect("the package is in the checkout").join(path)
}

/// Returns the content of a text file, whose `path` starts at the root of the checkout.
#[track_caller]
pub fn text(path: &str) -> String {
    fs::read_to_string(file(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Runs `check` on each saved input of a fuzz target, and panics if there is none.
#[track_caller]
pub fn replay(target: &str, check: fn(&[u8])) {
    let folder = file(&format!("fuzz/corpus/{target}"));
    let inputs = fs::read_dir(&folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let inputs: Vec<PathBuf> = inputs.map(|input| input.expect("the folder can be listed").path()).collect();
    assert!(!inputs.is_empty(), "{} has no files", folder.display());
    for input in inputs {
        println!("replaying {}", input.display());
        check(&fs::read(&input).expect("a saved input can be read"));
    }
}

/// Returns the number in a variable, such as `SEEDS`, or `default` if that is not set.
#[track_caller]
pub fn number<N: FromStr>(variable: &str, default: N) -> N {
    let is_listed = listed("every program", "variables").any(|name| name == variable);
    assert!(is_listed, "add {variable} to the variables in {DECLARED_IN}");
    let Ok(value) = env::var(variable) else { return default };
    value.parse().unwrap_or_else(|_| panic!("{variable} is '{value}', which is not a number"))
}

/// Returns the name of this test program. Cargo appends a hash to it.
fn program() -> String {
    let file = env::current_exe().expect("a program knows its file");
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    name.rsplit_once('-').map_or(&*name, |(name, _)| name).to_owned()
}

fn is_declared(program: &str, path: &str) -> bool {
    let path = Path::new(path);
    let stays_inside = path.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
    stays_inside && listed(program, "files").any(|declared| declared == "." || path.starts_with(declared))
}

/// Returns the words of a field in `inputs.ini`.
fn listed(section: &str, field: &str) -> impl Iterator<Item = &'static str> {
    let (heading, start) = (format!("[{section}]"), format!("{field} ="));
    let lines = DECLARED.lines().skip_while(|line| *line != heading).skip(1);
    let list = lines.take_while(|line| !line.starts_with('[')).find_map(|line| line.strip_prefix(&start));
    list.unwrap_or_default().split_whitespace()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_reads_only_what_its_own_section_names() {
        assert!(is_declared("braid_tree", "fuzz/corpus/value"));
        assert!(is_declared("metadata", "docs/reference/permissions.md"));
        assert!(is_declared("repository", "README.md"));
        for path in
            ["README.md", "fuzz", "fuzz/corpus-2", "fuzz/corpus/../run.sh", "docs/reference/permissions.md"]
        {
            assert!(!is_declared("braid_tree", path), "{path}");
        }
        assert!(!is_declared("repository", "/etc/hosts"));
    }

    #[test]
    #[should_panic(expected = "add 'README.md' to the files of [braid_test_inputs]")]
    fn an_undeclared_file_is_refused() {
        text("README.md");
    }

    #[test]
    #[should_panic(expected = "add ROUNDS to the variables")]
    fn an_undeclared_variable_is_refused() {
        number("ROUNDS", 1);
    }
}
