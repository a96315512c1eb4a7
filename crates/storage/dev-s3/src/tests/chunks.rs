//! Uploads whose chunks are signed one by one.

use aws_sigv4::sign::v4::calculate_signature;
use http::Request;
use sha2::{Digest, Sha256};

use super::*;
use crate::signature::sign;
use crate::target::Target;

/// Returns a signed chunk and its signature, to which the next chunk is chained.
fn chunk(key: &[u8], context: &str, previous: &str, content: &str) -> (String, String) {
    let [nothing, digest] = ["", content].map(|text| hex::encode(Sha256::digest(text)));
    let text = format!("AWS4-HMAC-SHA256-PAYLOAD\n{context}\n{previous}\n{nothing}\n{digest}");
    let signature = calculate_signature(key, text.as_bytes());
    (format!("{:x};chunk-signature={signature}\r\n{content}\r\n", content.len()), signature)
}

#[tokio::test]
async fn signed_chunks_make_an_object() {
    let running = start(Settings::instant()).await;
    let request = Request::put(format!("/{RANGES}/a"))
        .header("host", running.server.address().to_string())
        .header("x-amz-content-sha256", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD")
        .header("x-amz-decoded-content-length", "10");
    let (mut request, ()) = request.body(()).unwrap().into_parts();
    sign(&mut request, ACCESS_KEY_ID, SECRET_ACCESS_KEY, running.clock.now()).unwrap();
    let claim = crate::signature::Claim::of(&request, &Target::of(&request)).unwrap();

    let key = claim.derive_key(SECRET_ACCESS_KEY).unwrap();
    let context = format!("{}\n{}/aws4_request", claim.signed_at, claim.scope.join("/"));
    let (mut body, mut previous) = (String::new(), claim.signature);
    for content in ["01234", "56789", ""] {
        let (chunk, signature) = chunk(&key, &context, &previous, content);
        body += &chunk;
        previous = signature;
    }
    let put = |body: String| {
        let url = format!("{}/{RANGES}/a", running.server.url());
        http(&running.server, "localhost").put(url).headers(request.headers.clone()).body(body).send()
    };
    assert_eq!(put(body.clone()).await.unwrap().status(), 200);
    assert_eq!(running.get(RANGES, "a").await, "0123456789");
    let forged = put(body.replace("567", "576")).await;
    assert!(forged.is_err() || forged.is_ok_and(|answer| !answer.status().is_success()));
    assert_eq!(running.get(RANGES, "a").await, "0123456789");
}
