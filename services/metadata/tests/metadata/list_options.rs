//! Lists and diffs without generations, and without a snapshot for their next page.

use braid_client::{
    Client, ClientConfig, DiffKind, DiffMode, DiffSummary, ListDiff, ListItem, ListItemView, ListObjects,
    StreamObjects,
};
use braid_types::Code;
use futures::TryStreamExt;

use super::support::*;
use braid_metadata::{Caller, Settings};

fn list(page_size: u32, page_token: Option<String>) -> ListObjects {
    let (repository, reference, page_size) = (lake(), reference("main"), Some(page_size));
    ListObjects {
        repository,
        reference,
        prefix: prefix(""),
        delimiter: None,
        after: None,
        page_size,
        page_token,
    }
}

/// Returns the generation of the only object in a page, a stream and a diff.
async fn generations(client: &Client) -> [u64; 3] {
    let of = |item: &ListItem| match item {
        ListItem::Object(object) => object.generation,
        ListItem::CommonPrefix(_) => panic!("there is no delimiter"),
    };
    let ListObjects { repository, reference: at, prefix, .. } = list(1, None);
    let stream =
        StreamObjects { repository, reference: at, prefix: prefix.clone(), delimiter: None, after: None };
    let diff = ListDiff {
        repository: lake(),
        left: reference("main@"),
        right: reference("main$"),
        mode: DiffMode::TwoDot,
        prefix,
        delimiter: None,
        after: None,
        page_size: None,
        page_token: None,
    };
    [
        of(&client.list_objects(list(1, None)).await.unwrap().items[0]),
        of(&client.stream_objects(stream).try_next().await.unwrap().unwrap()),
        changed_path(client.list_diff(diff).await.unwrap().items.remove(0)).right.unwrap().generation,
    ]
}

#[tokio::test]
async fn generations_are_omitted_only_on_request() {
    let (node, client) = Node::with_lake().await;
    node.write(&client, &main_branch(), "a", "data").await;
    let brief = client.without_generations();
    let generation = brief.stat_object(&lake(), &reference("main"), &path("a")).await.unwrap().generation;
    assert_ne!(generation, 0);
    assert_eq!(generations(&client).await, [generation; 3]);
    assert_eq!(generations(&brief).await, [0; 3]);
}

#[tokio::test]
async fn lists_in_place_have_the_items_of_encoded_ones() {
    let installation = Installation::new();
    let node = installation.start(Settings::default()).await;
    create_lake(&node.client()).await;
    for name in ["a", "b/1", "b/2", "c"] {
        node.write(&node.client(), &main_branch(), name, "data").await;
    }
    let metadata = metadata(&installation, Settings::default()).await;
    let (random, clock) = (installation.random.clone(), installation.clock.clone());
    let client = Client::over(metadata.in_process(), &ClientConfig::new(""), random, clock).unwrap();
    let client = client.with_extension(ada());
    let (service, caller) = (metadata.service(), Caller::new(ada()));
    for (size, after) in [(2, Some("b/")), (3, None)] {
        let request = ListObjects { delimiter: Some("/".to_owned()), ..list(size, None) };
        let encoded = client.list_encoded_objects(request.clone()).await.unwrap().items;
        for page in [
            client.list_objects_in_place(request.clone()).await,
            service.list_objects_in_place(&caller, request).await,
        ] {
            let (page, mut expected) = (page.unwrap(), encoded.iter());
            let mut check =
                |item: &ListItemView<'_>| assert_eq!(*item, expected.next().unwrap().view().unwrap());
            page.items.visit(0..page.items.count(), &mut check).unwrap();
            assert_eq!((page.items.count(), page.next_after().unwrap().as_deref()), (size as usize, after));
        }
    }
    commit(&client, &main_branch(), "first").await.unwrap();
    client.delete_object(&lake(), &main_branch(), &path("a")).await.unwrap();
    for name in ["b/3", "c", "d"] {
        node.write(&node.client(), &main_branch(), name, "more data").await;
    }
    let diff = ListDiff {
        repository: lake(),
        left: reference("main@"),
        right: reference("main$"),
        mode: DiffMode::TwoDot,
        prefix: prefix(""),
        delimiter: Some("/".to_owned()),
        after: None,
        page_size: Some(3),
        page_token: None,
    };
    let entry =
        |name, kind, size| DiffSummary::Entry { path: path(name), kind, conflict: false, size: Some(size) };
    for is_remote in [true, false] {
        let list = async |diff| match is_remote {
            true => client.list_diff_summaries(diff).await,
            false => service.list_diff_summaries(&caller, diff).await,
        };
        let first = list(diff.clone()).await.unwrap();
        let expected = [
            entry("a", DiffKind::Removed, 4),
            DiffSummary::CommonPrefix(prefix("b/")),
            entry("c", DiffKind::Changed, 9),
        ];
        assert_eq!(first.items, expected);
        let rest = list(ListDiff { page_token: first.next_page_token, ..diff.clone() });
        assert_eq!(rest.await.unwrap().items, [entry("d", DiffKind::Added, 9)]);
    }

    let missing = ListObjects { reference: reference("none"), ..list(1, None) };
    assert_eq!(code(service.list_objects_in_place(&caller, missing).await), Code::RefNotFound);
}

mod long {
    use super::*;

    #[tokio::test]
    async fn paging_by_name_keeps_a_snapshot_only_for_the_rest_of_a_shortened_page() {
        const HEAVY: u32 = 600;
        let (node, client) = Node::with_lake().await;
        for number in 0..HEAVY {
            let name = number.to_string();
            node.write(&client, &main_branch(), &name, "data").await;
            let metadata = [("note".to_owned(), "x".repeat(60_000))].into();
            client.set_object_metadata(&lake(), &main_branch(), &path(&name), metadata).await.unwrap();
        }
        let by_name = client.paging_by_name();
        let full = by_name.list_objects(list(1, None)).await.unwrap();
        node.write(&client, &main_branch(), "later", "data").await;
        assert_eq!(code(by_name.list_objects(list(1, full.next_page_token)).await), Code::SnapshotExpired);

        let shortened = by_name.list_objects(list(HEAVY, None)).await.unwrap();
        assert!(shortened.items.len() < HEAVY as usize);
        node.write(&client, &main_branch(), "latest", "data").await;
        assert_eq!(by_name.list_objects(list(1, shortened.next_page_token)).await.unwrap().items.len(), 1);

        let whole = client.list_objects_in_place(list(HEAVY, None)).await.unwrap();
        assert_eq!(
            (whole.items.count(), whole.next_after().unwrap().as_deref()),
            (HEAVY as usize, Some("99"))
        );
    }
}
