//! The feed tells whether a file was replaced.

use braid_catalog::testing::lake::*;

use crate::replacements::has_had_only;

#[tokio::test]
async fn many_other_changes_do_not_hide_whether_a_file_was_replaced() {
    let lake = Lake::new().await;
    let since = lake.catalog.now();
    for (at, content) in [("kept", "1"), ("replaced", "0"), ("replaced", "1")] {
        lake.put("main", at, content).await;
    }
    lake.fill("main", "busy/", 10_100).await;
    for (at, expected) in [("kept", true), ("replaced", false)] {
        let found = has_had_only(&lake.catalog, &repo(), &expr("main"), &path(at), &entry("1"), since).await;
        assert_eq!(found.unwrap(), expected, "{at}");
    }
}
