//! Packing after `mv` of a tenth of the objects, on thinned trees.
//!
//! A real move would put the entries of the thin ranges into a few full ones. So the moved tree is generated too, with as many ranges as
//! before. Packing sees only trees, and cannot tell the difference. It would fail if it read the whole directory, which is not stored.

use super::cost::{Cost, Report};
use super::layout::Layout;
use super::repository::Repository;
use super::thin_ranges::ThinRanges;

const ROUNDS: usize = 5;

/// Moves the table back and forth, and packs each move on a new node.
pub(super) async fn measure(report: &mut Report<'_>, layout: Layout) -> anyhow::Result<()> {
    let repository = Box::pin(Repository::empty(layout)).await?;
    let (node, calls) = repository.new_node().await?;
    let mut trees = Vec::new();
    for is_moved in [true, false] {
        let layout = Layout { is_moved, ..layout };
        let writer = calls.tree_writer(&repository.cluster, layout)?;
        trees.push(writer.thinned(&mut ThinRanges::new(layout)).await?.0);
    }
    calls.commit_tree(trees[1]).await?;
    calls.pack().await?;
    drop(node);
    let mut costs = Vec::new();
    for tree in trees.into_iter().cycle().take(ROUNDS) {
        let (node, calls) = repository.new_node().await?;
        calls.commit_tree(tree).await?;
        drop(node);
        let (node, calls) = repository.new_node().await?;
        costs.push(Cost::of(&node, &repository.cluster.s3, Box::pin(calls.pack())).await?);
    }
    report.add("pack_after_mv", &costs, 1)
}
