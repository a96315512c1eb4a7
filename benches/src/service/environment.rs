//! Settings from environment variables.

use anyhow::Context;

/// Returns the number in an environment variable, if that is set.
pub(super) fn variable(name: &str) -> anyhow::Result<Option<usize>> {
    let value = std::env::var(name).ok().map(|value| value.parse());
    value.transpose().with_context(|| format!("{name} is not a number"))
}
