//! Calls that a server refuses although their credentials have been renewed.
//!
//! A server ends a stream or a waiting request when the credentials that began it expire. With newer credentials that is only an
//! interruption, so it becomes a retryable error, after which calls and streams go on as they do after a lost node.

use std::future::Future;

use braid_types::{Code, Error, Reason};

use crate::client::Client;
use crate::credentials::Proof;

impl Client {
    /// Makes an attempt with the present credentials. If they are refused and have been renewed, it makes one more at once, unless
    /// the first may have had an effect: only the caller knows whether such a call can be repeated.
    pub(crate) async fn attempt_with_proof<T, F>(
        &self,
        attempt: impl Fn(Option<Proof>) -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Error>>,
    {
        let mut may_repeat = true;
        loop {
            let sent = self.credentials().map(|credentials| credentials.load_proof(self.clock()));
            match attempt(sent.clone()).await.map_err(|error| self.check_renewal(sent.as_ref(), error)) {
                Err(error) if may_repeat && is_renewal(&error) && !error.may_have_happened() => {
                    may_repeat = false;
                }
                ended => return ended,
            }
        }
    }

    /// Returns the error of a call that was `sent` with this proof, or a retryable one if a newer proof can help.
    pub(crate) fn check_renewal(&self, sent: Option<&Proof>, error: Error) -> Error {
        let is_renewed = error.code() == Code::Unauthenticated
            && self
                .credentials()
                .zip(sent)
                .is_some_and(|(credentials, sent)| credentials.is_renewed_since(sent));
        if !is_renewed {
            return error;
        }
        let message =
            format!("{}; the credentials have been renewed, so repeat the request", error.message());
        let renewal =
            Error::new(Code::Unavailable, "authorization", message).with_reason(Reason::CredentialsRenewed);
        if error.may_have_happened() { renewal.that_may_have_happened() } else { renewal }
    }
}

pub(crate) fn is_renewal(error: &Error) -> bool {
    error.reason() == Some(Reason::CredentialsRenewed)
}
