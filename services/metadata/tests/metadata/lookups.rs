//! Independent lookups in one call.

use braid_client::{Client, Grant};
use braid_metadata::{AuditSettings, Settings};
use braid_types::{Code, Error};
use braid_wire::{MAX_LOOKUPS, Object, proto};
use futures::future::join_all;

use super::audit::records;
use super::rights::bo;
use super::support::*;

pub(super) fn lookups(paths: &[&str]) -> proto::StatObjectsRequest {
    let lookups =
        paths.iter().map(|path| proto::Lookup { path: (*path).to_owned(), with_url: false }).collect();
    proto::StatObjectsRequest {
        repository: "lake".into(),
        reference: "main".into(),
        paths: Vec::new(),
        lookups,
    }
}

/// Looks up an allowed, a missing and a forbidden object at once, each with and without its URL.
async fn look_up_all(client: &Client, at: &str) -> Vec<Result<(Object, String), Error>> {
    let one = async |(name, with_url): (&str, bool)| -> Result<(Object, String), Error> {
        if !with_url {
            return Ok((client.stat_object(&lake(), &reference(at), &path(name)).await?, String::new()));
        }
        let download = client.get_download_url(&lake(), &reference(at), &path(name)).await?;
        Ok((download.object, download.url))
    };
    // The first goes alone.
    let asked = ["a/1", "a/1", "a/missing", "b"].into_iter().flat_map(|name| [(name, false), (name, true)]);
    join_all(asked.map(|lookup| Box::pin(one(lookup)))).await
}

#[tokio::test]
async fn results_permissions_and_audit_records_are_those_of_single_calls() {
    let audit = AuditSettings { reads: true, ..AuditSettings::default() };
    let node = Installation::new().start(Settings { audit, ..Settings::default() }).await;
    let client = node.client();
    create_lake(&client).await;
    for name in ["a/1", "b"] {
        node.write(&client, &main_branch(), name, "data").await;
    }
    let id = commit(&client, &main_branch(), "first").await.unwrap().id.to_hex();
    let bo = bo(&node, Grant::new("reader", "lake", "main", "a/")).await;
    let mut runs = Vec::new();
    for bo in [bo.without_lookup_batching(), bo] {
        let mut results = Vec::new();
        for at in ["main", &id, "main~9", "other"] {
            results.push(look_up_all(&bo, at).await);
        }
        let mut recorded = records(&client, |request| request.user = "bo".into()).await;
        recorded.sort();
        runs.push((results, recorded));
    }
    let [(alone, once), (batched, twice)] = <[_; 2]>::try_from(runs).unwrap();
    assert_eq!(batched, alone);
    for results in &batched[..2] {
        let codes = [3, 5, 7].map(|index| results[index].as_ref().err().map(Error::code));
        assert_eq!(codes, [None, Some(Code::ObjectNotFound), Some(Code::PermissionDenied)]);
    }
    assert_eq!(once.len(), 32);
    assert_eq!(twice, once.into_iter().flat_map(|record| [record.clone(), record]).collect::<Vec<_>>());
}

#[tokio::test]
async fn an_invalid_path_fails_alone_and_an_invalid_request_as_a_whole() {
    let (node, client) = Node::with_lake().await;
    node.write(&client, &main_branch(), "a", "data").await;
    let send = async |request: proto::StatObjectsRequest| {
        node.object_service().stat_objects(node.request(request)).await
    };
    let results = send(lookups(&["", "a"])).await.unwrap().into_inner().results;
    let are_found: Vec<_> =
        results.into_iter().map(|result| result.into_response().unwrap().is_ok()).collect();
    assert_eq!(are_found, [false, true]);

    let nowhere = proto::StatObjectsRequest { reference: "other".into(), ..lookups(&["a", "b"]) };
    assert_eq!(told(&send(nowhere).await.unwrap_err()).code(), Code::RefNotFound);
    let both = proto::StatObjectsRequest { paths: vec!["a".into()], ..lookups(&["a"]) };
    for (request, code) in
        [(both, Code::InvalidArgument), (lookups(&["a"; MAX_LOOKUPS + 1]), Code::LimitExceeded)]
    {
        let error = told(&send(request).await.unwrap_err());
        assert_eq!((error.code(), error.subject()), (code, "lookups"));
    }
}
