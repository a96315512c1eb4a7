//! The merge bases that squashes make. A squash counts as a merge of its source, so the next merge of that branch compares with it.

use std::collections::{HashMap, HashSet};

use braid_types::CommitId;

use crate::retention::{Graph, add_merge_bases};

/// Adds to `kept` the merge bases of kept commits if each squash has its source as a further parent. `squashes` maps one to the other.
pub fn add_bases_of_squashes(
    graph: &Graph,
    squashes: &HashMap<CommitId, CommitId>,
    kept: &mut HashSet<CommitId>,
) {
    if squashes.is_empty() {
        return;
    }
    let mut linked = graph.clone();
    for (squash, source) in squashes.iter().filter(|(_, source)| graph.contains_key(source)) {
        if let Some(node) = linked.get_mut(squash) {
            node.parents.push(*source);
        }
    }
    renumber(&mut linked);
    add_merge_bases(&linked, kept);
}

/// Makes each generation greater than those of the commit's parents again.
fn renumber(graph: &mut Graph) {
    let mut generations = HashMap::<CommitId, u32>::with_capacity(graph.len());
    let mut waiting: Vec<CommitId> = graph.keys().copied().collect();
    while let Some(&id) = waiting.last() {
        let parents = graph[&id].parents.iter().filter(|parent| graph.contains_key(parent));
        match parents.clone().find(|parent| !generations.contains_key(parent)) {
            Some(parent) => waiting.push(*parent),
            None => {
                let highest = parents.map(|parent| generations[parent]).max();
                generations.insert(id, highest.unwrap_or(0) + 1);
                waiting.pop();
            }
        }
    }
    for (id, node) in graph {
        node.generation = generations[id];
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Node;

    /// ```text
    /// 0 - 5 - 6            main, where 5 is a squash of 3
    ///  \
    ///   1 - 2 - 3 - 4      job
    /// ```
    #[test]
    fn the_source_of_a_squash_is_kept_while_its_branch_is() {
        let id = |number| CommitId::from_bytes([number; 32]);
        let node = |(number, parent, generation): (u8, Option<u8>, u32)| {
            (
                id(number),
                Node { parents: parent.map(id).into_iter().collect(), generation, time: 0, tree: None },
            )
        };
        let job = (1..5).map(|number| (number, Some(number - 1), u32::from(number) + 1));
        let graph = job.chain([(0, None, 1), (5, Some(0), 2), (6, Some(5), 3)]).map(node).collect();
        for (heads, expected) in [(&[4, 6][..], &[3, 4, 6][..]), (&[2, 6], &[2, 6]), (&[6], &[6])] {
            let mut kept = heads.iter().copied().map(id).collect();
            add_bases_of_squashes(&graph, &[(id(5), id(3))].into(), &mut kept);
            assert_eq!(kept, expected.iter().copied().map(id).collect());
        }
    }
}
