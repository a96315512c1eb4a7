//! Tables that cannot be combined, and the directories that a repository names, are merged as one unit.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_tree::Strategy;
use braid_types::{Code, CommitId, Error, Result};

use super::observer::Recorder;
use crate::model::unit::UNITS_KEY;
use crate::operation::refs::settings::update_repository_metadata;
use crate::testing::lake::*;

/// The name in errors, and the file of a version.
pub type Format = (&'static str, fn(usize) -> String);

pub const FORMATS: [Format; 5] = [
    ("Hudi table", |number| format!(".hoodie/timeline/{number}.commit")),
    ("Iceberg table", |number| format!("metadata/v{number}.metadata.json")),
    ("Lance table", |number| format!("_versions/{number}.manifest")),
    ("Paimon table", |number| format!("snapshot/snapshot-{number}")),
    ("directory", |number| format!("c/{number}")),
];

/// With a store of tables, the search for Delta tables feeds the one for units.
pub async fn lake(has_store: bool) -> Lake {
    let mut lake = Lake::new().await;
    if has_store {
        lake.catalog = lake.catalog_with(|parts| parts.tables = Some(Arc::new(Recorder::default())));
    }
    lake
}

/// Returns a lake whose branches `main` and `job` have these files.
pub async fn forked(files: &[&str]) -> Lake {
    let lake = lake(true).await;
    lake.edit("main", files).await;
    lake.branch("job", "main").await;
    lake
}

pub const LANCE: &[&str] = &["t/_versions/1.manifest=0", "t/data/1=0", "readme=0"];

impl Lake {
    pub async fn name_units(&self, value: &str) -> Result<()> {
        let set = BTreeMap::from([(UNITS_KEY.to_owned(), value.to_owned())]);
        update_repository_metadata(&self.catalog, &repo(), &set, &[], &self.by()).await.map(drop)
    }

    /// Commits a version of the Lance table `t/`.
    pub async fn append(&self, on: &str, version: usize) -> CommitId {
        self.edit(on, &[&format!("t/_versions/{version}.manifest=0"), &format!("t/data/{version}=0")]).await
    }

    pub async fn under(&self, at: &str, directory: &str) -> Content {
        self.content(at).await.into_iter().filter(|(path, _)| path.starts_with(directory)).collect()
    }

    /// Asserts that a merge into `main` fails because of a unit, and lists conflicts in it.
    pub async fn assert_refused(&self, source: &str, directory: &str) -> Error {
        let paths = self.conflicting_paths(source, "main").await;
        assert!(paths.iter().any(|path| path.starts_with(directory)), "{paths:?}");
        assert_eq!(self.preview(source, "main").await.0, paths);
        let error = self.try_merge(source, "main", Strategy::Refuse).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::MergeConflict, directory), "{error}");
        error
    }
}
