//! The lease of a webhook.

use braid_catalog::get_repository;
use braid_catalog::testing::lake::{Lake, repo};
use braid_types::{Code, DeadLetter, EventFilter, Time, WatchFrom, Webhook};

use crate::testing::feed::{DAY, LakeWithFeed, rows_in};
use crate::webhooks::{find_idle_webhooks, get_webhook, insert_webhook, remove_webhook};

#[tokio::test]
async fn one_process_delivers_and_the_next_goes_on_from_its_progress() {
    let lake = Lake::new().await;
    let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
    let webhook = Webhook {
        name: "hook".parse().unwrap(),
        url: "unused".into(),
        filter: EventFilter::default(),
        attempts: None,
    };
    let create = async || {
        insert_webhook(&lake.catalog, &repository, &webhook, WatchFrom::Snapshot, None, &lake.by()).await
    };
    let open = async || get_webhook(&lake.catalog, &repo(), &webhook.name).await.unwrap();
    create().await.unwrap();
    assert_eq!(create().await.unwrap_err().code(), Code::PreconditionFailed);

    let mut first = open().await;
    assert_eq!((first.claim().await, open().await.claim().await), (Ok(Some(WatchFrom::Snapshot)), Ok(None)));
    let (letter, next) = (
        DeadLetter { id: "1".into(), time: Time::default(), error: None, body: "{}".into() },
        crate::testing::feed::after(&lake.events().await[0]),
    );
    assert!(first.give_up(&letter, &next).await.unwrap());
    assert!(find_idle_webhooks(&lake.catalog,).await.unwrap().is_empty());
    lake.world.clock.advance(DAY);
    let mut second = open().await;
    assert_eq!(second.claim().await, Ok(Some(next.clone())));
    assert_eq!(first.save(&next, None).await.unwrap_err().code(), Code::Conflict);

    second.stop(&next, "gone".into()).await.unwrap();
    lake.world.clock.advance(DAY);
    assert!(find_idle_webhooks(&lake.catalog,).await.unwrap().is_empty());
    assert_eq!(open().await.claim().await, Ok(None));

    remove_webhook(&lake.catalog, &repository, &webhook.name, &lake.by()).await.unwrap();
    assert_eq!(rows_in(&lake, b"h").await, 0);
    create().await.unwrap();
    assert_eq!(second.save(&next, None).await.unwrap_err().code(), Code::SettingNotFound);
    assert_eq!(open().await.dead_letter_after(0).await, Ok(None));
}
