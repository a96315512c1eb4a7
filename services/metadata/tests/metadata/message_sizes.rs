//! Responses for clients that take no more than 4 MiB, as generated ones do by default.

use std::collections::BTreeMap;

use braid_client::{Client, CreateMultipartUpload, CreatePullRequest};
use braid_types::Code;
use braid_wire::proto;
use braid_wire::proto::attribute_service_client::AttributeServiceClient;
use braid_wire::proto::commit_service_client::CommitServiceClient;
use braid_wire::proto::login_service_client::LoginServiceClient;
use braid_wire::proto::multipart_service_client::MultipartServiceClient;
use braid_wire::proto::object_service_client::ObjectServiceClient;
use braid_wire::proto::pull_request_service_client::PullRequestServiceClient;
use braid_wire::proto::search_service_client::SearchServiceClient;
use futures::TryStreamExt;
use tonic::codec::CompressionEncoding::Gzip;
use tonic::transport::{Channel, Endpoint};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

use super::support::*;

/// Number of items with [`heavy`] metadata that exceed 4 MiB.
const COUNT: usize = 80;

fn heavy() -> BTreeMap<String, String> {
    [("note".to_owned(), "v".repeat(60_000))].into()
}

fn stock(node: &Node) -> Channel {
    let endpoint = Endpoint::from_shared(format!("http://{}", node.address)).unwrap();
    endpoint.user_agent("grpc-go/1").unwrap().connect_lazy()
}

async fn heavy_links(node: &Node, client: &Client) -> Vec<proto::Link> {
    let mut links = Vec::new();
    for number in 0..COUNT {
        let link = node.uploaded(client, &main_branch(), &format!("{number:02}"), "x").await;
        links.push(proto::Link { metadata: heavy(), ..link.into() });
    }
    links
}

fn linking(links: Vec<proto::Link>) -> proto::LinkUploadsRequest {
    proto::LinkUploadsRequest {
        repository: "lake".into(),
        branch: "main".into(),
        links,
        ..Default::default()
    }
}

/// Follows the tokens of a list, and returns the number of its items.
async fn count(page: impl AsyncFn(String) -> (usize, String)) -> usize {
    let (mut count, mut token) = page(String::new()).await;
    while !token.is_empty() {
        let next = page(token).await;
        (count, token) = (count + next.0, next.1);
    }
    count
}

#[tokio::test]
async fn objects_come_in_messages_that_a_stock_client_takes() {
    let (node, client) = Node::with_lake().await;
    let objects = ObjectServiceClient::new(stock(&node));
    objects.clone().link_uploads(node.request(linking(heavy_links(&node, &client).await))).await.unwrap();
    let (repository, reference) = (|| "lake".to_owned(), || "main".to_owned());

    let listed = count(async |page_token| {
        let asked = proto::ListObjectsRequest {
            repository: repository(),
            reference: reference(),
            page_token,
            ..Default::default()
        };
        let page = objects.clone().list_objects(node.request(asked)).await.unwrap().into_inner();
        (page.items.len(), page.next_page_token)
    });
    assert_eq!(listed.await, COUNT);
    let found = count(async |page_token| {
        let asked = proto::SearchRequest {
            repository: repository(),
            reference: reference(),
            page_token,
            ..Default::default()
        };
        let page =
            SearchServiceClient::new(stock(&node)).search(node.request(asked)).await.unwrap().into_inner();
        (page.hits.len(), page.next_page_token)
    });
    assert_eq!(found.await, COUNT);
    let changed = count(async |page_token| {
        let (left, right, mode) = ("main@".into(), "main$".into(), proto::DiffMode::TwoDot.into());
        let asked = proto::ListDiffRequest {
            repository: repository(),
            left,
            right,
            mode,
            page_token,
            ..Default::default()
        };
        let page =
            CommitServiceClient::new(stock(&node)).list_diff(node.request(asked)).await.unwrap().into_inner();
        (page.items.len(), page.next_page_token)
    });
    assert_eq!(changed.await, COUNT);

    let asked =
        proto::DiffBranchRequest { repository: repository(), branch: reference(), ..Default::default() };
    let stream = CommitServiceClient::new(stock(&node)).diff_branch(node.request(asked)).await.unwrap();
    let messages: Vec<_> = stream.into_inner().try_collect().await.unwrap();
    assert_eq!(messages.iter().map(|message| message.items.len()).sum::<usize>(), COUNT);
}

