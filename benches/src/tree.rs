//! Trees in a local object store, read and written through the product's own cache.
//!
//! The lake has 1,000 directories of 10,000 paths (`ENTRIES` makes it smaller). It is written once and kept
//! between runs in the folder `BRAID_BENCH_DATA`. Benchmarks write to a scratch store next to it.
//!
//! *Warm* means served from the memory of this process or the machine. *Cold* means empty caches and 5 ms per
//! object store request. Each part runs in its own process, so that its memory is measured in isolation;
//! single-core parts have all their threads pinned to one core. Peak memory is the process's resident memory,
//! including the part's pending changes and caches.

mod build;
mod diff;
mod env;
mod fold;
mod fold_scattered;
mod generator;
mod lake;
mod lookup;
mod merge;
mod parts;
mod resident;
mod scan;
mod settings;
mod size;

use crate::figures::{Figure, Figures};
use settings::Settings;

pub(crate) use parts::Part;

/// Measures these parts, each in its own process. Creates the lake if it does not exist.
pub(crate) fn measure(figures: &mut Figures, parts: &[Part]) -> anyhow::Result<()> {
    parts::run_apart(Part::Lakes, figures)?;
    let mut printed = Vec::new();
    for part in parts {
        printed.extend(parts::run_apart(*part, figures)?);
    }
    across_parts(&printed, figures)
}

/// Measures one part in this process.
pub(crate) fn measure_here(figures: &mut Figures, part: Part) -> anyhow::Result<()> {
    let settings = Settings::of_environment()?;
    match part {
        Part::Lakes => lake::ensure_all(&settings),
        Part::Build => build::measure(&settings, figures),
        Part::Scan => scan::measure(&settings, figures),
        Part::Lookup => lookup::measure(&settings, figures),
        Part::Resident => resident::measure(&settings, figures),
        Part::Fold => fold::measure(&settings, figures),
        Part::FoldScattered => fold_scattered::measure(&settings, figures),
        Part::Merge => merge::measure(&settings, figures),
        Part::MergeScattered => merge::measure_scattered(&settings, figures),
        Part::Diff => diff::measure(&settings, figures),
        Part::DiffScattered => diff::measure_scattered(&settings, figures),
        Part::Size => size::measure(figures),
    }
}

/// Prints comparisons between figures of different parts.
fn across_parts(printed: &[Figure], figures: &mut Figures) -> anyhow::Result<()> {
    let number = |name: &str| printed.iter().find(|figure| figure.name == name).and_then(Figure::number);
    let pairs = [("fold_scattered_of_build", "fold_scattered_entries_per_s_per_core", "build_entries_per_s")];
    for (name, figure, floor) in pairs {
        if let (Some(figure), Some(floor)) = (number(figure), number(floor)) {
            figures.ratio(name, figure, floor)?;
        }
    }
    Ok(())
}
