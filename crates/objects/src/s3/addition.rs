//! Extra headers and query parameters for requests.

use aws_sdk_s3::config::interceptors::BeforeTransmitInterceptorContextMut;
use aws_sdk_s3::config::{ConfigBag, Intercept, RuntimeComponents};
use aws_sdk_s3::error::BoxError;

const PAYER: (&str, &str) = ("x-amz-request-payer", "requester");

/// A name and value that are added to each request.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Addition {
    /// As a header.
    Header((&'static str, &'static str)),
    /// As a query parameter, so that the sender need not add a header.
    Parameter((&'static str, &'static str)),
}

impl Addition {
    /// Requester pays, which many public data sets require. Other buckets ignore it.
    pub(crate) const REQUESTER_PAYS: Self = Self::Header(PAYER);
    /// The same in a URL.
    pub(crate) const URL_REQUESTER_PAYS: Self = Self::Parameter(PAYER);
    /// Requests the object's checksum in the response.
    pub(crate) const URL_WITH_CHECKSUM: Self = Self::Parameter(("x-amz-checksum-mode", "ENABLED"));
}

impl Intercept for Addition {
    fn name(&self) -> &'static str {
        "Addition"
    }

    fn modify_before_signing(
        &self,
        context: &mut BeforeTransmitInterceptorContextMut<'_>,
        _: &RuntimeComponents,
        _: &mut ConfigBag,
    ) -> Result<(), BoxError> {
        let request = context.request_mut();
        match *self {
            Self::Header((name, value)) => {
                request.headers_mut().insert(name, value);
            }
            Self::Parameter((name, value)) => {
                let separator = if request.uri().contains('?') { '&' } else { '?' };
                let uri = format!("{}{separator}{name}={value}", request.uri());
                request.set_uri(uri)?;
            }
        }
        Ok(())
    }
}
