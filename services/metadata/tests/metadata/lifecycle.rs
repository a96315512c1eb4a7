use std::sync::Arc;
use std::time::Duration;

use braid_client::{Client, DeleteRepository, StreamDownloads};
use braid_objects::SingleStore;
use braid_types::Code;
use futures::StreamExt;
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::held_store::{Held, Seen};
use super::support::*;
use braid_metadata::Settings;

struct Slow {
    node: Node,
    client: Client,
    held: Arc<Held>,
    seen: mpsc::UnboundedReceiver<Seen>,
}

/// Starts a node with a lake, over a blocking store.
async fn slow(settings: Settings) -> Slow {
    let installation = Installation::new();
    let (held, seen) = Held::new(installation.objects.clone());
    held.heads.close();
    held.presigned_gets.close();
    let node = installation.with_stores(Arc::new(SingleStore::new(held.clone()))).start(settings).await;
    let client = node.client();
    create_lake(&client).await;
    Slow { node, client, held, seen }
}

#[tokio::test]
async fn a_shutdown_lets_calls_finish_and_closes_the_port() {
    let Slow { node, client, held, mut seen } = slow(Settings::default()).await;
    let link = node.uploaded(&client, &main_branch(), "a", "x").await;
    let linking = tokio::spawn(async move { client.link_upload(&lake(), &main_branch(), link).await });
    assert_eq!(seen.recv().await, Some(Seen::Asked));
    node.stop();
    held.heads.admit(1);
    linking.await.unwrap().unwrap();
    let again = node.client();
    timeout(TIMEOUT, node.stopped()).await.unwrap();
    assert_eq!(code(again.get_repository(&lake()).await), Code::Unavailable);
}

#[tokio::test]
async fn a_shutdown_does_not_wait_for_ever() {
    let settings = Settings { drain: Duration::from_millis(10), ..Settings::default() };
    let Slow { node, client, held: _held, mut seen } = slow(settings).await;
    let link = node.uploaded(&client, &main_branch(), "a", "x").await;
    let linking = tokio::spawn(async move { client.link_upload(&lake(), &main_branch(), link).await });
    assert_eq!(seen.recv().await, Some(Seen::Asked));
    node.stop();
    let interrupted = linking.await.unwrap().unwrap_err();
    assert_eq!((interrupted.code(), interrupted.may_have_happened()), (Code::Unavailable, true));
    timeout(TIMEOUT, node.stopped()).await.unwrap();
}

#[tokio::test]
async fn a_shutdown_ends_streams() {
    let Slow { node, client, held, seen: _seen } = slow(Settings::default()).await;
    held.heads.admit(20);
    for index in 0..20 {
        node.write(&client, &main_branch(), &index.to_string(), "x").await;
    }
    held.presigned_gets.admit(3);
    let all =
        StreamDownloads { repository: lake(), reference: reference("main"), prefix: prefix(""), after: None };
    let mut downloads = client.stream_downloads(all);
    for _ in 0..3 {
        downloads.next().await.unwrap().unwrap();
    }
    node.stop();
    let ended = timeout(TIMEOUT, downloads.next()).await.unwrap().unwrap().unwrap_err();
    assert_eq!((ended.code(), ended.message()), (Code::Unavailable, "the server is shutting down"));
    timeout(TIMEOUT, node.stopped()).await.unwrap();
}

#[tokio::test]
async fn an_upload_is_not_linked_into_another_repository_of_the_name() {
    let Slow { node, client, held, mut seen } = slow(Settings::default()).await;
    let link = node.uploaded(&client, &main_branch(), "a", "x").await;
    let other = node.client();
    let linking = tokio::spawn(async move { client.link_upload(&lake(), &main_branch(), link).await });
    assert_eq!(seen.recv().await, Some(Seen::Asked));
    other.delete_repository(DeleteRepository::new(lake())).await.unwrap();
    create_lake(&other).await;
    held.heads.admit(1);
    assert_eq!(code(linking.await.unwrap()), Code::RepositoryNotFound);
    assert_eq!(paths(&other, "main").await.len(), 0);
}

#[tokio::test]
async fn work_stops_when_the_client_goes_away() {
    let Slow { node, client, held: _held, mut seen } = slow(Settings::default()).await;
    let link = node.uploaded(&client, &main_branch(), "a", "x").await;
    let other = node.client();
    let linking = tokio::spawn(async move { client.link_upload(&lake(), &main_branch(), link).await });
    assert_eq!(seen.recv().await, Some(Seen::Asked));
    linking.abort();
    assert_eq!(timeout(TIMEOUT, seen.recv()).await.unwrap(), Some(Seen::GaveUp));
    assert_eq!(paths(&other, "main").await.len(), 0);
}
