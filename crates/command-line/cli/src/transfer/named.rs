//! The ignore rules for the sources that a command names. A shell may have found them, however many there are.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use braid_ignores::{Fault, HELD_FILE, Ignores};

use crate::transfer::held::FolderLists;
use crate::transfer::ignores::{find_project, read_ignore_file};
use crate::transfer::{IGNORE_FILE, real_path};

/// The rules above sources, by the real path of their folder.
#[derive(Default)]
pub(crate) struct RulesAbove(HashMap<PathBuf, Rules>);

struct Rules {
    /// The topmost folder whose ignore file counts.
    top: PathBuf,
    ignores: Ignores,
    held: FolderLists,
}

impl RulesAbove {
    /// Returns why a source is left out, if it is.
    ///
    /// # Errors
    /// A file with rules cannot be used: its path and its fault.
    pub(crate) fn judge(&mut self, source: &Path, is_folder: bool) -> Result<Option<String>, String> {
        let path = locate(source);
        let Some(folder) = path.parent() else { return Ok(None) };
        if !self.0.contains_key(folder) {
            self.0.insert(folder.to_owned(), Rules::read(folder)?);
        }
        let Rules { top, ignores, held } = &self.0[folder];
        let mut steps = path.strip_prefix(top).unwrap_or(&path).ancestors().enumerate();
        Ok(match steps.find_map(|(up, step)| ignores.matching_folder(step, is_folder || up > 0)) {
            Some(folder) => Some(format!("'{}' ignores it", top.join(folder).join(IGNORE_FILE).display())),
            None => held.find_list(&path).map(|list| format!("it is held back by '{}'", list.display())),
        })
    }
}

impl Rules {
    fn read(folder: &Path) -> Result<Self, String> {
        let top = find_project(folder).unwrap_or(Path::new("/"));
        let (mut ignores, mut held) = (Ignores::default(), FolderLists::default());
        for above in folder.ancestors() {
            let describe = |name, fault| {
                let (Fault::Pattern(reason) | Fault::Unusable(reason)) = fault;
                format!("'{}' {reason}", above.join(name).display())
            };
            held.read(above).map_err(|fault| describe(HELD_FILE, fault))?;
            if let Ok(inner) = above.strip_prefix(top) {
                read_ignore_file(&mut ignores, top, inner, IGNORE_FILE)
                    .map_err(|fault| describe(IGNORE_FILE, fault))?;
            }
        }
        Ok(Self { top: top.to_owned(), ignores, held })
    }
}

/// Returns the real path of a source. If it is a symlink, that is the place of the link, which is what a pattern names.
pub(crate) fn locate(source: &Path) -> PathBuf {
    match source.parent().zip(source.file_name()) {
        Some((folder, name)) => real_path(&Path::new(".").join(folder)).join(name),
        None => real_path(source),
    }
}
