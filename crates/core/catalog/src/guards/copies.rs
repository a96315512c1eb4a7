//! How an installation and the copies of its key-value store notice each other, before either deletes.
//!
//! A copy has every id of its original, so only what happens afterwards can tell them apart. Servers therefore draw random
//! *tokens*. Each is committed to the store first, and then *published* in one file of the object store. A server that reads a token
//! which its store lacks has found another *side*. It notes that in its store, and writes a *mark* beside the token. Whoever sees
//! the mark notes it too, and no side deletes until a take-over gives one of them a new owner id, and so new files.
//!
//! * **One store never suspects itself.** A token is published only after its commit was acknowledged, and the store is read after
//!   the file. The store keeps recent tokens, so it does not matter which node writes last, or where a process dies. For the same
//!   reason no write needs a condition. A store that has lost commits may lack the token, and is then a copy of its former self.
//! * **A side that has worked leaves the others behind.** A process publishes when it starts, before it deletes, soon after
//!   it has changed something, and when it stops.
//! * **A side that runs is never passed over.** A fresh copy knows the published token, and looks like a restart. But every process
//!   keeps reading the file, and marks when it sees the copy's first token. A process waits for that answer before its first deletion.
//! * **The mark is a file of its own,** so a token that is written at the same moment cannot replace it.
//!
//! * **A stopped original cannot answer.** So the series also has the *birthmarks* of its store, which copied files and loaded dumps lack.
//!
//! What remains is an exact image of a disk that has all that its stopped original has published. Nothing tells it from a restart or
//! a fail-over. It is the installation from then on, and the original is noticed when it starts.

use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{Code, Error, Result};
use tokio::time::{Instant, sleep_until, timeout};

use crate::context::Context;
use crate::guards::ownership::{edit_ownership, get_time_to_outlast_leases, load_ownership, read_role};
use crate::ports::owner_file::OwnerStore;
use crate::ports::token_files::TokenFiles;
use crate::primary::own_tokens::{Drawn, Occasion, OwnTokens};
use crate::record::Row;
use crate::record::ownership::{NoticedCopy, Ownership};
use crate::record::tokens::{self, Token, Tokens};
use crate::transaction::attempt::{finish, repeat_if_unknown, retry};
use crate::transaction::load::load_row;
use crate::view::Reads;

/// Time limit for one look, so that a request that hangs does not end the watch.
const LOOK_TIMEOUT: Duration = Duration::from_secs(10);
const SUBJECT: &str = "installation";

/// What the files of a series say.
enum Finding {
    /// No other side is known. The file has the token with this number, or is missing if that is 0.
    Alone(u64),
    Copied(NoticedCopy),
}

/// The result of a look.
enum CopyStanding {
    /// No other side is known. That counts only from a look after this time, if there is one.
    Alone { look_again_at: Option<Instant> },
    /// The installation deletes nothing until a take-over.
    Waiting,
}

/// Looks for copies, and publishes a token if one is due. A server calls this when it starts, and several times in each lease.
#[boxed]
pub async fn watch_copies(context: &Context) -> Result<()> {
    look_for_copies(context, Occasion::Watch).await.map(drop)
}

/// Leaves behind all copies that lack a change by this process. A server calls this when it stops.
#[boxed]
pub async fn outdate_copies(context: &Context) -> Result<()> {
    if context.own_tokens.lock().await.covers(context.role_lease.changes()) {
        return Ok(());
    }
    look_for_copies(context, Occasion::Stop).await.map(drop)
}

/// Returns whether no other side exists, as far as that can be known. A process's first call may take a little more than a lease.
#[boxed]
pub(super) async fn is_alone(context: &Context, occasion: Occasion) -> Result<bool> {
    let mut standing = look_for_copies(context, occasion).await?;
    if let CopyStanding::Alone { look_again_at: Some(time) } = standing {
        sleep_until(time).await;
        standing = look_for_copies(context, Occasion::Watch).await?;
    }
    if occasion == Occasion::Deletion {
        context.role_lease.count_change();
    }
    Ok(matches!(standing, CopyStanding::Alone { .. }))
}

async fn look_for_copies(context: &Context, occasion: Occasion) -> Result<CopyStanding> {
    let Some((store, location)) = open_token_store(context) else {
        return Ok(CopyStanding::Alone { look_again_at: None });
    };
    let late = || Err(Error::new(Code::Unavailable, SUBJECT, "a store did not answer in time"));
    let looked = timeout(LOOK_TIMEOUT, look_in(context, store, location, occasion)).await;
    looked.unwrap_or_else(|_| late()).map_err(|error| {
        let message = format!("cannot rule out that a copy of this installation exists: {error}");
        Error::new(error.code(), SUBJECT, message)
    })
}

