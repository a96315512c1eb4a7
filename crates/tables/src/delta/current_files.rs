//! Which of the files in a table's directory its current version reads.

use braid_boxed::boxed;
use braid_types::Result;
use percent_encoding::percent_decode_str;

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
            let usage = if action.name == "add" { FileUse::Needed } else { FileUse::Removed };
            for name in paths_of(&action.fields) {
                match name {
                    Ok(name) => each(&[directory, name.trim_start_matches("./")].concat(), usage),
                    Err(uri) => {
                        let uri = percent_decode_str(&uri).decode_utf8_lossy();
                        let endings = uri.match_indices('/').map(|(slash, _)| &uri[slash + 1..]);
                        endings.filter(|path| path.starts_with(directory)).for_each(|path| each(path, usage));
                    }
                }
            }
            Ok(())
        })
        .await
    }
}
