//! What the service says of legal holds before they surprise anyone.

use braid_client::{AddLegalHold, Client, GetGcStatus, PlanGc, Warnings};
use braid_types::{Code, Garbage};
use futures::TryStreamExt;

use super::rights::bo_denied;
use super::support::*;

async fn start_with_people() -> (Node, Client) {
    let (node, client) = Node::with_lake().await;
    node.write(&client, &main_branch(), "hr/people.csv", "data").await;
    (node, client)
}

#[tokio::test]
async fn a_hold_that_matches_nothing_names_the_likely_path_and_warns_once_it_is_confirmed() {
    let (_node, client) = start_with_people().await;
    let warnings = Warnings::default();
    let client = client.collecting_warnings(&warnings);
    for (typed, meant) in
        [("HR/", "hr/"), ("main/hr/", "hr/"), ("lake/main/hr/", "hr/"), ("hr/peple.csv", "hr/people.csv")]
    {
        let hint = format!("did you mean '{meant}'?");
        let mut request = AddLegalHold::new(lake(), typed, "Case");
        let refusal = client.add_legal_hold(request.clone()).await.unwrap_err();
        assert!(refusal.code() == Code::ObjectNotFound && refusal.message().contains(&hint), "{refusal}");
        request.allow_unmatched = true;
        client.add_legal_hold(request).await.unwrap();
        assert!(warnings.take().concat().contains(&hint), "{typed}");
    }
    let mut request = AddLegalHold::new(lake(), "hr/", "Case");
    request.allow_unmatched = true;
    client.add_legal_hold(request).await.unwrap();
    assert_eq!(warnings.take(), Vec::<String>::new());
}

#[tokio::test]
async fn no_path_is_suggested_to_a_user_who_may_not_list_it() {
    let (node, _client) = start_with_people().await;
    let bo = bo_denied(&node, "fs:ListObjects", "*").await;
    let refusal = bo.add_legal_hold(AddLegalHold::new(lake(), "hr/peple.csv", "Case")).await.unwrap_err();
    assert!(refusal.code() == Code::ObjectNotFound && !refusal.message().contains("people"), "{refusal}");
}

#[tokio::test]
async fn the_status_and_the_plan_of_gc_know_of_a_hold() {
    let (_node, client) = start_with_people().await;
    for is_held in [false, true] {
        let status = client.get_gc_status(GetGcStatus { repository: lake() }).await.unwrap();
        let plans =
            client.plan_gc(PlanGc { repository: lake(), full: false, by_ref: true, tried_retention: None });
        let plan = plans.try_collect::<Vec<_>>().await.unwrap().pop().unwrap();
        assert_eq!((status.is_held, plan.is_held, plan.total), (is_held, is_held, Garbage::default()));
        client.add_legal_hold(AddLegalHold::new(lake(), "hr/", "Case")).await.unwrap();
    }
}
