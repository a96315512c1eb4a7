//! Waiting for the [owner](super::owner) of a busy branch.

use std::time::Duration;

use braid_tree::Strategy;
use braid_types::{BranchName, Code, Error, RefExpression, RequestId, Result, Time};
use tokio::time::{Instant, sleep};

use super::BranchQueues;
use super::request::HeadRequest;
use crate::attempt::{finish, repeatable, retry};
use crate::branch_address::BranchAddress;
use crate::choices::Choices;
use crate::commit_text::CommitText;
use crate::operation::heads::merge::{MergeRequest, strategy_name};
use crate::record::Row;
use crate::record::turn::{self, OwnerRecord, Ticket, TicketMerge};
use crate::request_context::RequestContext;
use crate::restriction::ChangeCheck;

/// Shortest time between two reads of a branch's owner and tickets.
pub(super) const POLL: Duration = Duration::from_millis(3);
/// Time without a heartbeat after which an owner is replaced.
pub(super) const SILENCE: Duration = Duration::from_secs(2);
/// Longest wait for an owner that lives.
const PATIENCE: Duration = Duration::from_secs(20);

/// The end of a wait.
#[derive(Debug, Clone, Copy)]
pub(super) struct Waited {
    /// Whether the owner has stored the results of all requests. Otherwise the ticket must be deleted after the batch.
    pub(super) is_served: bool,
    /// Whether the owner may still make a merge that has no result.
    pub(super) is_in_doubt: bool,
}

/// Returns a request as the owner can run it: a merge without choices, by a caller who may change all paths.
fn stored_merge(request: &HeadRequest, at: &BranchAddress) -> Option<TicketMerge> {
    let merge = request.steps[0].update.as_merge().filter(|merge| merge.choices.is_empty())?;
    let is_unlimited = ChangeCheck::new(request.guard.as_deref(), &at.repository, &at.branch).is_none();
    let (by, text) = (request.request().by().clone(), merge.text.clone());
    is_unlimited.then(|| TicketMerge {
        principal: by.principal,
        request: by.request.to_string(),
        source: merge.source.text().to_owned(),
        strategy: strategy_name(merge.strategy).to_owned(),
        committer: text.committer,
        message: text.message,
        metadata: text.metadata,
        seconds: text.time.map(|time| time.seconds),
        squash: merge.squash,
        allow_empty: merge.allow_empty,
    })
}

pub(super) fn read_merge(
    stored: &TicketMerge,
    destination: &BranchName,
) -> Result<(MergeRequest, RequestContext)> {
    let TicketMerge {
        principal,
        request,
        source,
        strategy,
        committer,
        message,
        metadata,
        seconds,
        squash,
        allow_empty,
    } = stored.clone();
    let known = [Strategy::Refuse, Strategy::SourceWins, Strategy::DestWins]
        .into_iter()
        .find(|known| strategy_name(*known) == strategy);
    let merge = MergeRequest {
        source: RefExpression::parse(&source)?,
        destination: destination.clone(),
        strategy: known.ok_or_else(|| {
            Error::new(Code::UnsupportedFormat, strategy, "a ticket has an unknown strategy")
        })?,
        choices: Choices::default(),
        text: CommitText { committer, message, metadata, time: seconds.map(Time::from_seconds) },
        squash,
        allow_empty,
    };
    Ok((merge, RequestContext { principal, request: RequestId::new(request)? }))
}

impl BranchQueues {
    /// Writes a ticket for a batch, and waits until it is served, has the turn, or the owner is gone.
    pub(super) async fn ask_owner(
        &self,
        at: &BranchAddress,
        mut owner: OwnerRecord,
        requests: &[HeadRequest],
    ) -> Result<Waited> {
        let (context, key) = (&self.context, turn::ticket_key(at, self.context.holder()));
        let merges = requests
            .iter()
            .map(|request| stored_merge(request, at))
            .collect::<Option<Vec<_>>>()
            .unwrap_or_default();
        let ticket = Ticket {
            term: owner.term,
            id: u64::from_be_bytes(context.random().bytes()),
            merges,
            ..Ticket::default()
        };
        let abandoned = Waited { is_served: false, is_in_doubt: !ticket.merges.is_empty() };
        let mut txn = context.begin().await?;
        txn.put(key.clone(), ticket.to_row());
        // If it was not written, the first read shows that.
        let _ = repeatable(finish(txn, at.branch.as_str()).await)?;

        let keys: Vec<_> =
            [turn::owner_key(at), key].into_iter().chain(requests.iter().map(HeadRequest::key)).collect();
        let (begun, mut heard) = (Instant::now(), Instant::now());
        while begun.elapsed() < PATIENCE && requests.iter().any(HeadRequest::is_wanted) {
            sleep(POLL.max(begun.elapsed() / 16)).await;
            let rows = context.snapshot().await?.get_many(&keys).await?;
            if !ticket.merges.is_empty() && rows[2..].iter().all(Option::is_some) {
                return Ok(Waited { is_served: true, ..abandoned });
            }
            match rows[1].as_deref().map(Ticket::from_row).transpose()?.filter(|found| found.id == ticket.id)
            {
                Some(found) if found.has_turn => {
                    return Ok(Waited { is_served: false, is_in_doubt: found.is_in_doubt });
                }
                Some(_) => {}
                None => break,
            }
            match rows[0]
                .as_deref()
                .map(OwnerRecord::from_row)
                .transpose()?
                .filter(|found| found.term == owner.term)
            {
                Some(found) if found != owner => (owner, heard) = (found, Instant::now()),
                Some(_) if heard.elapsed() > SILENCE => {
                    return self.claim(at, Some(&owner)).await.map(|()| abandoned);
                }
                Some(_) => {}
                None => break,
            }
        }
        Ok(abandoned)
    }

    /// Deletes this process's ticket, which ends its turn.
    pub(super) async fn end_turn(&self, at: &BranchAddress) -> Result<()> {
        retry(&self.context, || async {
            let mut txn = self.context.begin().await?;
            txn.delete(turn::ticket_key(at, self.context.holder()));
            repeatable(finish(txn, at.branch.as_str()).await)
        })
        .await
    }
}
