//! Shared locks on paths that many transactions read at once, such as the source of many copies.
//!
//! The store has only exclusive locks, so transactions that rely on one path conflict with each other. After repeated
//! conflicts the path is listed in the branch's record as *shared*. Its readers then take no lock, and a writer must first
//! end the sharing. Both changes hold the fence, so every transaction commits under the list that it read.
//!
//! A path is shared at most once in an open layer, which bounds the cost of one that is also written often.

use braid_types::Result;
use bytes::Bytes;

use super::staging::StagingBranch;
use crate::context::Context;
use crate::record::branch::HotPath;
use crate::record::{self, staged};
use crate::transaction::attempt::{finish, repeat_if_unknown};
use crate::transaction::branch_state::lock_branch;
use crate::transaction::whole_fence::take_whole_fence;

/// Maximum number of hot paths of a branch. Every read of the branch fetches them.
const HOT_PATHS: usize = 16;

/// Notes a conflict over a path that a transaction only read, and shares the path if it is not the first.
pub(super) async fn note_contended_read(
    context: &Context,
    branch: &StagingBranch,
    path: &Bytes,
) -> Result<()> {
    let key = staged::key(&branch.record.open.token, path);
    if !context.contended_reads.contains_key(&key) {
        context.contended_reads.insert(key, ());
        return Ok(());
    }
    let has_room = |hot: &[HotPath]| hot.len() < HOT_PATHS && hot.iter().all(|hot| hot.path != path);
    if !has_room(&branch.record.hot_paths) {
        return Ok(());
    }
    let share = |hot: &mut Vec<HotPath>| {
        if has_room(hot) {
            hot.push(HotPath { path: path.clone(), is_shared: true });
        }
    };
    change_hot_paths(context, branch, &share).await
}

/// Ends the sharing of paths that are to be written.
pub(super) async fn unshare_paths(context: &Context, branch: &StagingBranch, paths: &[Bytes]) -> Result<()> {
    let unshare = |hot: &mut Vec<HotPath>| {
        hot.iter_mut().filter(|hot| paths.contains(&hot.path)).for_each(|hot| hot.is_shared = false);
    };
    change_hot_paths(context, branch, &unshare).await
}

/// Makes one attempt to change the list. The caller's next transaction reads whether it succeeded.
async fn change_hot_paths(
    context: &Context,
    branch: &StagingBranch,
    change: &(dyn Fn(&mut Vec<HotPath>) + Sync),
) -> Result<()> {
    let (repository, name) = (&branch.repository, &branch.at.branch);
    let mut txn = context.begin_exclusive().await?;
    let mut record = lock_branch(context, &mut *txn, repository, name).await?;
    let before = record.hot_paths.clone();
    change(&mut record.hot_paths);
    if record.hot_paths == before {
        return Ok(());
    }
    let key = record::branch::key(&repository.id, name);
    let held = take_whole_fence(&mut *txn, key.clone(), record.open).lock(context.settings.lock_wait).await?;
    held.keep_open(&mut *txn);
    txn.put(key, record.encode());
    repeat_if_unknown(finish(txn, name.as_str()).await).map(drop)
}
