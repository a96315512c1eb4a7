//! Bodies whose chunks are signed one by one, as AWS's SDK for Java sends them over plain HTTP.
//!
//! Each chunk's signature covers the previous signature, starting with the request's. Re-signing the request
//! breaks this chain, so the signatures are verified here and the body is forwarded in the same framing
//! without them.

use std::io;
use std::pin::Pin;

use aws_sigv4::sign::v4::calculate_signature;
use axum::body::Body;
use bytes::Bytes;
use futures::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt, TryStreamExt, stream};
use http::HeaderValue;
use http::request::Parts;
use s3s::{S3Result, s3_error};
use sha2::{Digest, Sha256};

use crate::signature::{Claim, PAYLOAD, is_same, payload};

const SIGNED: &str = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD";
const WITH_TRAILER: &str = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER";
const UNSIGNED: &str = "STREAMING-UNSIGNED-PAYLOAD-TRAILER";

/// Chunks are held in memory while they are checked.
const LONGEST_CHUNK: usize = 64 << 20;

/// State for verifying chunk signatures.
struct Signer {
    key: Vec<u8>,
    /// Time and scope, one line each.
    context: String,
    previous: String,
}

/// Converts the body to the form that the protocol library accepts, and updates the headers to match.
///
/// # Errors
/// `NotImplemented` for an unsupported signing method.
pub(crate) fn without_signatures(
    request: &mut Parts,
    body: Body,
    claim: &Claim,
    secret: &str,
) -> S3Result<Body> {
    let declared = payload(request).to_owned();
    if !declared.starts_with("STREAMING-") || declared == UNSIGNED {
        return Ok(body);
    }
    if declared != SIGNED && declared != WITH_TRAILER {
        return Err(s3_error!(NotImplemented, "payloads of the form {declared} are not supported"));
    }
    request.headers.insert(PAYLOAD, HeaderValue::from_static(UNSIGNED));
    request.headers.entry("x-amz-trailer").or_insert(HeaderValue::from_static(""));
    let signer = Signer {
        key: claim.derive_key(secret)?,
        context: format!("{}\n{}/aws4_request", claim.signed_at, claim.scope.join("/")),
        previous: claim.signature.clone(),
    };
    let body = Box::pin(body.into_data_stream().map_err(io::Error::other).into_async_read());
    let chunks = stream::try_unfold(Some((body, signer)), |state| async {
        let Some((mut body, mut signer)) = state else { return Ok(None) };
        let (chunk, is_last) = signer.next(body.as_mut()).await?;
        io::Result::Ok(Some((chunk, (!is_last).then_some((body, signer)))))
    });
    Ok(Body::from_stream(chunks))
}

impl Signer {
    /// Reads a chunk. Returns it without its signature, and whether it is the last.
    async fn next<B: AsyncBufRead + Send>(&mut self, mut body: Pin<&mut B>) -> io::Result<(Bytes, bool)> {
        let head = line(&mut body).await?;
        let (length, signature) = head.split_once(";chunk-signature=").ok_or(io::ErrorKind::InvalidData)?;
        let size = usize::from_str_radix(length, 16).ok().filter(|size| *size <= LONGEST_CHUNK);
        let size = size.ok_or(io::ErrorKind::InvalidData)?;
        let mut chunk = format!("{length}\r\n").into_bytes();
        let start = chunk.len();
        chunk.resize(start + size, 0);
        body.read_exact(&mut chunk[start..]).await?;
        let nothing = hex::encode(Sha256::digest(b""));
        let digest = hex::encode(Sha256::digest(&chunk[start..]));
        self.check("PAYLOAD", &format!("{nothing}\n{digest}"), signature)?;
        if size == 0 {
            chunk.extend_from_slice(self.trailers(body).await?.as_bytes());
        } else if !line(&mut body).await?.is_empty() {
            return Err(io::ErrorKind::InvalidData.into());
        }
        chunk.extend_from_slice(b"\r\n");
        Ok((chunk.into(), size == 0))
    }

    /// Reads the trailing headers after the last chunk and returns them without their signature.
    async fn trailers<B: AsyncBufRead + Send>(&mut self, mut body: Pin<&mut B>) -> io::Result<String> {
        let (mut trailers, mut signed) = (String::new(), String::new());
        loop {
            let header = line(&mut body).await?;
            match header.split_once(':') {
                None => return Ok(trailers),
                Some(("x-amz-trailer-signature", signature)) => {
                    self.check("TRAILER", &hex::encode(Sha256::digest(&signed)), signature.trim())?;
                }
                Some((name, value)) => {
                    signed += &format!("{}:{}\n", name.to_ascii_lowercase(), value.trim());
                    trailers += &format!("{header}\r\n");
                }
            }
        }
    }

