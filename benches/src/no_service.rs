//! The suites of the whole server, where this program is built without it.

use crate::figures::Figures;

pub(crate) fn measure(_: &mut Figures) -> anyhow::Result<()> {
    anyhow::bail!("this program is built without its feature 'service'")
}

pub(crate) fn measure_transactions(figures: &mut Figures) -> anyhow::Result<()> {
    measure(figures)
}

pub(crate) fn measure_merging(figures: &mut Figures) -> anyhow::Result<()> {
    measure(figures)
}

pub(crate) fn measure_references(figures: &mut Figures) -> anyhow::Result<()> {
    measure(figures)
}

pub(crate) fn measure_express(figures: &mut Figures) -> anyhow::Result<()> {
    measure(figures)
}

pub(crate) fn measure_gateway(figures: &mut Figures) -> anyhow::Result<()> {
    measure(figures)
}

pub(crate) fn measure_cluster(figures: &mut Figures) -> anyhow::Result<()> {
    measure(figures)
}

pub(crate) fn measure_history(figures: &mut Figures) -> anyhow::Result<()> {
    measure(figures)
}

pub(crate) fn run_role(_: &str) -> anyhow::Result<()> {
    measure(&mut Figures::new(std::io::sink()))
}
