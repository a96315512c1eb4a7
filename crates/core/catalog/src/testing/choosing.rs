//! Conflicts that strategies and choices resolve.

use braid_tree::Side as MergeSide;
use braid_types::PathPattern;

use crate::model::choices::Choices;
use crate::operation::merge::conflicts::MergeConflicts;

pub fn choices(choices: &[(&str, MergeSide)]) -> Choices {
    let choice = |(pattern, side): &(&str, MergeSide)| (PathPattern::new(*pattern).unwrap(), *side);
    Choices::new(choices.iter().map(choice).collect())
}

pub async fn listed(mut conflicts: MergeConflicts) -> Vec<String> {
    let mut paths = Vec::new();
    while let Some(conflict) = conflicts.next().await.unwrap() {
        paths.push(conflict.path.to_string());
    }
    paths
}
