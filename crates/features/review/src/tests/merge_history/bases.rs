//! Several merge bases.

use braid_catalog::extend::list_commits_between;
use braid_catalog::get_repository;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::merge_history::bases::promoted;
use braid_types::DiffMode;

use crate::checks::trees::merge_base_files;

#[tokio::test]
async fn deletions_arrive_although_each_base_lacks_one_of_the_files() {
    for is_packed in [false, true] {
        let lake = promoted(2).await;
        let lake = if is_packed { lake.packed().await } else { lake };
        assert_eq!(lake.diff("main", "staging", DiffMode::ThreeDot).await, ["-f00-0", "-f01-1"]);
        let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
        let [main, staging] = [lake.branch_head("main").await, lake.branch_head("staging").await];
        let base = merge_base_files(&lake.catalog, &repository, main, staging).await.unwrap();
        assert_eq!(base.usage("").await.unwrap().entries, 62);
        assert_eq!(
            list_commits_between(&lake.catalog, &repository, [main, staging], 9).await.unwrap().len(),
            3
        );
        lake.merge("staging", "main").await;
        assert_eq!(lake.restarted().content("main").await, lake.content("staging").await);
    }
}
