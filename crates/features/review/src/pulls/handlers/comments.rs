//! The handlers of the requests about comments on pull requests.

use braid_catalog::RequestContext;
use braid_catalog::extend::Comment;
use braid_service::extend::{convert, is_creator, read_size_limited_page};
use braid_service::{Caller, Service};
use braid_types::{Error, Time};
use braid_wire::{self as wire, AddComment, DeleteComment, ListComments};

use crate::pulls::comments::{insert_comment, remove_comment, scan_comments};

/// Adds a comment to a pull request.
pub(crate) async fn add_comment(
    service: &Service,
    caller: &Caller,
    AddComment { repository, pull_request_id, text, .. }: AddComment,
    by: RequestContext,
) -> Result<wire::Comment, Error> {
    Ok(shown(caller, insert_comment(&service.catalog, &repository, pull_request_id, &text, &by).await?))
}

/// Deletes one of the caller's own comments.
pub(crate) async fn delete_comment(
    service: &Service,
    _: &Caller,
    DeleteComment { repository, pull_request_id, id, .. }: DeleteComment,
    by: RequestContext,
) -> Result<(), Error> {
    remove_comment(&service.catalog, &repository, pull_request_id, &id, &by).await
}

/// Lists a page of the comments on a pull request, the oldest first.
pub(crate) async fn list_comments(
    service: &Service,
    caller: &Caller,
    request: ListComments,
) -> Result<wire::Page<wire::Comment>, Error> {
    let (repository, pull) = (&request.repository, request.pull_request_id);
    let read = |page| async move {
        let page = scan_comments(&service.catalog, repository, pull, &page).await?;
        convert::page(page, |comment| Ok(shown(caller, comment)))
    };
    let page = convert::page_request(request.page_size, request.page_token);
    read_size_limited_page(caller.message_size(), page, read).await
}

fn shown(caller: &Caller, comment: Comment) -> wire::Comment {
    let is_own = is_creator(&caller.principal, comment.creator());
    wire::Comment::new(comment.id, comment.user, comment.text, Time::from_seconds(comment.time), is_own)
}
