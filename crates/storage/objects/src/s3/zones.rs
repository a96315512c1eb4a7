//! The region of a directory bucket, which S3 tells nobody who asks in another one. The zone id in its name abbreviates it.

const DIRECTIONS: [(&str, &str); 9] = [
    ("c", "central"),
    ("e", "east"),
    ("n", "north"),
    ("ne", "northeast"),
    ("nw", "northwest"),
    ("s", "south"),
    ("se", "southeast"),
    ("sw", "southwest"),
    ("w", "west"),
];

/// Returns the region of `NAME--ZONE--x-s3`; none if the zone id has an unknown form.
pub(super) fn region_of_directory(bucket: &str) -> Option<String> {
    let short = bucket.rsplit("--").nth(1)?.split('-').next()?;
    let (letters, number) = short.split_at(short.find(|c: char| c.is_ascii_digit())?);
    let (area, direction) = match letters.strip_prefix("usg") {
        Some(direction) => ("us-gov", direction),
        None => letters.split_at_checked(2)?,
    };
    let (_, direction) = DIRECTIONS.iter().find(|(short, _)| *short == direction)?;
    Some(format!("{area}-{direction}-{number}"))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use axum::Router;
    use axum::routing::any;
    use braid_types::SeededRandom;
    use http::{HeaderMap, StatusCode};
    use parking_lot::Mutex;

    use super::*;
    use crate::testing::{clock, credentials, serve_router};
    use crate::{Buckets, PresignGetOptions, S3Buckets};

    #[test]
    fn a_zone_id_names_its_region() {
        for (zone, region) in [
            ("use1-az4", Some("us-east-1")),
            ("eun1-az2", Some("eu-north-1")),
            ("apne1-az4", Some("ap-northeast-1")),
            ("aps1-az3", Some("ap-south-1")),
            ("usw2-lax1-az1", Some("us-west-2")),
            ("usgw1-az1", Some("us-gov-west-1")),
            ("eusce1-az1", None),
            ("zone", None),
        ] {
            assert_eq!(region_of_directory(&format!("a--b--{zone}--x-s3")).as_deref(), region, "{zone}");
        }
    }

    #[tokio::test]
    async fn sessions_and_urls_are_for_the_region_of_the_zone_on_aws_only() {
        for (is_aws, region) in [(true, "eu-north-1"), (false, "us-east-1")] {
            let signed = Arc::new(Mutex::new(String::new()));
            let seen = Arc::clone(&signed);
            let refuse = any(async move |headers: HeaderMap| {
                *seen.lock() = headers["authorization"].to_str().unwrap().to_owned();
                StatusCode::FORBIDDEN
            });
            let served = serve_router(Router::new().fallback_service(refuse)).await;
            let (config, random) = (served.config_for(credentials()), Arc::new(SeededRandom::new(1)));
            let store = S3Buckets::in_regions(&config, clock(), random, is_aws).bucket("a--eun1-az1--x-s3");
            store.reach().await.unwrap_err();
            let url = store.presign_get("key", Duration::from_secs(9), PresignGetOptions::default()).await;
            for request in [url.unwrap().url, signed.lock().clone()] {
                assert!(request.contains(region), "{request}");
            }
        }
    }
}
