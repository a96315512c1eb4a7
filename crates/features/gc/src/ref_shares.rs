//! The refs that hold the most data beyond the default branch.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{BranchRecord, Context, load_all_branches, record, scan_all, scan_rows, staged};
use braid_gc::{Holder, Holding, Holdings, Ledger, Progress};
use braid_kv::Snapshot;
use braid_tree::Record;
use braid_types::{MetarangeId, RefKind, Result};
use futures::TryStreamExt;

use crate::borrowers::tree_reader;
use crate::memory::wait_for_gc_memory;
use crate::plan::find_erased_uploads;

/// The objects of a branch or a tag whose data is an upload of the repository that the default branch does not have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RefShare {
    /// The ref's name.
    pub name: String,
    /// Whether it is a branch or a tag.
    pub kind: RefKind,
    /// The number of objects.
    pub objects: u64,
    /// Their size.
    pub bytes: u64,
}

/// A ref whose share is being counted.
struct CountedRef {
    name: String,
    kind: RefKind,
    holder: Holder,
    trees: Vec<MetarangeId>,
}

/// Returns the shares of all refs that have one, the largest first. It may write files of the ledger.
#[boxed]
pub(super) async fn measure_ref_shares(
    context: &Context,
    repository: &RepositoryRecord,
    ledger: &Ledger,
    places: Arc<[String]>,
    progress: &dyn Progress,
) -> Result<Vec<RefShare>> {
    let _memory = wait_for_gc_memory(context, progress).await?;
    let reader = tree_reader(context, repository).await?;
    let erased = find_erased_uploads(context, repository, &places);
    let mut holdings = Holdings::new(ledger, &reader, progress, places, erased);
    let mut refs = read_refs(context, repository, &mut holdings).await?;
    if refs.len() < 2 {
        return Ok(Vec::new());
    }
    refs.sort_by_key(|counted| counted.holder != Holdings::DEFAULT_BRANCH);
    for counted in &refs {
        for tree in &counted.trees {
            holdings.add_tree(counted.holder, *tree).await?;
        }
    }
    let holders: Vec<_> = refs.iter().map(|counted| counted.holder).collect();
    let held = holdings.finish(&holders).await?;
    let share =
        |(CountedRef { name, kind, .. }, Holding { objects, bytes })| RefShare { name, kind, objects, bytes };
    let mut shares: Vec<_> =
        refs.into_iter().zip(held).map(share).filter(|share| share.objects > 0).collect();
    shares.sort_unstable_by(|left, right| (right.bytes, &left.name).cmp(&(left.bytes, &right.name)));
    Ok(shares)
}

/// Adds all refs and their staged entries, and returns the refs with their trees.
async fn read_refs(
    context: &Context,
    repository: &RepositoryRecord,
    holdings: &mut Holdings<'_>,
) -> Result<Vec<CountedRef>> {
    let snapshot = context.snapshot().await?;
    let mut refs = Vec::new();
    for (name, branch) in load_all_branches(&snapshot, &repository.id).await? {
        let holder =
            if name == repository.default_branch { Holdings::DEFAULT_BRANCH } else { holdings.add_ref() };
        // One snapshot may not last for all branches, and a share need not be exact.
        add_staged(&context.snapshot().await?, &branch, holder, holdings).await?;
        let trees = branch.base.into_iter().chain(branch.layer_trees()).collect();
        refs.push(CountedRef { name: name.to_string(), kind: RefKind::Branch, holder, trees });
    }
    let snapshot = context.snapshot().await?;
    let tags = scan_all(&snapshot, record::tag::range(&repository.id, ""), |key, row| {
        Ok((record::tag::parse_key(&repository.id, key)?, record::tag::decode(row)?))
    });
    for (name, commit) in tags.await? {
        let trees = Vec::from_iter(context.load_commit(&snapshot, repository, &commit).await?.metarange);
        refs.push(CountedRef {
            name: name.to_string(),
            kind: RefKind::Tag,
            holder: holdings.add_ref(),
            trees,
        });
    }
    Ok(refs)
}

async fn add_staged(
    snapshot: &Arc<dyn Snapshot>,
    branch: &BranchRecord,
    holder: Holder,
    holdings: &mut Holdings<'_>,
) -> Result<()> {
    for token in branch.tokens() {
        let mut rows = scan_rows(snapshot, staged::range(&token));
        while let Some((key, row)) = rows.try_next().await? {
            if let Some(value) = staged::decode(&row)? {
                let record = Record { key, value };
                let entry = record.entry_view()?;
                holdings.add_staged(holder, entry.address, entry.size).await?;
            }
        }
    }
    Ok(())
}
