//! Which of the files in a table's directory its current version reads.

use braid_boxed::boxed;
use braid_types::Result;
use percent_encoding::percent_decode_str;
use serde_json::Value;

use super::file_action::paths_of;
use super::log::Log;
use super::replay::{EVERY_FILE, FILES};

/// What the current version says about a data file or a deletion vector.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FileUse {
    /// It has a tombstone for the file.
    Removed,
    /// Its readers need the file.
    Needed,
    /// They need it, but a deletion vector hides some of its rows.
    PartlyHidden,
}

impl Log<'_> {
    /// Calls `each` with the paths in the tree that the current version names. A file whose deletion vector has changed comes up
    /// with both uses. An absolute URI stands for each path in the table's directory that it ends with.
    ///
    /// # Errors
    /// If the log is unreadable, or has a feature under which readers may need other files.
    #[boxed]
    pub async fn for_each_file(&self, each: &mut (dyn FnMut(&str, FileUse) + Send + '_)) -> Result<()> {
        self.state_without_files().await?.scan()?;
        let directory = self.directory();
        self.replay(FILES, EVERY_FILE, &mut |action| {
            let usage = match (action.name, action.fields["deletionVector"].is_object()) {
                ("add", true) => FileUse::PartlyHidden,
                ("add", false) => FileUse::Needed,
                _ => FileUse::Removed,
            };
            paths_in_tree(directory, &action.fields).iter().for_each(|path| each(path, usage));
            Ok(())
        })
        .await
    }
}

/// Returns the paths in the tree that an action on a file may stand for.
pub(super) fn paths_in_tree(directory: &str, action: &Value) -> Vec<String> {
    let mut paths = Vec::new();
    for name in paths_of(action) {
        match name {
            Ok(name) => paths.push([directory, name.trim_start_matches("./")].concat()),
            Err(uri) => {
                let uri = percent_decode_str(&uri).decode_utf8_lossy();
                let endings = uri.match_indices('/').map(|(slash, _)| &uri[slash + 1..]);
                paths.extend(endings.filter(|path| path.starts_with(directory)).map(str::to_owned));
            }
        }
    }
    paths
}
