//! Comments on pull requests. Each is a row of its own, so that they never conflict.

use braid_boxed::boxed;
use braid_catalog::extend::{
    CheckKey, Comment, Context, Row, StoredRequestResult, load_repository, scan_all,
};
use braid_catalog::{Page, PageRequest, RequestContext};
use braid_kv::ScanOptions;
use braid_types::{Code, Error, PullId, RepositoryName, Result, Time, xid};

use super::reviews::check_room;
use crate::pulls::load_pull;

/// Maximum size of a comment.
const COMMENT_BYTES: usize = 16 << 10;

/// Adds a comment to a pull request, which need not be open.
#[boxed]
pub(crate) async fn insert_comment(
    context: &Context,
    name: &RepositoryName,
    pull: PullId,
    text: &str,
    by: &RequestContext,
) -> Result<Comment> {
    if text.trim().is_empty() || text.len() > COMMENT_BYTES {
        let message = format!("a comment needs some text, and has at most {COMMENT_BYTES} bytes");
        return Err(Error::new(Code::InvalidArgument, "text", message));
    }
    let request = by.of("add comment", &[name.as_str(), &pull.to_string(), text]);
    let id = comment_id(context.now(), context.random().bytes());
    let with_id = |id: [u8; 12]| Comment {
        id: xid::encode(id),
        user: by.principal.clone(),
        user_id: by.user_number(),
        text: text.to_owned(),
        time: seconds_of(id),
    };
    let comment = &with_id(id);
    context
        .write(&request, name, name.as_str(), &|txn, _, repository| {
            Box::pin(async move {
                let pull = load_pull(txn, &repository, pull).await?.id;
                let key = CheckKey::Comment.key(&repository.id, &[pull.as_bytes(), comment.id.as_bytes()]);
                check_room(txn, CheckKey::Comment.range(&repository.id, &[pull.as_bytes()]), &key).await?;
                txn.put(key, comment.to_row());
                Ok(StoredRequestResult::Comment(id))
            })
        })
        .await?
        .comment()
        .map(with_id)
}

/// Deletes one of the caller's own comments.
#[boxed]
pub(crate) async fn remove_comment(
    context: &Context,
    name: &RepositoryName,
    pull: PullId,
    id: &str,
    by: &RequestContext,
) -> Result<()> {
    let request = by.of("delete comment", &[name.as_str(), &pull.to_string(), id]);
    context
        .write(&request, name, name.as_str(), &|txn, _, repository| {
            Box::pin(async move {
                let pull = load_pull(txn, &repository, pull).await?;
                let range = CheckKey::Comment.range(&repository.id, &[pull.id.as_bytes()]);
                let comments = scan_all(txn, range, |_, row| Comment::from_row(row)).await?;
                if !comments
                    .iter()
                    .any(|comment| comment.id == id && comment.creator().is(&by.principal, by.user_id))
                {
                    let message =
                        format!("pull request {} has no such comment by '{}'", pull.label(), by.principal);
                    return Err(Error::new(Code::InvalidArgument, "comment", message));
                }
                txn.delete(CheckKey::Comment.key(&repository.id, &[pull.id.as_bytes(), id.as_bytes()]));
                Ok(StoredRequestResult::Done)
            })
        })
        .await
        .map(drop)
}

/// Returns a page of the comments on a pull request, the oldest first. A token is the id of a comment.
#[boxed]
pub(crate) async fn scan_comments(
    context: &Context,
    name: &RepositoryName,
    pull: PullId,
    page: &PageRequest,
) -> Result<Page<Comment>> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, name).await?;
    let pull = load_pull(&snapshot, &repository, pull).await?.id;
    let all = CheckKey::Comment.range(&repository.id, &[pull.as_bytes()]);
    let range = all.after(&[&all.start, page.token.as_bytes()].concat());
    let rows = snapshot.scan(&range, ScanOptions::first(page.limit() + 1)).await?;
    let items =
        rows.iter().take(page.limit()).map(|(_, row)| Comment::from_row(row)).collect::<Result<Vec<_>>>()?;
    let next_token =
        items.last().filter(|_| rows.len() > items.len()).map(|last| last.id.clone()).unwrap_or_default();
    Ok(Page { items, next_token })
}

fn comment_id(time: Time, random: [u8; 6]) -> [u8; 12] {
    let millis = time.since(Time::default()).as_millis() as u64;
    let mut id = [0; 12];
    id[..6].copy_from_slice(&millis.to_be_bytes()[2..]);
    id[6..].copy_from_slice(&random);
    id
}

/// Returns the time in an id, in Unix seconds.
fn seconds_of(id: [u8; 12]) -> i64 {
    id[..6].iter().fold(0_i64, |millis, byte| (millis << 8) | i64::from(*byte)) / 1000
}