#[tokio::test]
async fn pull_requests_and_uploads_in_parts_come_in_pages_that_a_stock_client_takes() {
    let (node, client) = Node::with_lake().await;
    for number in 0..COUNT {
        let source = branch_from(&client, &format!("b{number}"), "main").await;
        let (title, description) = ("large".into(), "v".repeat(60_000));
        let pull =
            CreatePullRequest { repository: lake(), title, description, source, destination: main_branch() };
        client.create_pull_request(pull).await.unwrap();
        let upload = CreateMultipartUpload {
            repository: lake(),
            branch: main_branch(),
            path: path(&format!("{number:02}")),
            content_type: String::new(),
            metadata: heavy(),
        };
        client.create_multipart_upload(upload).await.unwrap();
    }
    let pulls = count(async |page_token| {
        let asked =
            proto::ListPullRequestsRequest { repository: "lake".into(), page_token, ..Default::default() };
        let page = PullRequestServiceClient::new(stock(&node)).list_pull_requests(node.request(asked)).await;
        let page = page.unwrap().into_inner();
        (page.pull_requests.len(), page.next_page_token)
    });
    assert_eq!(pulls.await, COUNT);
    let uploads = count(async |after| {
        let asked = proto::ListMultipartUploadsRequest {
            repository: "lake".into(),
            branch: "main".into(),
            after,
            ..Default::default()
        };
        let page =
            MultipartServiceClient::new(stock(&node)).list_multipart_uploads(node.request(asked)).await;
        let page = page.unwrap().into_inner();
        let last = page.uploads.last().filter(|_| page.more).map(|last| last.path.clone());
        (page.uploads.len(), last.unwrap_or_default())
    });
    assert_eq!(uploads.await, COUNT);
}

#[tokio::test]
async fn the_answer_to_a_large_batch_of_writes_is_abridged_only_for_a_stock_client() {
    let (node, client) = Node::with_lake().await;
    let links = heavy_links(&node, &client).await;
    let mut objects = ObjectServiceClient::new(stock(&node));

    let few = objects.link_uploads(node.request(linking(links[..2].to_vec()))).await.unwrap();
    assert!(!few.metadata().contains_key("braid-abridged") && few.get_ref().objects[0].metadata == heavy());
    let all = objects.link_uploads(node.request(linking(links.clone()))).await.unwrap();
    assert!(all.metadata().contains_key("braid-abridged"));
    let stored = client.stat_object(&lake(), &reference("main"), &path("79")).await.unwrap();
    assert_eq!((all.get_ref().objects[79].generation, stored.entry.metadata), (stored.generation, heavy()));

    let call = |link| proto::LinkUploadRequest {
        repository: "lake".into(),
        branch: "main".into(),
        link: Some(link),
        ..Default::default()
    };
    let each = proto::LinkEachRequest { calls: links.iter().cloned().map(call).collect() };
    assert_eq!(objects.link_each(node.request(each)).await.unwrap().get_ref().answers.len(), COUNT);
    let put = |link| proto::ApplyOperation {
        repository: "lake".into(),
        branch: "main".into(),
        operation: Some(proto::apply_operation::Operation::Put(link)),
    };
    let apply =
        proto::ApplyRequest { operations: links.iter().cloned().map(put).collect(), ..Default::default() };
    assert_eq!(objects.apply(node.request(apply.clone())).await.unwrap().get_ref().results.len(), COUNT);
    let apply = braid_wire::ApplyWithAttributes::from(braid_wire::Apply::try_from(apply).unwrap());
    let apply = node.request(proto::ApplyWithAttributesRequest::from(apply));
    let applied = AttributeServiceClient::new(stock(&node)).apply_with_attributes(apply).await.unwrap();
    assert_eq!(applied.get_ref().results.len(), COUNT);

    // Only the header makes a difference, whichever library the caller uses.
    let mut objects = node.object_service().max_decoding_message_size(proto::MAX_MESSAGE_BYTES);
    for (header, metadata) in [("braid-accept-large", heavy()), ("other", [].into())] {
        let mut request = node.request(linking(links.clone()));
        request.metadata_mut().insert(header, "1".parse().unwrap());
        assert_eq!(objects.link_uploads(request).await.unwrap().get_ref().objects[79].metadata, metadata);
    }
}