    fn check(&mut self, what: &str, digests: &str, signature: &str) -> io::Result<()> {
        let text = format!("AWS4-HMAC-SHA256-{what}\n{}\n{}\n{digests}", self.context, self.previous);
        if !is_same(&calculate_signature(&self.key, text.as_bytes()), signature) {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "the signature of a chunk is wrong"));
        }
        signature.clone_into(&mut self.previous);
        Ok(())
    }
}

/// Reads a line without its terminator. Returns an empty string at the end of the body.
async fn line<B: AsyncBufRead + Send>(body: &mut Pin<&mut B>) -> io::Result<String> {
    let mut line = Vec::new();
    body.as_mut().take(1 << 12).read_until(b'\n', &mut line).await?;
    let line = String::from_utf8(line).map_err(|_| io::ErrorKind::InvalidData)?;
    Ok(line.trim_end().to_owned())
}

#[cfg(test)]
mod tests {
    use axum::body::to_bytes;
    use http::Request;

    use super::*;
    use crate::target::Target;

    const SECRET: &str = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";

    /// An example from S3's documentation: 66,560 times `a` in three chunks, the last of which is empty.
    struct Example {
        payload: &'static str,
        seed: &'static str,
        signatures: [&'static str; 3],
        trailers: &'static str,
    }

    const PLAIN: Example = Example {
        payload: SIGNED,
        seed: "4f232c4386841ef735655705268965c44a0e4690baa4adea153f7db9fa80a0a9",
        signatures: [
            "ad80c730a21e5b8d04586a2213dd63b9a0e99e0e2307b0ade35a65485a288648",
            "0055627c9e194cb4542bae2aa5492e3c1575bbb81b612b7d234b86a503ef5497",
            "b6c6ea8a5354eaf15b3cb7646744f4275b71ea724fed81ceb9323e279d449df9",
        ],
        trailers: "",
    };

    const TRAILED: Example = Example {
        payload: WITH_TRAILER,
        seed: "106e2a8a18243abcf37539882f36619c00e2dfc72633413f02d3b74544bfeb8e",
        signatures: [
            "b474d8862b1487a5145d686f57f013e54db672cee1c953b3010fb58501ef5aa2",
            "1c1344b170168f8e65b41376b44b20fe354e373826ccbbe2c1d40a8cae51e5c7",
            "2ca2aba2005185cf7159c6277faf83795951dd77a3a99e6e65d5c9f85863f992",
        ],
        trailers: "x-amz-checksum-crc32c:sOO8/Q==\r\n\
                   x-amz-trailer-signature:d81f82fc3505edab99d459891051a732e8730629a2e4a59689829ca17fe2e435\r\n",
    };

    impl Example {
        fn body(&self) -> String {
            let chunks = [65_536, 1024, 0].into_iter().zip(self.signatures);
            let chunks = chunks.map(|(size, signature)| {
                let end = if size == 0 { self.trailers } else { "" };
                format!("{size:x};chunk-signature={signature}\r\n{}{end}\r\n", "a".repeat(size))
            });
            chunks.collect()
        }

        /// Returns the forwarded form of `body`.
        async fn handed_on(&self, body: String) -> Option<String> {
            let authorization = format!(
                "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, \
                 SignedHeaders=host, Signature={}",
                self.seed
            );
            let request = Request::put("/examplebucket/chunkObject.txt")
                .header("authorization", authorization)
                .header("x-amz-date", "20130524T000000Z")
                .header("x-amz-content-sha256", self.payload);
            let (mut request, ()) = request.body(()).unwrap().into_parts();
            let claim = Claim::of(&request, &Target::of(&request)).unwrap();
            let body = without_signatures(&mut request, Body::from(body), &claim, SECRET).unwrap();
            assert_eq!(request.headers["x-amz-content-sha256"], UNSIGNED);
            let body = to_bytes(body, usize::MAX).await.ok()?;
            Some(String::from_utf8(body.to_vec()).unwrap())
        }
    }

    #[tokio::test]
    async fn the_examples_of_the_documentation_lose_their_signatures() {
        for (example, trailers) in [(PLAIN, ""), (TRAILED, "x-amz-checksum-crc32c:sOO8/Q==\r\n")] {
            let (one, two) = ("a".repeat(65_536), "a".repeat(1024));
            let expected = format!("10000\r\n{one}\r\n400\r\n{two}\r\n0\r\n{trailers}\r\n");
            let body = example.body();
            assert_eq!(example.handed_on(body.clone()).await, Some(expected));
            assert_eq!(example.handed_on(body.replace("aaaa", "aaab")).await, None);
        }
        let other = TRAILED.body().replace("sOO8", "sOO9");
        assert_eq!(TRAILED.handed_on(other).await, None, "trailers are signed too");
    }
}