/// Returns the object store and this server's default storage, unless no other store can name its files.
fn open_token_store(context: &Context) -> Option<(&dyn OwnerStore, &str)> {
    context.parts.storage.owners().zip(context.settings.owner_location.as_deref())
}

#[boxed]
async fn look_in(
    context: &Context,
    store: &dyn OwnerStore,
    location: &str,
    occasion: Occasion,
) -> Result<CopyStanding> {
    let (own, series) = load_series(context, location).await?;
    if own.is_standby {
        return Ok(CopyStanding::Waiting);
    }
    if let Some(copied) = &own.copied {
        // The process that noticed it may have died before it wrote the mark.
        return mark(store, copied).await.map(|()| CopyStanding::Waiting);
    }
    let (began, newest) = (Instant::now(), get_newest_seen_token(context, series.owner).await);
    let files = TokenFiles::new(store, &series.location, series.owner);
    let published = match examine_tokens(context, &files, &series).await? {
        Finding::Alone(published) => published,
        Finding::Copied(mut copied) => {
            // A mark that answers this process's first token comes from a side that was running before.
            copied.is_behind |= context.own_tokens.lock().await.awaits_answer();
            let (marked, noted) = tokio::join!(mark(store, &copied), note_copy(context, &copied));
            // From now on, writes look for a take-over.
            return marked.and(noted).and(read_role(context).await).map(|_| CopyStanding::Waiting);
        }
    };
    let mut own_tokens = context.own_tokens.lock().await;
    if own_tokens.owner != series.owner {
        return Err(changed_owner());
    }
    own_tokens.note_alone(published, began);
    // A file that was lost or set back would let an old copy pass.
    let is_due = published < newest
        || own_tokens.is_due(occasion, context.role_lease.changes(), began, context.settings.owner_lease);
    if is_due {
        publish_token(context, &mut own_tokens, &files, &series, published).await?;
    }
    Ok(CopyStanding::Alone { look_again_at: own_tokens.answered_at.filter(|time| is_due || *time > began) })
}

async fn load_series(context: &Context, location: &str) -> Result<(Ownership, Tokens)> {
    let snapshot = context.snapshot().await?;
    let own = load_ownership(&snapshot).await?;
    let series = load_tokens(&snapshot, own.id, location).await?;
    Ok((own, series))
}

/// Returns the highest number of this owner id that the process has seen published.
async fn get_newest_seen_token(context: &Context, owner: u64) -> u64 {
    let mut own_tokens = context.own_tokens.lock().await;
    if own_tokens.owner != owner {
        *own_tokens = OwnTokens::new(owner);
    }
    own_tokens.newest()
}

async fn examine_tokens(context: &Context, files: &TokenFiles<'_>, series: &Tokens) -> Result<Finding> {
    let (token, is_marked) = tokio::try_join!(files.read_token(), files.is_marked())?;
    let is_foreign = match token.filter(|token| !series.knows(*token)) {
        Some(unknown) => !has_drawn_since(context, series, unknown).await?,
        None => false,
    };
    let is_behind = is_foreign || series.are_from_elsewhere(&context.settings.birthmarks);
    Ok(match is_behind || is_marked {
        true => {
            Finding::Copied(NoticedCopy { id: series.owner, location: series.location.clone(), is_behind })
        }
        false => Finding::Alone(token.map_or(0, |token| token.number)),
    })
}

/// Returns whether another process of this store drew a token after `series` was read.
async fn has_drawn_since(context: &Context, series: &Tokens, token: Token) -> Result<bool> {
    let (_, now) = load_series(context, &series.location).await?;
    if now.owner == series.owner { Ok(now.knows(token)) } else { Err(changed_owner()) }
}

async fn publish_token(
    context: &Context,
    own_tokens: &mut OwnTokens,
    files: &TokenFiles<'_>,
    series: &Tokens,
    published: u64,
) -> Result<()> {
    let drawn = match own_tokens.unpublished.filter(|drawn| drawn.token.number > own_tokens.newest()) {
        Some(drawn) => drawn,
        None => draw_token(context, series, published).await?,
    };
    own_tokens.unpublished = Some(drawn);
    files.write_token(drawn.token).await?;
    own_tokens.note_published(drawn, Instant::now(), get_time_to_outlast_leases(context));
    Ok(())
}

