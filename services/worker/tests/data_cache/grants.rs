//! A worker serves only what a valid grant names.

use std::time::Duration;

use braid_cache::{GrantKeys, InvalidGrant};
use braid_tls::peers::InstallationKey;
use braid_types::Clock;
use braid_wire::proto::ReadBlocksRequest;
use braid_wire::proto::data_cache_service_client::DataCacheServiceClient;
use braid_wire::{CACHED_DOWNLOAD, CACHED_OPEN};

use crate::support::*;

#[tokio::test]
async fn a_grant_of_another_installation_reads_nothing_and_one_of_an_older_key_does() {
    let (lake, data) = (Lake::new(), content(1000));
    let (worker, object) = (lake.worker().await, lake.put("a", &data).await);
    let signed_with = |key| GrantKeys::new(&[key]).sign(&lake.grant(&object));
    get(&format!("{}{CACHED_DOWNLOAD}{}", worker.url, signed_with([9; 32]))).await.assert_is(200, &data);
    for path in [CACHED_DOWNLOAD, CACHED_OPEN] {
        for grant in [&*signed_with([1; 32]), "", "AAAA", "%%"] {
            let url = format!("{}{path}{grant}", worker.url);
            assert_eq!(get(&url).await.exception(), (403, "AccessControlException".to_owned()));
            assert_eq!(ask("HEAD", &url, "").await.status, 403);
        }
    }
}

#[tokio::test]
async fn no_part_of_a_grant_can_be_changed() {
    let lake = Lake::new();
    let grant = lake.grant(&lake.put("a", &content(1)).await);
    let (text, now) = (keys().sign(&grant), lake.clock.now());
    assert_eq!(keys().verify(&text, now), Ok(grant));
    for at in 0..text.len() {
        let mut changed = text.clone();
        changed.replace_range(at..=at, if &text[at..=at] == "A" { "B" } else { "A" });
        assert_eq!(keys().verify(&changed, now), Err(InvalidGrant::Forged), "{at}");
        assert_eq!(keys().verify(&text[..at], now), Err(InvalidGrant::Forged), "{at}");
    }
}

#[tokio::test]
async fn a_grant_ends_at_its_time_also_for_cached_data() {
    let (lake, data) = (Lake::new(), content(1000));
    let worker = lake.worker().await;
    let url = lake.open_url(&worker, &lake.put("a", &data).await);
    lake.clock.advance(LIFETIME - Duration::from_secs(1));
    get(&url).await.assert_is(200, &data);
    lake.clock.advance(Duration::from_secs(1));
    assert_eq!(get(&url).await.exception(), (403, "IOException".to_owned()));
}

#[tokio::test]
async fn blocks_go_only_to_processes_of_the_installation() {
    let worker = Lake::new().worker().await;
    let other = InstallationKey::from([1; 32]);
    let channel = other.channel("worker", &worker.address).unwrap();
    let mut client = DataCacheServiceClient::new(channel);
    let refused = client.read_blocks(ReadBlocksRequest { piece: None }).await.unwrap_err();
    assert_eq!(refused.code(), tonic::Code::Unauthenticated);
}
