//! What small changes cost in repositories of 10 million to 10 billion objects (`SIZES`).
//!
//! A *real* tree has all of its entries, and is measured up to 100 million objects (`REAL`). A *thinned* tree has as many
//! descriptors, but real ranges only where the operations touch it, and is measured at every size. GC and packing run only on thinned
//! trees, because their first runs read every entry. The entries of their thin ranges are imported. In an *uploaded* tree,
//! on which only GC is measured, each is an upload of its own.
//!
//! The node is a process of its own with a memory budget of 1 GiB, over the TiKV mock and S3 without latency.

mod cost;
mod layout;
mod operations;
mod packed_move;
mod repository;
mod thin_ranges;
mod trees;

use std::time::Instant;

use anyhow::Context;

use crate::figures::Figures;
use cost::Report;
use layout::Layout;
use repository::Repository;
use trees::Kind;

pub(in crate::service) async fn measure(figures: &mut Figures) -> anyhow::Result<()> {
    let variable = |name, default: &str| std::env::var(name).unwrap_or_else(|_| default.to_owned());
    let sizes = variable("SIZES", "10M 100M 1B 10B");
    let sizes: Vec<Layout> =
        sizes.split_whitespace().map(str::parse).collect::<Result<_, _>>().context("SIZES")?;
    let largest_real: Layout = variable("REAL", "100M").parse().context("REAL")?;
    let operations = variable("OPERATIONS", "all");
    let kinds: &[Kind] = match &*operations {
        "all" => &[Kind::Real, Kind::Thinned, Kind::Uploaded],
        "gc" => &[Kind::Uploaded],
        "mv" => &[],
        other => anyhow::bail!("OPERATIONS must be 'all', 'gc' or 'mv', not '{other}'"),
    };
    let (mut report, mut failed) = (Report::new(figures), Vec::new());
    for layout in sizes {
        report.tree = format!("{layout}_{}", Kind::Thinned.name());
        if operations != "gc"
            && let Err(error) = Box::pin(packed_move::measure(&mut report, layout)).await
        {
            eprintln!("{}: {error:#}", report.tree);
            failed.push(report.tree.clone());
        }
        for &kind in
            kinds.iter().filter(|kind| **kind != Kind::Real || layout.objects <= largest_real.objects)
        {
            report.tree = format!("{layout}_{}", kind.name());
            // One failure does not cost the figures of the other trees.
            if let Err(error) = Box::pin(measure_tree(&mut report, layout, kind)).await {
                eprintln!("{}: {error:#}", report.tree);
                failed.push(report.tree.clone());
            }
        }
    }
    eprintln!("\n{}", report.table());
    anyhow::ensure!(failed.is_empty(), "not all operations succeeded on {}", failed.join(", "));
    Ok(())
}

async fn measure_tree(report: &mut Report<'_>, layout: Layout, kind: Kind) -> anyhow::Result<()> {
    let started = Instant::now();
    let repository = Box::pin(Repository::make(layout, kind)).await.context("cannot make the repository")?;
    eprintln!("{}: {} ranges, made in {:.0?}", report.tree, repository.ranges, started.elapsed());
    Box::pin(operations::measure(report, &repository, kind)).await
}
