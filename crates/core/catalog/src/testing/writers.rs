//! Who a commit names as its writers.

use braid_types::CommitId;

use crate::model::request_context::RequestContext;
use crate::model::writers::list_writers;
use crate::operation::read::stat::load_created_commit;
use crate::scope::SystemScope;
use crate::testing::lake::*;

impl Lake {
    pub fn by_user(&self, user: &str) -> RequestContext {
        RequestContext { principal: user.to_owned(), ..self.by() }
    }

    pub async fn put_as(&self, user: &str, on: &str, at: &str) {
        self.catalog
            .stage(&SystemScope, &repo(), &branch(on), &[put(at, user)], &self.by_user(user))
            .await
            .unwrap();
    }

    /// Returns the writers beside the committer.
    pub async fn other_writers(&self, id: CommitId) -> Vec<String> {
        let commit = load_created_commit(&self.catalog, &repo(), id).await.unwrap();
        list_writers(&commit).into_iter().filter(|user| *user != commit.committer).collect()
    }
}
