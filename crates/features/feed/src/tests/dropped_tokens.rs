//! Reading the change logs that earlier releases have written.

use braid_catalog::extend::{
    ChangeLogOwner, ChangeLogPosition, PendingChanges, Row, finish, path_change, pending_changes, scan_all,
};
use braid_catalog::testing::lake::{Lake, branch, put};

use super::feed::told;
use crate::testing::dropped_tokens::repository_id;
use crate::testing::feed::{LakeWithFeed, rows_in};

#[tokio::test]
async fn the_rows_of_earlier_releases_are_read_under_their_token_and_where_they_were_moved() {
    for is_moved in [false, true] {
        let lake = Lake::new().await;
        let (id, token) = (repository_id(&lake).await, lake.record_of("main").await.open.token);
        lake.stage("main", &[put("a", "1"), put("b", "1")]).await.unwrap();
        let changes = lake.changes(&token).await;
        let mut txn = lake.catalog.begin().await.unwrap();
        let queued = scan_all(&txn, pending_changes::range(&id), |key, row| {
            Ok((key.clone(), PendingChanges::from_row(row)?))
        });
        let (key, pending) = queued.await.unwrap().remove(0);
        let (stamp, first) = pending_changes::parse_key(&id, &key).unwrap();
        txn.put(key, PendingChanges { is_one_row: false, ..pending }.to_row());
        txn.delete(path_change::key(&token, first.lane, 0));
        for (number, change) in (0..).zip(&changes) {
            let key = match is_moved {
                true => ChangeLogOwner { repository: id, branch: branch("main") }
                    .key(stamp, ChangeLogPosition { number, ..first }),
                false => path_change::key(&token, first.lane, number),
            };
            txn.put(key, path_change::encode_single(change));
        }
        finish(txn, "test").await.unwrap().into_result().unwrap();
        assert_eq!(told(&lake.events().await[1..]), ["object.created main a", "object.created main b"]);
        assert_eq!(rows_in(&lake, b"py").await, 0);
    }
}
