//! S3 without a network: a function answers all requests of the real adapter.

use std::sync::Arc;
use std::{fmt, io};

use aws_credential_types::Credentials;
use aws_sdk_s3::config::http::{HttpRequest, HttpResponse};
use aws_sdk_s3::primitives::SdkBody;
use aws_smithy_runtime_api::client::http::{HttpConnector, HttpConnectorFuture, SharedHttpConnector};
use aws_smithy_runtime_api::client::result::ConnectorError;
use bytes::Bytes;
use futures::future::BoxFuture;
use http::{Request, Response};
use http_body_util::BodyExt;

use crate::S3Config;

type Answer = dyn Fn(Request<Bytes>) -> BoxFuture<'static, io::Result<Response<Bytes>>> + Send + Sync;

struct Answering(Arc<Answer>);

/// Returns the settings for a store whose requests all go to `answer`, with the bucket in their path. An error is a broken connection.
pub fn answered_by(
    answer: impl Fn(Request<Bytes>) -> BoxFuture<'static, io::Result<Response<Bytes>>> + Send + Sync + 'static,
) -> S3Config {
    S3Config {
        endpoint_url: Some("http://store.invalid".to_owned()),
        connector: Some(SharedHttpConnector::new(Answering(Arc::new(answer)))),
        ..S3Config::aws("us-east-1", Credentials::new("key", "secret", None, None, "simulation"))
    }
}

impl HttpConnector for Answering {
    fn call(&self, request: HttpRequest) -> HttpConnectorFuture {
        let answer = Arc::clone(&self.0);
        HttpConnectorFuture::new(async move {
            let (head, body) = request.try_into_http1x().expect("the request is valid").into_parts();
            let body = body.collect().await.map_err(ConnectorError::io)?.to_bytes();
            let response = answer(Request::from_parts(head, body))
                .await
                .map_err(|error| ConnectorError::io(error.into()))?;
            Ok(HttpResponse::try_from(response.map(SdkBody::from)).expect("the response is valid"))
        })
    }
}

impl fmt::Debug for Answering {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Answering")
    }
}
