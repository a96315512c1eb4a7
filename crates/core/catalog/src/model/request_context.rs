//! The context of a request: the caller and the request id.

use braid_types::{RequestId, StagingToken};

use crate::model::creator::UserId;
use crate::model::local_result::LocalResult;

/// The user and the id of a request that changes something.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestContext {
    /// The caller: the key id or name of a user. Contains no NUL.
    pub principal: String,
    /// The id of the request: the same for every retry of it.
    pub request: RequestId,
    /// Tells the user from others that had the name; `None` if it is no stored user, or if that was not recorded.
    pub user_id: Option<UserId>,
    /// What is known of the id, and can save storing the result of staged changes.
    pub id_use: Option<IdUse>,
}

/// A promise about the id of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum IdUse {
    /// Its client gives it to no other request. It may name the token of a layer that the client has last seen open.
    OneRequest(Option<StagingToken>),
    /// No client knows it, so only this process retries the request, with a clone of the context.
    ThisProcess(LocalResult),
}

impl RequestContext {
    /// Returns where this process keeps the result, if no other can need it.
    pub(crate) fn local_result(&self) -> Option<&LocalResult> {
        match &self.id_use {
            Some(IdUse::ThisProcess(local)) => Some(local),
            Some(IdUse::OneRequest(_)) | None => None,
        }
    }

    /// Returns the token under which the result of staged changes is stored, if that is open when they are made.
    pub(crate) fn named_token(&self) -> Option<StagingToken> {
        if let Some(IdUse::OneRequest(token)) = self.id_use { token } else { None }
    }

    /// Returns what records store beside the user's name.
    pub fn user_number(&self) -> Option<u64> {
        self.user_id.map(|id| id.number)
    }
}
