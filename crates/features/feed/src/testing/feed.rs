//! Helpers that watch the feed of the test repository and count its rows.

use std::time::Duration;

use braid_catalog::extend::scan_all;
use braid_catalog::get_repository;
use braid_catalog::testing::attributes::edit;
use braid_catalog::testing::lake::{Lake, put, repo};
use braid_kv::KeyRange;
use braid_types::{Event, EventFilter, EventKind, Result, WatchFrom};
use easy_ext::ext;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};

use crate::watch::{WatchRequest, watch_events};

pub const DAY: Duration = Duration::from_secs(24 * 3600);

#[ext(LakeWithFeed)]
pub impl Lake {
    async fn watch(&self, request: WatchRequest) -> Result<BoxStream<'static, Result<Event>>> {
        let pages =
            Box::pin(watch_events(&self.catalog, get_repository(&self.catalog, &repo()).await?, request))
                .await?;
        Ok(pages
            .map_ok(|page| {
                stream::iter(page)
                    .filter(|event| std::future::ready(event.kind != EventKind::FeedCheckpoint))
                    .map(Ok)
            })
            .try_flatten()
            .boxed())
    }

    async fn try_events(&self, from: WatchFrom, filter: EventFilter) -> Result<Vec<Event>> {
        self.watch(WatchRequest { from, filter, consumer: None, until_now: true }).await?.try_collect().await
    }

    async fn events(&self) -> Vec<Event> {
        self.try_events(WatchFrom::Earliest, EventFilter::default()).await.unwrap()
    }
}

pub fn after(event: &Event) -> WatchFrom {
    WatchFrom::After(event.position.as_ref().unwrap().to_string().parse().unwrap())
}

pub async fn merged() -> Lake {
    let lake = Lake::new().await;
    lake.branch("side", "main").await;
    lake.stage("side", &[put("a/1", "1"), put("b/1", "1"), edit("a/1", "k=v")]).await.unwrap();
    lake.commit("side").await;
    lake.merge("side", "main").await;
    lake.delete("main", "a/1").await;
    lake
}

pub async fn rows_in(lake: &Lake, tables: &[u8]) -> usize {
    let keys = scan_all(&lake.catalog.snapshot().await.unwrap(), KeyRange::all(), |key, _| Ok(key[0]))
        .await
        .unwrap();
    keys.iter().filter(|table| tables.contains(table)).count()
}
