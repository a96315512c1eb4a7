//! A stream that nobody reads blocks no other call between two processes.

use std::convert::Infallible;
use std::time::Duration;

use braid_types::flow_control::STREAM_WINDOW;
use bytes::Bytes;
use http::{Request, Response};
use http_body_util::{BodyExt, Full};
use tokio::net::TcpListener;
use tonic::body::Body;
use tower::{ServiceExt, service_fn};

use crate::peers::InstallationKey;

const LARGE: usize = 2 * STREAM_WINDOW as usize;

fn large_body() -> Body {
    Body::new(Full::new(Bytes::from(vec![0; LARGE])))
}

#[tokio::test]
async fn unread_requests_and_responses_block_no_other_call() {
    let (key, listener) = (InstallationKey::from([0; 32]), TcpListener::bind("127.0.0.1:0").await.unwrap());
    let address = listener.local_addr().unwrap().to_string();
    let answer = service_fn(|request: Request<Body>| async move {
        match request.uri().path() {
            "/read" => drop(request.into_body().collect().await.unwrap()),
            _ => std::mem::forget(request),
        }
        Ok::<_, Infallible>(Response::new(large_body()))
    });
    tokio::spawn(key.server().serve_with_incoming(answer, key.incoming(listener)));
    let channel = key.channel("worker", &address).unwrap();
    let call = |path| channel.clone().oneshot(Request::post(path).body(large_body()).unwrap());
    let calls = async {
        let mut unread = Vec::new();
        for _ in 0..12 {
            unread.push(call("/leave").await.unwrap());
            let read = call("/read").await.unwrap().into_body().collect().await.unwrap();
            assert_eq!(read.to_bytes().len(), LARGE);
        }
    };
    tokio::time::timeout(Duration::from_secs(120), calls).await.expect("a call hangs");
}
