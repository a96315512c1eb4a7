//! A repository's name and storage namespace are free again after its deletion.

use braid_catalog::testing::lake::*;
use braid_catalog::{CreateRepository, create_repository, delete_repository, get_repository};
use braid_types::{Code, RepositoryName};

use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn a_namespace_and_a_name_are_taken_once_and_free_after_deletion() {
    let lake = Lake::new().await;
    let create = |name: &str, namespace: &str| CreateRepository {
        name: RepositoryName::new(name).unwrap(),
        storage_namespace: namespace.into(),
        default_branch: branch("main"),
    };
    let error = create_repository(&lake.catalog, create("lake", "mem://x"), &lake.by()).await.unwrap_err();
    assert_eq!(error.code(), Code::RepositoryExists);
    let error =
        create_repository(&lake.catalog, create("other", "mem://lake"), &lake.by()).await.unwrap_err();
    assert_eq!(error.code(), Code::NamespaceInUse);

    lake.put("main", "a", "1").await;
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    let error = get_repository(&lake.catalog, &repo()).await.unwrap_err();
    assert_eq!(error.code(), Code::RepositoryNotFound);
    assert_eq!(lake.stage("main", &[put("b", "1")]).await.unwrap_err().code(), Code::RepositoryNotFound);
    create_repository(&lake.catalog, create("lake", "mem://lake"), &lake.by()).await.unwrap();
    assert!(lake.content("main").await.is_empty(), "the new repository has nothing of the old one");

    let report = lake.clean_up().await;
    assert_eq!((report.repositories, report.tokens), (1, 0));
    lake.world.clock.advance(std::time::Duration::from_secs(3600));
    let report = lake.clean_up().await;
    assert_eq!((report.repositories, report.tokens), (0, 1));
    assert!(lake.content("main").await.is_empty());
    lake.put("main", "b", "2").await;
    assert_eq!(lake.get("main", "b").await.as_deref(), Some("2"));
}
