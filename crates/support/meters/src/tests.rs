//! Tests of the metrics that a process exports.

use std::convert::Infallible;

use bytes::Bytes;
use futures::FutureExt;
use http::{HeaderMap, HeaderValue, Request, Response, StatusCode};
use http_body_util::{BodyExt, Empty, Full};
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusRecorder};
use tower::{Layer, Service, service_fn};

use crate::{GrpcCalls, Operations};

const PATH: &str = "/braid.v1.ObjectService/StatObject";

/// Returns the lines that a process would export after `work`.
fn shown(work: impl FnOnce()) -> Vec<String> {
    let recorder: PrometheusRecorder = PrometheusBuilder::new().build_recorder();
    metrics::with_local_recorder(&recorder, work);
    recorder.handle().render().lines().map(str::to_owned).collect()
}

/// Calls `path` on a server that returns `response`, and reads the whole response if `reads` is set.
fn call<B>(path: &'static str, response: Response<B>, reads: bool)
where
    B: http_body::Body<Data = Bytes, Error = Infallible> + Send + Unpin + 'static,
{
    let mut response = Some(response);
    let answer = service_fn(move |_: Request<()>| {
        let response = response.take().unwrap();
        async move { Ok::<_, Infallible>(response) }
    });
    let mut server = GrpcCalls::new("grpc", [PATH.to_owned()]).layer(answer);
    let request = Request::builder().uri(path).body(()).unwrap();
    let response = server.call(request).now_or_never().unwrap().unwrap();
    if reads {
        response.into_body().collect().now_or_never().unwrap().unwrap();
    }
}

fn counted(operation: &str, code: &str) -> String {
    format!("braid_requests_total{{api=\"grpc\",operation=\"{operation}\",code=\"{code}\"}} 1")
}

fn status(code: &'static str) -> HeaderMap {
    HeaderMap::from_iter([("grpc-status".parse().unwrap(), HeaderValue::from_static(code))])
}

#[test]
fn a_call_ends_as_the_end_of_its_answer_says() {
    let answer = |code| {
        let body = Full::new(Bytes::from_static(b"message"));
        Response::new(body.with_trailers(std::future::ready(Some(Ok(status(code))))))
    };
    let said = shown(|| call(PATH, answer("0"), true));
    assert!(said.contains(&counted("StatObject", "ok")), "{said:#?}");
    assert!(said.contains(&"braid_requests_under_way{api=\"grpc\"} 0".to_owned()), "{said:#?}");
    let latency = "braid_request_seconds_count{api=\"grpc\",operation=\"StatObject\"} 1".to_owned();
    assert!(said.contains(&latency), "{said:#?}");
    let said = shown(|| call(PATH, answer("13"), true));
    assert!(said.contains(&counted("StatObject", "internal")), "{said:#?}");
    let said = shown(|| call(PATH, answer("0"), false));
    assert!(said.contains(&counted("StatObject", "cancelled")), "{said:#?}");
}

#[test]
fn a_call_without_an_answer_ends_as_its_headers_say() {
    let mut refused = Response::new(Empty::<Bytes>::new());
    *refused.headers_mut() = status("5");
    let said = shown(|| call(PATH, refused, false));
    assert!(said.contains(&counted("StatObject", "not_found")), "{said:#?}");
    let mut no_grpc = Response::new(Empty::<Bytes>::new());
    *no_grpc.status_mut() = StatusCode::MISDIRECTED_REQUEST;
    let said = shown(|| call("/index.html", no_grpc, true));
    assert!(said.contains(&counted("other", "421")), "{said:#?}");
}

#[test]
fn callers_cannot_make_up_operations() {
    let operations = Operations::new("rest", [("GET /a".to_owned(), "getA".to_owned())]);
    let said = shown(|| {
        for key in ["GET /a", "GET /b", "GET /c", "GET /a"] {
            operations.begin(key).answered().ended(200);
        }
        operations.begin("GET /a").answered().ended(404);
        drop(operations.begin("").named(&operations, "GET /a"));
    });
    let counts: Vec<&String> = said.iter().filter(|line| line.starts_with("braid_requests_total{")).collect();
    let expected = [("getA", "200", 2), ("getA", "404", 1), ("getA", "cancelled", 1), ("other", "200", 2)];
    assert_eq!(counts.len(), expected.len(), "{said:#?}");
    for (operation, code, count) in expected {
        let labels = format!("api=\"rest\",operation=\"{operation}\",code=\"{code}\"");
        assert!(said.contains(&format!("braid_requests_total{{{labels}}} {count}")), "{labels}: {said:#?}");
    }
}
