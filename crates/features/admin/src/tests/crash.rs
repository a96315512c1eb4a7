//! A clean-up that crashes between any two store calls destroys only what was dropped.

use braid_catalog::testing::crash::used;
use braid_catalog::testing::lake::*;
use braid_catalog::{Settings, SystemScope, delete_branch};

use crate::clean_up::clean_up;
use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn a_clean_up_may_die_at_every_step_and_destroys_only_what_was_dropped() {
    for steps in 1.. {
        let (lake, expected) = used().await;
        lake.commit("main").await;
        lake.branch("gone", "main").await;
        lake.put("gone", "x", "1").await;
        delete_branch(&lake.catalog, &SystemScope, &repo(), &branch("gone"), &lake.by()).await.unwrap();
        lake.put("main", "staged-again", "1").await;
        lake.world.clock.advance(Settings::default().destroy_delay);
        lake.world.fuse.set(steps);
        let answer = clean_up(&lake.catalog).await;
        let burnt = lake.world.fuse.is_burnt();
        let next = lake.restarted();
        let mut with_staged = expected.clone();
        with_staged.extend(content([("staged-again", "1")]));
        assert_eq!(next.content("main").await, with_staged);
        next.world.clock.advance(Settings::default().lease_lifetime);
        next.clean_up().await;
        assert_eq!(next.clean_up().await.tokens, 0, "nothing dropped is left");
        if !burnt {
            assert_eq!(answer.unwrap().unwrap().tokens, 4, "three layers of main and one of gone");
            break;
        }
    }
}
