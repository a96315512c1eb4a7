//! Budget enforcement for the SDK's retries.

use std::sync::Arc;

use aws_sdk_s3::config::http::HttpRequest;
use aws_sdk_s3::config::interceptors::InterceptorContext;
use aws_sdk_s3::config::retry::{ClassifyRetry, RetryAction};
use aws_smithy_runtime_api::client::retries::classifiers::RetryClassifierPriority;

use super::Traffic;

/// Forbids retries that the store's budget does not allow.
#[derive(Debug, Clone)]
pub(in super::super) struct Retries(pub(in super::super) Arc<Traffic>);

impl ClassifyRetry for Retries {
    fn classify_retry(&self, _: &InterceptorContext) -> RetryAction {
        RetryAction::NoActionIndicated
    }

    fn classify_retry_v2(&self, context: &InterceptorContext, others: &RetryAction) -> RetryAction {
        // That is no sign of overload, and all requests in flight meet it at once.
        if is_skewed(context) {
            return RetryAction::transient_error();
        }
        if others.should_retry() && !self.0.allows_retry() {
            RetryAction::RetryForbidden
        } else {
            RetryAction::NoActionIndicated
        }
    }

    fn name(&self) -> &'static str {
        "retry budget"
    }

    /// Runs last, because it reviews the decisions of the other classifiers.
    fn priority(&self) -> RetryClassifierPriority {
        RetryClassifierPriority::run_after(RetryClassifierPriority::transient_error_classifier())
    }
}

/// Returns whether the store refused the time of the signature. After a wrong clock was corrected, the SDK signs once more
/// with its old offset, and does not retry that by itself.
fn is_skewed(context: &InterceptorContext) -> bool {
    let refusal = context.response().filter(|response| response.status().as_u16() == 403);
    let body = refusal.and_then(|response| response.body().bytes());
    body.is_some_and(|body| String::from_utf8_lossy(body).contains("<Code>RequestTimeTooSkewed<"))
}

/// Returns whether this request is a retry by the SDK.
pub(super) fn is_retry(request: &HttpRequest) -> bool {
    let attempt = request.headers().get("amz-sdk-request");
    attempt.is_some_and(|attempt| !attempt.starts_with("attempt=1;") && attempt.starts_with("attempt="))
}
