//! The answers to a browser's forms, which are shown after a redirect. They need no permission and no audit record, because a
//! caller gets back only what the server has already told that caller.

use braid_auth::AnswerTicket;
use braid_types::Result;

use crate::service::Service;
use crate::service::caller::Caller;

impl Service {
    /// Keeps an answer for an hour.
    pub async fn keep_answer(&self, caller: &Caller, answer: &[u8]) -> Result<AnswerTicket> {
        Ok(self.keys.keep_answer(&caller.principal.user, answer).await?)
    }

    /// Returns an answer that was kept for this caller, unless it has expired.
    pub async fn load_answer(&self, caller: &Caller, ticket: AnswerTicket) -> Result<Option<Vec<u8>>> {
        Ok(self.keys.load_answer(&caller.principal.user, ticket).await?)
    }

    /// Deletes an answer before it expires.
    pub async fn forget_answer(&self, caller: &Caller, ticket: AnswerTicket) -> Result<()> {
        Ok(self.keys.forget_answer(&caller.principal.user, ticket).await?)
    }
}
