//! Folding a structural layer with very many entries.

use braid_catalog::extend::Layer;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::structure_layers::layers;
use braid_catalog::{Catalog, Settings, fold_if_needed, wait_for_branch_to_flatten};

use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn a_layer_with_very_many_entries_is_folded() {
    let lake = Lake::new().await;
    let catalog = Catalog::new(
        lake.catalog.parts.clone(),
        Settings { fold_entries: 200, ..(*lake.catalog.settings).clone() },
    );
    let lake = Lake { catalog, world: lake.world.clone() };
    lake.fill("main", "a/", 150).await;
    assert!(!fold_if_needed(&lake.catalog, &repo(), &branch("main")).await.unwrap());
    lake.fill("main", "b/", 60).await;
    let next = wait_for_branch_to_flatten(&lake.catalog).await;
    assert!(fold_if_needed(&lake.catalog, &next.repository, &next.branch).await.unwrap());
    assert!(matches!(&layers(&lake).await[..], [Layer::Grafted { .. }]));
    assert_eq!(lake.content("main").await.len(), 210);
    // A layer that a move sealed counts too.
    lake.fill("main", "c/", 250).await;
    lake.rename("main", "c/", "d/").await;
    assert!(fold_if_needed(&lake.catalog, &repo(), &branch("main")).await.unwrap());
    assert!(matches!(&layers(&lake).await[..], [Layer::Grafted { .. }]));
    lake.world.clock.advance(Settings::default().destroy_delay);
    assert_eq!(lake.clean_up().await.tokens, 2);
    assert_eq!(lake.content("main").await.len(), 460);
    assert_eq!(lake.commit("main").await, lake.branch_head("main").await);
}
