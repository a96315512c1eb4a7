//! Comments on pull requests.

use braid_catalog::{Comment, RequestContext};

use super::Service;
use super::call::{Reply, call};
use super::requests::{AddComment, DeleteComment, ListComments};
use crate::caller::Caller;

impl Service {
    /// Adds a comment to a pull request.
    pub fn add_comment<'a>(&'a self, caller: &'a Caller, request: AddComment) -> Reply<'a, ()> {
        let call = call!("grpc.pull.add_comment", request.repository)
            .about(format!("pull request {}", request.pull));
        let handle = move |AddComment { repository, pull, text }, by: RequestContext| async move {
            self.catalog.add_comment(&repository, pull, &text, &by).await
        };
        self.write(caller, call, request, handle)
    }

    /// Deletes one of the caller's own comments.
    pub fn delete_comment<'a>(&'a self, caller: &'a Caller, request: DeleteComment) -> Reply<'a, ()> {
        let call = call!("grpc.pull.delete_comment", request.repository)
            .about(format!("pull request {}", request.pull));
        let handle = move |DeleteComment { repository, pull, id }, by: RequestContext| async move {
            self.catalog.delete_comment(&repository, pull, &id, &by).await
        };
        self.write(caller, call, request, handle)
    }

    /// Lists the comments on a pull request, the oldest first.
    pub fn list_comments<'a>(&'a self, caller: &'a Caller, request: ListComments) -> Reply<'a, Vec<Comment>> {
        let call = call!("grpc.pull.list_comments", request.repository);
        self.read(caller, call, request, move |ListComments { repository, pull }| async move {
            self.catalog.comments(&repository, pull).await
        })
    }
}
