//! Objects that an import replaces. An empty import replaces nothing.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::testing::lake::*;
use braid_catalog::{ImportSource, ImportStore, Importable, SystemScope};
use braid_types::{Code, Error, Result};

use crate::import::record::ImportState;
use crate::import::{ImportRequest, load_import, run_import};
use crate::tests::imports::{Bucket, LakeWithImports, directory, import_of, object};

/// Allows an import's prefixes to be empty.
fn allowing_empty(import: ImportRequest) -> ImportRequest {
    ImportRequest { allow_empty: true, ..import }
}

fn replaced(state: &ImportState) -> Option<u64> {
    match state {
        ImportState::Finished { replaced, .. } => *replaced,
        other => panic!("it did not finish: {other:?}"),
    }
}

#[tokio::test]
async fn an_import_of_nothing_fails_and_changes_nothing() {
    let lake = Lake::with_layers().await;
    lake.put("main", "raw/old", "1").await;
    lake.put("main", "beside", "1").await;
    let head = lake.commit("main").await;
    let before = lake.content("main").await;
    let bucket = Arc::new(Bucket::filled(1, 3));
    let full = directory("s3://bucket/in/", "full/");
    for to in ["raw/", ""] {
        for is_committed in [true, false] {
            let sources =
                vec![directory("s3://bucket/out/", to), full.clone(), directory("s3://bucket/o", "o/")];
            let import = import_of(sources, is_committed);
            let ImportState::Failed(error) = lake.done(&import, &bucket).await else {
                panic!("it did not fail");
            };
            assert_eq!(error.code(), Code::NothingToImport);
            let message = "no object has the prefix 's3://bucket/out/', 's3://bucket/o': nothing was changed";
            assert_eq!((error.subject(), error.message()), ("s3://bucket/out/", message));
            assert_eq!(lake.content("main").await, before);
        }
    }
    assert_eq!(lake.branch_head("main").await, head);
}

#[tokio::test]
async fn an_import_of_nothing_empties_its_destination_if_that_is_allowed() {
    for is_committed in [true, false] {
        let lake = Lake::with_layers().await;
        lake.put("main", "raw/old", "1").await;
        lake.put("main", "beside", "1").await;
        lake.commit("main").await;
        let import = import_of(vec![directory("s3://bucket/out/", "raw/")], is_committed);
        let ended = lake.done(&allowing_empty(import), &Arc::new(Bucket::filled(1, 3))).await;
        assert_eq!(replaced(&ended), Some(1));
        assert_eq!(lake.content("main").await, content([("beside", "1")]));
    }
}

#[tokio::test]
async fn an_import_counts_what_its_destinations_had() {
    for is_committed in [true, false] {
        let lake = Lake::with_layers().await;
        lake.fill("main", "raw/", 300).await;
        lake.put("main", "rawer", "1").await;
        lake.put("main", "one", "1").await;
        lake.commit("main").await;
        if !is_committed {
            let staged = ["raw/staged", "raw/staged too"].map(|to| object("s3://bucket/in/00/000", to));
            lake.done(&import_of(staged.into(), false), &Arc::new(Bucket::filled(1, 1))).await;
            lake.delete("main", "one").await;
        }
        let bucket = Arc::new(Bucket::filled(2, 5));
        let sources = vec![
            directory("s3://bucket/in/", "raw/"),
            object("s3://bucket/in/00/000", "one"),
            object("s3://bucket/in/00/000", "new"),
            // Counted once: the later source yields the same path.
            object("s3://bucket/in/00/001", "new"),
        ];
        let id = lake.start(&import_of(sources, is_committed), &bucket).await.unwrap();
        lake.run(id, &bucket).await.unwrap();
        let import = load_import(&lake.catalog, &repo(), id).await.unwrap();
        let expected = if is_committed { 300 + 1 } else { 302 };
        assert_eq!(
            (replaced(&import.state), import.objects),
            (Some(expected), 12),
            "committed: {is_committed}"
        );
    }
}

/// An object store that cannot be reached.
struct Unreachable;

#[boxed]
impl ImportStore for Unreachable {
    fn check(&self, _: &str, _: &ImportSource) -> Result<()> {
        Ok(())
    }

    async fn list(&self, uri: &str, _: Option<&str>) -> Result<Vec<Importable>> {
        Err(Error::new(Code::Unavailable, uri, "the object store cannot be reached"))
    }

    async fn find(&self, uri: &str) -> Result<Importable> {
        Err(self.list(uri, None).await.unwrap_err())
    }
}

#[tokio::test]
async fn an_import_that_waits_for_its_object_store_says_why() {
    let lake = Lake::new().await;
    let bucket = Arc::new(Bucket::filled(1, 3));
    let id = lake.start(&import_of(vec![directory("s3://bucket/in/", "a/")], true), &bucket).await.unwrap();
    let unreachable: Arc<dyn ImportStore> = Arc::new(Unreachable);
    assert_eq!(
        run_import(&lake.catalog, &SystemScope, &repo(), id, &unreachable).await.unwrap_err().code(),
        Code::Unavailable
    );
    let import = load_import(&lake.catalog, &repo(), id).await.unwrap();
    assert_eq!((import.is_running(), import.trouble.unwrap().code()), (true, Code::Unavailable));
    lake.world.clock.advance(Duration::from_secs(6));
    assert!(lake.run(id, &bucket).await.unwrap());
    let import = load_import(&lake.catalog, &repo(), id).await.unwrap();
    assert_eq!((replaced(&import.state), import.trouble), (Some(0), None));
}
