//! The ignore files of a folder on the local disk.

use std::fs;
use std::path::Path;

use braid_ignores::{Fault, Ignores, LINK_FILE};
use braid_types::text_file::text_of;

/// Adds the ignore file `name` of `folder` in `root`, if it has one.
pub(super) fn read_ignore_file(
    to: &mut Ignores,
    root: &Path,
    folder: &Path,
    name: &str,
) -> Result<(), Fault> {
    if !has_ignore_file(&root.join(folder), name) {
        return Ok(());
    }
    to.add(folder, &read_text(&root.join(folder).join(name)).map_err(Fault::Unusable)?)
}

/// Returns the nearest top of a Git repository or a working copy at or above the real path `folder`. Ignore files above it are about
/// another project.
pub(super) fn find_project(folder: &Path) -> Option<&Path> {
    folder.ancestors().find(|above| [".git", LINK_FILE].iter().any(|name| above.join(name).exists()))
}

/// Words a fault as the reason for which its ignore file is listed.
pub(super) fn describe_fault(fault: &Fault) -> String {
    match fault {
        Fault::Pattern(reason) => format!("it {reason}"),
        Fault::Unusable(reason) => format!("it {reason}; its folder is left out"),
    }
}

/// Returns whether `folder` has an ignore file of this name, usable or not.
pub(super) fn has_ignore_file(folder: &Path, name: &str) -> bool {
    fs::symlink_metadata(folder.join(name)).is_ok_and(|found| !found.is_dir())
}

/// Returns the text of a file, or else the problem, worded to complete a sentence about it.
pub(super) fn read_text(file: &Path) -> Result<String, String> {
    let unreadable = |error| format!("cannot be read: {error}");
    // Reading a named pipe would wait for a writer.
    if !fs::metadata(file).map_err(unreadable)?.is_file() {
        return Err("is not a file".to_owned());
    }
    text_of(&fs::read(file).map_err(unreadable)?).map(String::from)
}
