//! The work of a busy branch's owner for other processes.

use braid_boxed::boxed;
use braid_types::Result;
use bytes::Bytes;

use super::Catalog;
use crate::operation::forwarding::message::{Call, Outcome, Reply, SentCommit, Work};
use crate::operation::forwarding::sent_commits::pick_commits_to_send;
use crate::operation::forwarding::{declined, elsewhere};
use crate::record::branch_owner::{self, Term};

impl Catalog {
    /// Serves a message that another process has sent through its [`Peers`](crate::Peers), and returns the reply. It checks no
    /// permissions, so the sender must be known to belong to this installation.
    #[boxed]
    pub async fn serve_peer(&self, message: Bytes) -> Bytes {
        match self.serve_call(message).await {
            Ok((outcome, commits)) => Reply::write(Ok(outcome), commits),
            Err(error) => Reply::write(Err(error), Vec::new()),
        }
    }

    async fn serve_call(&self, message: Bytes) -> Result<(Vec<u8>, Vec<SentCommit>)> {
        let mut call = Call::read(message)?;
        let at = call.branch()?;
        let ownership = self.context.owners.of(&at);
        if !ownership.is_own(call.term) {
            // Others can read the row of a new owner before that has heard of its own commit.
            drop(ownership.election.lock().await);
        }
        if !ownership.is_own(call.term) {
            return Err(elsewhere());
        }
        let _serving = ownership.owner.subscribe();
        let term = Term { key: branch_owner::key(&at), number: call.term };
        let mut commits = Vec::new();
        let result = match call.work.take().ok_or_else(declined)? {
            Work::Merge(merge) => {
                self.heads.merge_forwarded(&at, *merge, &call.by()?, term).await.map(|made| {
                    commits = pick_commits_to_send(&self.context, &at.repository, made);
                    made.write()
                })
            }
            Work::Restructure(change) => {
                self.structure.run_forwarded(&at, *change, &call.by()?, term).await.map(Outcome::write)
            }
            Work::BeginTurn(id) => {
                ownership.give_turn(call.term, id, self.heads.reserve([&at])).await.map(Outcome::write)
            }
            Work::EndTurn(id) => {
                ownership.end_turn(id);
                Ok(Vec::new())
            }
        };
        ownership.note_use();
        Ok((result?, commits))
    }
}
