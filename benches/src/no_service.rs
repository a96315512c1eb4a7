//! A stub for the server suites in builds without the server.

use crate::figures::Figures;

pub(crate) fn measure(_: &mut Figures, _: &str) -> anyhow::Result<()> {
    anyhow::bail!("this program is built without its feature 'service'")
}
