//! Changes of files and directories.

use std::collections::BTreeMap;

use braid_catalog::{
    BranchAddress, Catalog, Condition, FileChange, FileOperation, RequestContext, StagedOperation,
    SystemScope, get_repository,
};
use braid_history_checker::{Answer, FileAsk, MARKER};
use braid_types::{Code, Error, FilePath, RenameMode};
use rand::RngExt;
use rand::rngs::StdRng;

use super::calls::{entry, path_of};

/// Each name is wanted as a file and as a directory.
pub(super) fn any(rng: &mut StdRng, value: &str) -> FileAsk {
    let [path, to] =
        [(); 2].map(|()| ["a", "b", "a/a", "a/b", "b/a", "a/a/b"][rng.random_range(0..6)].to_owned());
    match rng.random_range(0..10) {
        0..3 => FileAsk::Create { path, value: value.to_owned() },
        3 => FileAsk::MakeDirectory { path },
        4..8 => FileAsk::Rename { from: path, to, into: rng.random_bool(0.5) },
        _ => FileAsk::Delete { path, recursive: rng.random_bool(0.5) },
    }
}

pub(super) async fn carry_out(
    catalog: &Catalog,
    at: &BranchAddress,
    change: &FileAsk,
    by: &RequestContext,
) -> Result<Answer, Error> {
    let (file, mut link) = (|path: &String| FilePath::new(path).expect("it is a path"), None);
    let operation = match change {
        FileAsk::Create { path, value } => {
            link = Some(StagedOperation::Put {
                path: path_of(path),
                entry: entry(value),
                condition: Condition::Always,
            });
            FileOperation::Create { path: file(path), overwrite: false, parents: true }
        }
        FileAsk::MakeDirectory { path } => {
            FileOperation::MakeDirectory { path: file(path), attributes: BTreeMap::new() }
        }
        FileAsk::Rename { from, to, into } => {
            let mode = if *into { RenameMode::IntoDirectory } else { RenameMode::NoReplace };
            FileOperation::Rename { source: file(from), destination: file(to), mode, implied_parents: false }
        }
        FileAsk::Delete { path, recursive } => {
            FileOperation::Delete { path: file(path), recursive: *recursive }
        }
    };
    let (repository, change) = (
        get_repository(catalog, &at.repository).await?,
        FileChange { operation, marker: entry(MARKER), guard: None },
    );
    match catalog.change_files(&SystemScope, &repository, &at.branch, &change, link, by).await {
        Ok(existed) => Ok(if existed { Answer::Done } else { Answer::Nothing }),
        Err(error) if matches!(error.code(), Code::ObjectNotFound | Code::IntoItself) => Ok(Answer::Refused),
        Err(error) => Err(error),
    }
}
