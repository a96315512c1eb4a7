//! The store is copied at a random moment, and both sides then replace files and run GC.
//!
//! From the start of the copy until a take-over, no data, tree or pack may go. Afterwards the side that has taken over must get rid of
//! its garbage.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use braid_catalog::InstallationRole;
use braid_types::Reason;
use bytes::Bytes;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::time::sleep;

use super::faults::{Log, Store};
use super::installation::{Installation, OWNER_LEASE, WORKER};
use super::steps::{MAIN, User, insist};

pub(super) async fn run(seed: u64, log: Arc<Log>) {
    let (installation, mut random) = (Installation::new(seed, log).await, StdRng::seed_from_u64(seed));
    let mut original = User::new(Arc::clone(&installation), seed).await;
    original.pass_days().await;
    let rows = match seed.is_multiple_of(2) {
        true => dump_while_idle(&mut original).await,
        false => dump_during_work(&mut original, &mut random).await,
    };
    let before = files(&installation.store);
    let mut copy = original.at_copy(installation.copy(rows).await);
    copy.note("the copy starts");
    let is_whole = adopt_main(&mut copy, &before).await;
    collect_on_both(&mut original, &mut copy, is_whole).await;

    let lost: Vec<_> = before.difference(&files(&installation.store)).cloned().collect();
    assert!(lost.is_empty(), "files were deleted before a take-over: {lost:?}");
    // Before the copy started, the original may have collected a part of its history.
    let can_win = is_whole && copy.find_fault().await.is_none();
    let (mut winner, mut loser) =
        if can_win && random.random() { (copy, original) } else { (original, copy) };
    winner.note("one side takes over");
    winner.take_over().await;
    loser.check_read_only(Reason::Replaced).await;
    for slot in 0..=WORKER {
        loser.installation.kill(slot).await;
    }
    winner.check_end().await;
}

/// The copy has every token, so only the original's answer tells it from a restart.
async fn dump_while_idle(original: &mut User) -> Vec<(Bytes, Bytes)> {
    original.write(MAIN, "a").await;
    sleep(6 * OWNER_LEASE).await;
    original.installation.dump().await
}

/// The dump may have half a commit, merge or collection, or a token that is not published yet.
async fn dump_during_work(original: &mut User, random: &mut StdRng) -> Vec<(Bytes, Bytes)> {
    let installation = Arc::clone(&original.installation);
    installation.set_faults(true);
    let striking = tokio::spawn(Arc::clone(&installation).strike_nodes());
    let moment = Duration::from_millis(1 << random.random_range(5..17)).mul_f64(1.0 + random.random::<f64>());
    let dump = async {
        sleep(moment).await;
        installation.store.log.note("the store is dumped");
        installation.dump().await
    };
    let work = async {
        original.merge().await;
        original.start_gc().await;
        original.wait_for_jobs(&["gc"]).await;
    };
    let (rows, ()) = tokio::join!(dump, Box::pin(work));
    striking.abort();
    installation.set_faults(false);
    installation.store.drain().await;
    // A copy that has all tokens cannot be told from a restart while the original's nodes are paused.
    installation.restart_all().await;
    sleep(OWNER_LEASE).await;
    assert_eq!(read_role(original).await, InstallationRole::Primary, "crashes and faults need no take-over");
    rows
}

/// Takes `main` into the model. Returns `false` if the original has collected a part of it before the copy started.
async fn adopt_main(copy: &mut User, files: &BTreeSet<String>) -> bool {
    let Ok((main, tree)) = copy.read_main().await else { return false };
    copy.model.main = main;
    copy.model.main.values().chain(&tree).all(|key| files.contains(&format!("lake/sales/{key}")))
}

/// Each side turns a file that the other has into garbage. The copy goes first.
async fn collect_on_both(original: &mut User, copy: &mut User, is_whole: bool) {
    if is_whole {
        copy.write(MAIN, "kept").await;
    }
    copy.start_gc().await;
    copy.wait_for_jobs(&["gc"]).await;
    original.installation.set_faults(true);
    original.write(MAIN, "a").await;
    original.start_gc().await;
    original.wait_for_jobs(&["gc"]).await;
    original.installation.set_faults(false);
    original.installation.store.drain().await;
    original.check_main().await;
    if is_whole {
        copy.check_main().await;
    }
    assert_eq!([read_role(original).await, read_role(copy).await], [InstallationRole::Copied; 2]);
}

async fn read_role(user: &mut User) -> InstallationRole {
    insist!(user, |node, _by| braid_catalog::read_role(node.metadata.catalog(),).await).unwrap()
}

/// Returns the names of all data, trees and packs.
fn files(store: &Store) -> BTreeSet<String> {
    let buckets = store.buckets.lock();
    buckets
        .objects
        .keys()
        .filter(|name| ["/data/", "/_lakefs/", "/packs/"].iter().any(|folder| name.contains(folder)))
        .cloned()
        .collect()
}