#[tokio::test]
async fn the_answer_to_a_large_commit_set_is_abridged() {
    let (node, client) = Node::with_lake().await;
    let mut members = Vec::new();
    for number in 0..COUNT / 2 {
        let commit = proto::CommitRequest {
            repository: "lake".into(),
            branch: branch_from(&client, &format!("b{number}"), "main").await.to_string(),
            message: "m".repeat(60_000),
            metadata: heavy(),
            allow_empty: true,
            ..Default::default()
        };
        members
            .push(proto::CommitSetMember { member: Some(proto::commit_set_member::Member::Commit(commit)) });
    }
    let set = node.request(proto::CommitSetRequest { members, ..Default::default() });
    let made = CommitServiceClient::new(stock(&node)).commit_set(set).await.unwrap().into_inner();
    let head = client.get_branch(&lake(), &branch("b0")).await.unwrap().commit_id;
    assert_eq!((made.commits.len(), &made.commits[0].id), (COUNT / 2, &head.to_hex()));
}

#[tokio::test]
async fn too_many_upload_addresses_for_one_answer_are_refused_with_the_way_out() {
    let (node, _) = Node::with_lake().await;
    let target = |number| proto::UploadTarget {
        path: format!("{number:01024}"),
        content_type: "t".repeat(1024),
        size: None,
    };
    let (repository, branch) = ("lake".into(), "main".into());
    let asked = proto::CreateUploadsRequest { repository, branch, targets: (0..1000).map(target).collect() };
    let refused = ObjectServiceClient::new(stock(&node)).create_uploads(node.request(asked)).await;
    let refused = told(&refused.map(drop).unwrap_err());
    assert_eq!(refused.code(), Code::LimitExceeded);
    assert!(refused.message().ends_with("ask for fewer uploads"), "{refused}");
}

#[tokio::test]
async fn lookups_that_do_not_fit_are_left_without_a_result() {
    let (node, client) = Node::with_lake().await;
    let mut objects = ObjectServiceClient::new(stock(&node));
    objects.link_uploads(node.request(linking(heavy_links(&node, &client).await))).await.unwrap();
    let request = node.request(super::lookups::lookups(&["79"; COUNT]));
    let results = objects.stat_objects(request).await.unwrap().into_inner().results;
    assert!(results.len() == COUNT && results[0].result.is_some() && results[COUNT - 1].result.is_none());
}

#[tokio::test]
async fn gzip_requests_are_accepted_up_to_their_decompressed_size() {
    let (node, _) = Node::with_lake().await;
    let mut repositories = node.repository_service().send_compressed(Gzip);
    let request = |repository| node.request(proto::GetRepositoryRequest { repository });
    assert_eq!(repositories.get_repository(request("lake".to_owned())).await.unwrap().get_ref().name, "lake");
    let refused =
        repositories.get_repository(request("a".repeat(proto::MAX_MESSAGE_BYTES))).await.unwrap_err();
    assert_eq!(told(&refused).code(), Code::LimitExceeded);

    let mut login = LoginServiceClient::new(node.channel()).send_compressed(Gzip);
    let request = proto::ExchangeTokenRequest { token: "a".repeat(1 << 20) };
    assert_eq!(login.exchange_token(request).await.unwrap_err().code(), tonic::Code::OutOfRange);

    let mut health = HealthClient::new(node.channel()).send_compressed(Gzip);
    health.check(HealthCheckRequest::default()).await.unwrap();
    let refused = health.check(HealthCheckRequest { service: "a".repeat(1 << 20) }).await.unwrap_err();
    assert_eq!(refused.code(), tonic::Code::OutOfRange);
}
