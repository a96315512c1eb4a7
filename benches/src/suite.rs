//! The suites by name.

use crate::figures::Figures;
use crate::tree::Part;
use crate::{counts, range, service, tikv, tree};

/// Argument before a part's name that measures it in this process.
pub(crate) const HERE: &str = "here";

/// A group of benchmarks.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Suite {
    /// Range files in memory.
    Range,
    /// Parts of trees in a local object store.
    Tree(Vec<Part>),
    /// One of [`SERVERS`].
    Service(&'static str),
    /// The TiKV client against the protocol server from its tests.
    Tikv,
}

/// The suites that run a whole server.
const SERVERS: [&str; 16] = [
    "service",
    "merging",
    "references",
    "txn",
    "gateway",
    "express",
    "cluster",
    "history",
    "gc",
    "feed",
    "search",
    "backup",
    "inline",
    "rights",
    "erase",
    "billion",
];

/// The error for an unknown suite name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "there is no suite '{name}'; there are range, tree, {} and tikv, and tree/PART with {}",
    SERVERS.join(", "),
    parts()
)]
pub struct UnknownSuite {
    /// The requested name.
    pub name: String,
}

/// Measures the named suites, or all if none is named, and prints a line `figure NAME VALUE UNIT` for each
/// figure. `tree/PART` selects one part of the tree suite.
///
/// Files go to a temporary folder under `TMPDIR` and are removed afterwards. Trees are the exception: they
/// have `ENTRIES` entries and stay in `BRAID_BENCH_DATA` (by default in the user's cache folder) for the next
/// run. An in-memory folder provides no durability, which shows in `fdatasync_per_s`.
///
/// # Errors
/// [`UnknownSuite`] before anything is measured, or any error of a suite.
pub fn run(names: &[String]) -> anyhow::Result<()> {
    let mut figures = Figures::new(std::io::stdout());
    if let [here, name] = names
        && here == HERE
        && let Some(part) = Part::named(name)
    {
        return tree::measure_here(&mut figures, part);
    }
    counts::start()?;
    for suite in chosen(names)? {
        match suite {
            Suite::Range => range::measure(&mut figures)?,
            Suite::Tree(parts) => tree::measure(&mut figures, &parts)?,
            Suite::Service(name) => service::measure(&mut figures, name)?,
            Suite::Tikv => tikv::measure(&mut figures)?,
        }
    }
    Ok(())
}

fn chosen(names: &[String]) -> Result<Vec<Suite>, UnknownSuite> {
    if names.is_empty() {
        let trees = Suite::Tree(Part::MEASURED.to_vec());
        return Ok(
            [vec![Suite::Range, trees], SERVERS.map(Suite::Service).to_vec(), vec![Suite::Tikv]].concat()
        );
    }
    names.iter().map(|name| named(name)).collect()
}

fn named(name: &str) -> Result<Suite, UnknownSuite> {
    match name {
        "range" => Ok(Suite::Range),
        "tree" => Ok(Suite::Tree(Part::MEASURED.to_vec())),

        "tikv" => Ok(Suite::Tikv),
        _ if let Some(known) = SERVERS.into_iter().find(|known| *known == name) => Ok(Suite::Service(known)),
        _ => {
            let part = name.strip_prefix("tree/").and_then(Part::named);
            part.map(|part| Suite::Tree(vec![part])).ok_or_else(|| UnknownSuite { name: name.to_owned() })
        }
    }
}

fn parts() -> String {
    Part::MEASURED.map(Part::name).join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suites_are_chosen_by_name_and_all_without_one() {
        let chosen = |names: &[&str]| chosen(&names.iter().map(|&name| name.to_owned()).collect::<Vec<_>>());
        let trees = Suite::Tree(Part::MEASURED.to_vec());
        let all =
            [vec![Suite::Range, trees.clone()], SERVERS.map(Suite::Service).to_vec(), vec![Suite::Tikv]]
                .concat();
        assert_eq!(chosen(&[]), Ok(all));
        assert_eq!(chosen(&["service", "tree"]), Ok(vec![Suite::Service("service"), trees]));
        assert_eq!(chosen(&["tree/lookup"]), Ok(vec![Suite::Tree(vec![Part::Lookup])]));
        for unknown in ["trees", "tree/", "tree/looks", "here"] {
            assert_eq!(chosen(&["range", unknown]), Err(UnknownSuite { name: unknown.to_owned() }));
        }
    }

    #[test]
    fn a_refusal_lists_every_suite_and_part() {
        let message = UnknownSuite { name: String::new() }.to_string();
        let suites = [
            "range",
            "tree",
            "service",
            "merging",
            "references",
            "txn",
            "gateway",
            "express",
            "cluster",
            "history",
            "tikv",
        ];
        let names = suites.into_iter().chain(Part::MEASURED.map(Part::name));
        assert!(names.clone().all(|name| message.contains(name)), "{message}");
    }
}
