//! Reading two diffs side by side. The one that is behind seeks, so that paths which only one of them has are mostly skipped.

use braid_tree::Diff;
use braid_types::Result;

use crate::context::merge_memory::MergeMemory;

/// Two diffs, each at its next path.
pub(crate) struct DiffPair {
    diffs: [Diff; 2],
    paths: [Option<String>; 2],
}

impl DiffPair {
    pub(crate) async fn new(mut diffs: [Diff; 2]) -> Result<Self> {
        let paths = [next_from(&mut diffs[0], b"").await?, next_from(&mut diffs[1], b"").await?];
        Ok(Self { diffs, paths })
    }

    /// Returns the lower and the higher of the two paths, until one diff has ended.
    pub(crate) fn paths(&self) -> Option<[&str; 2]> {
        let [Some(left), Some(right)] = &self.paths else { return None };
        Some([left.min(right), left.max(right)])
    }

    /// Moves the diff with the lower path to its next one that is not before `from`.
    pub(crate) async fn advance(&mut self, from: &[u8]) -> Result<()> {
        let behind = usize::from(self.paths[1] < self.paths[0]);
        self.paths[behind] = next_from(&mut self.diffs[behind], from).await?;
        Ok(())
    }
}

/// Returns the paths that both diffs have. The second is not read before the first path of the first.
pub(crate) async fn common_paths(mut diffs: [Diff; 2], memory: &MergeMemory) -> Result<Vec<String>> {
    let Some(first) = next_from(&mut diffs[0], b"").await? else { return Ok(Vec::new()) };
    diffs[1].seek(first.as_bytes());
    let paths = [Some(first), next_from(&mut diffs[1], b"").await?];
    let mut pair = DiffPair { diffs, paths };
    let mut found = Vec::new();
    while let Some([low, high]) = pair.paths() {
        let from = high.to_owned();
        if low == high {
            memory.keep(1, from.len())?;
            found.push(from.clone());
        }
        pair.advance(from.as_bytes()).await?;
    }
    Ok(found)
}

/// Returns the next path of a diff that is not before `from`.
pub(crate) async fn next_from(diff: &mut Diff, from: &[u8]) -> Result<Option<String>> {
    let mut next = diff.next().await?;
    // A seek can drop what was read ahead, so it is made only if needed.
    if next.as_ref().is_some_and(|next| &next.key[..] < from) {
        diff.seek(from);
        next = diff.next().await?;
    }
    Ok(next.map(|next| String::from_utf8_lossy(&next.key).into_owned()))
}