/// After an unknown outcome it draws another token: one that can be read may still be lost in a fail-over.
async fn draw_token(context: &Context, series: &Tokens, published: u64) -> Result<Drawn> {
    let changes = context.role_lease.changes();
    retry(context, || async {
        let mut txn = context.begin().await?;
        let mut stored = load_tokens(&txn, load_ownership(&txn).await?.id, &series.location).await?;
        if (stored.owner, &stored.location) != (series.owner, &series.location) {
            return Err(changed_owner());
        }
        let token = stored.add(u64::from_be_bytes(context.random().bytes()), published);
        if !context.settings.birthmarks.is_empty() {
            stored.birthmarks.clone_from(&context.settings.birthmarks);
        }
        txn.put(tokens::key(), stored.to_row());
        Ok(repeat_if_unknown(finish(txn, SUBJECT).await)?.map(|()| Drawn { token, changes }))
    })
    .await
}

/// Lets rows that were moved here pass, since their former store refuses servers. If that one, which has these `birthmarks`,
/// was a copy already, this notes it and returns `true`.
pub async fn forget_birthmarks(context: &Context, birthmarks: &[String]) -> Result<bool> {
    let Some(mut series) = load_row::<Tokens>(&context.snapshot().await?, &tokens::key()).await? else {
        return Ok(false);
    };
    let is_copy = series.are_from_elsewhere(birthmarks);
    if is_copy {
        note_copy(
            context,
            &NoticedCopy { id: series.owner, location: series.location.clone(), is_behind: true },
        )
        .await?;
    }
    series.birthmarks.clear();
    context.write_rows(vec![(tokens::key(), Some(series.to_row()))]).await.map(|()| is_copy)
}

/// Stops all deletions until a take-over, unless one has ended the matter meanwhile.
async fn note_copy(context: &Context, copied: &NoticedCopy) -> Result<()> {
    edit_ownership(context, &|own| {
        if own.id == copied.id {
            let is_behind = copied.is_behind || own.copied.as_ref().is_some_and(|known| known.is_behind);
            own.copied = Some(NoticedCopy { is_behind, ..copied.clone() });
        }
    })
    .await
}

/// Gives this installation an owner id of its own if a copy may have the same. It is the first step of a take-over, and
/// changes the id only once.
#[boxed]
pub async fn part_from_copies(context: &Context) -> Result<()> {
    if let Some((store, location)) = open_token_store(context) {
        mark_copies(context, store, location).await?;
    }
    let id = u64::from_be_bytes(context.random().bytes()).max(1);
    edit_ownership(context, &|own| {
        if let Some(copied) = own.copied.clone().filter(|copied| copied.id == own.id) {
            own.add_storage(&copied.location);
            own.id = id;
        }
    })
    .await
}

/// Notes and marks a copy, also on a standby. A damaged token, and a former storage that is gone, may hide one.
async fn mark_copies(context: &Context, store: &dyn OwnerStore, location: &str) -> Result<()> {
    let (own, series) = load_series(context, location).await?;
    let files = TokenFiles::new(store, &series.location, series.owner);
    let has_moved = series.location != location;
    let copied = match examine_tokens(context, &files, &series).await {
        Ok(Finding::Alone(_)) => own.copied.filter(|copied| copied.id == own.id),
        Ok(Finding::Copied(copied)) => Some(copied),
        Err(error) if has_moved || error.code() == Code::PreconditionFailed => {
            Some(NoticedCopy { id: own.id, location: series.location.clone(), is_behind: true })
        }
        Err(error) => return Err(error),
    };
    let Some(copied) = copied else { return Ok(()) };
    note_copy(context, &copied).await?;
    // The take-over warns of a former storage that it cannot reach.
    files.mark().await.or_else(|error| if has_moved { Ok(()) } else { Err(error) })
}

/// Returns the series of an owner id. One that has not begun will be in `location`.
async fn load_tokens(reads: &dyn Reads, owner: u64, location: &str) -> Result<Tokens> {
    let stored = load_row::<Tokens>(reads, &tokens::key()).await?;
    Ok(stored.filter(|stored| stored.owner == owner).unwrap_or_else(|| Tokens::new(owner, location)))
}

async fn mark(store: &dyn OwnerStore, copied: &NoticedCopy) -> Result<()> {
    TokenFiles::new(store, &copied.location, copied.id).mark().await
}

fn changed_owner() -> Error {
    Error::new(Code::Unavailable, SUBJECT, "another server has just changed its record")
}
