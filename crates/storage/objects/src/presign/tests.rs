//! URLs are compared with those that AWS's SDK signs.

use std::time::UNIX_EPOCH;

use aws_sdk_s3::config::RequestChecksumCalculation;
use aws_sdk_s3::presigning::PresignedRequest;
use braid_types::{ManualClock, Time};
use proptest::prelude::*;

use super::*;

const TTL: Duration = Duration::from_secs(900);

/// The URL's address, then its parameters and its headers in order.
type Parts = (String, Vec<String>, Vec<(String, String)>);

fn parts(url: &str, mut headers: Vec<(String, String)>) -> Parts {
    let (address, query) = url.split_once('?').unwrap();
    let mut parameters: Vec<_> = query.split('&').map(str::to_owned).collect();
    parameters.sort();
    headers.retain(|(name, _)| name != "content-length");
    headers.sort();
    (address.to_owned(), parameters, headers)
}

fn ours(signed: Result<Presigned, ObjectError>) -> Parts {
    let signed = signed.unwrap();
    parts(&signed.url, signed.headers)
}

fn theirs(signed: &PresignedRequest) -> Parts {
    parts(signed.uri(), signed.headers().map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
}

fn credentials(secret: &str, session_token: Option<&str>) -> S3Credentials {
    let session_token = session_token.map(str::to_owned);
    S3Credentials {
        access_key_id: "AKIAEXAMPLE".to_owned(),
        secret_access_key: secret.to_owned(),
        session_token,
    }
}

fn buckets() -> Vec<(&'static str, S3Config)> {
    let aws = S3Config::aws("eu-west-1", credentials("secret", None));
    let at = |url: &str| S3Config { endpoint_url: Some(url.to_owned()), ..aws.clone() };
    vec![
        ("lake", aws.clone()),
        ("dotted.lake", S3Config { dual_stack: true, ..aws.clone() }),
        ("lake", S3Config::aws("us-east-1", credentials("s/e+c", Some("to/ken+=")))),
        ("lake--euw1-az1--x-s3", S3Config::aws("eu-west-1", credentials("secret", Some("token")))),
        ("lake", at("http://127.0.0.1:9000")),
        ("lake", at("https://store.example:443/below")),
        ("lake", at("http://store.example:80")),
        ("lake", S3Config { path_style: Some(false), ..at("http://store.example:9000") }),
    ]
}

/// Signs a GET, a PUT and a part, on two days.
async fn compare(bucket: &str, config: &S3Config, key: &str, text: &str, length: Option<u32>) {
    let clock = Arc::new(ManualClock::at(Time::from_seconds(1_800_000_000)));
    let presigner = Presigner::new(config, Arc::clone(&clock) as Arc<dyn Clock>);
    let settings = client(config, config.endpoint_url.as_deref()).config().to_builder();
    let settings = settings.request_checksum_calculation(RequestChecksumCalculation::WhenRequired);
    let sdk = Client::from_conf(settings.disable_s3_express_session_auth(true).build());
    for _ in 0..2 {
        let start = UNIX_EPOCH + Duration::from_secs(clock.now().seconds.unsigned_abs());
        let validity = || PresigningConfig::builder().start_time(start).expires_in(TTL).build().unwrap();

        let options =
            PresignGetOptions { content_type: Some(text.to_owned()), download_name: Some(key.to_owned()) };
        let get = sdk.get_object().bucket(bucket).key(key).response_content_type(text);
        // The SDK would ask for the checksum in a header, which the URL's user would have to send.
        let get = get.response_content_disposition(disposition(key)).customize().mutate_request(|request| {
            let url = format!("{}&x-amz-checksum-mode=ENABLED", request.uri());
            request.set_uri(url).unwrap();
        });
        let get = get.presigned(validity()).await.unwrap();
        assert_eq!(ours(presigner.get(bucket, key, TTL, options).await), theirs(&get));

        let content_length = length.map(u64::from);
        let options =
            PresignPutOptions { content_type: Some(text.to_owned()), content_length, if_absent: true };
        let put = sdk.put_object().bucket(bucket).key(key).content_type(text).if_none_match("*");
        let put = put.set_content_length(length.map(i64::from)).presigned(validity()).await.unwrap();
        assert_eq!(ours(presigner.put(bucket, key, TTL, options).await), theirs(&put));

        let part = sdk.upload_part().bucket(bucket).key(key).upload_id(text).part_number(7);
        let part = part.set_content_length(length.map(i64::from)).presigned(validity()).await.unwrap();
        let place = PartPlace { key, upload: text, number: 7 };
        assert_eq!(ours(presigner.part(bucket, place, TTL, content_length).await), theirs(&part));
        clock.advance(Duration::from_secs(86_400));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn urls_are_those_of_the_sdk(
        key in "[a-z]([ -~é€/]){0,30}",
        text in "[a-z][ -~]{0,20}[a-z]",
        length in prop_oneof![Just(None), Just(Some(0)), any::<u32>().prop_map(Some)],
    ) {
        prop_assume!(check_key(&key).is_ok() && !key.split('/').any(|segment| matches!(segment, "." | "..")));
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        for (bucket, config) in buckets() {
            runtime.block_on(compare(bucket, &config, &key, &text, length));
        }
    }
}

#[test]
fn a_new_secret_gets_a_new_signing_key() {
    let signer =
        || Signer::like("http://h/b/k?X-Amz-Credential=A%2F20270115%2Fr%2Fs3%2Faws4_request", "k").unwrap();
    let request = Unsigned { method: "GET", key: "k", parameters: Vec::new(), headers: Vec::new() };
    let sign = |signer: &Signer, secret| {
        signer.sign(&request, &Credentials::new("A", secret, None, None, "test"), 0, 9)
    };
    let used = signer();
    assert_ne!(sign(&used, "old"), sign(&used, "new"));
    assert_eq!(sign(&used, "new"), sign(&signer(), "new"));
}

#[tokio::test]
async fn a_content_type_that_no_header_can_hold_is_refused() {
    let (bucket, config) = buckets().remove(0);
    let presigner = Presigner::new(&config, Arc::new(ManualClock::at(Time::default())));
    let options = PresignPutOptions { content_type: Some("a\r\nb: c".to_owned()), ..Default::default() };
    let refused = presigner.put(bucket, "key", TTL, options).await;
    assert!(matches!(refused, Err(ObjectError::InvalidRequest { .. })), "{refused:?}");
}

#[test]
fn a_download_name_cannot_break_out_of_its_header() {
    let header = disposition("a \"b\"\r\n€.txt");
    assert_eq!(
        header,
        "attachment; filename=\"a _b____.txt\"; filename*=UTF-8''a%20%22b%22%0D%0A%E2%82%AC.txt"
    );
}
