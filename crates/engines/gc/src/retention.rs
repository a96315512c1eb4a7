//! Retention of commits.

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

use braid_tree::TreeId;
use braid_types::CommitId;

/// All commits of a repository.
pub type Graph = HashMap<CommitId, Node>;

/// The fields of a commit that garbage collection needs.
#[derive(Debug, Clone)]
pub struct Node {
    /// Its parents.
    pub parents: Vec<CommitId>,
    /// Greater than that of each parent.
    pub generation: u32,
    /// The later of its date and the time at which it was made, in Unix seconds.
    pub time: i64,
    /// Its tree.
    pub tree: TreeId,
}

/// The retention policy. Times are Unix seconds.
#[derive(Debug, Clone, Default)]
pub struct Policy {
    /// Heads of branches, each with the time from which all states of the branch are kept.
    pub branches: Vec<(i64, CommitId)>,
    /// The commits that branches have left within their periods, also branches that are deleted.
    pub former_heads: Vec<FormerHead>,
    /// The retention cutoff for commits that are not in any branch's first-parent history.
    pub default_since: i64,
    /// Commits that are kept regardless of age.
    pub pinned: Vec<CommitId>,
    /// Set while a period reaches back to a time from which the moves of refs are not known.
    pub doubt: Option<Doubt>,
}

/// A commit that was the head of a branch.
#[derive(Debug, Clone, Copy)]
pub struct FormerHead {
    /// The time from which all states of that branch are kept.
    pub since: i64,
    /// The commit.
    pub commit: CommitId,
}

/// Keeps the commits that a branch with the longest period may have left unnoticed: all that are old enough, except those in the
/// first-parent history of such a branch.
#[derive(Debug, Clone, Copy)]
pub struct Doubt {
    /// Later commits were left only by known moves.
    pub made_until: i64,
    /// The beginning of the longest period.
    pub longest_since: i64,
}

impl Policy {
    /// Returns the commits that are kept. The merge bases of any two of them are kept too, so that they can still be merged.
    pub fn retained(self, graph: &Graph) -> HashSet<CommitId> {
        let former_heads = self.former_heads.iter().map(|head| (head.since, head.commit));
        let mut kept = states_since(graph, self.branches.iter().copied().chain(former_heads).collect());
        let on_branches = first_parent_histories(graph, self.branches.iter().map(|(_, head)| *head));
        if let Some(Doubt { made_until, longest_since }) = self.doubt {
            let longest = self.branches.iter().filter(|(since, _)| *since <= longest_since);
            let certain = first_parent_histories(graph, longest.map(|(_, head)| *head));
            let old = graph.iter().filter(|(_, node)| node.time <= made_until).map(|(id, _)| *id);
            kept.extend(old.filter(|id| !certain.contains(id)));
        }
        for (id, node) in graph {
            let is_initial = node.parents.is_empty() && node.tree.is_none();
            if is_initial || (node.time > self.default_since && !on_branches.contains(id)) {
                kept.insert(*id);
                kept.extend(node.parents.first());
            }
        }
        kept.extend(self.pinned);
        add_merge_bases(graph, &mut kept);
        kept
    }
}

/// Returns these heads, and those of their first parents that were replaced after the time that comes with the head.
fn states_since(graph: &Graph, mut heads: Vec<(i64, CommitId)>) -> HashSet<CommitId> {
    let mut kept = HashSet::new();
    let mut walked = HashSet::new();
    // The longest retention first: a later walk can stop where it meets an earlier one.
    heads.sort_unstable();
    for (since, head) in heads {
        // A state lasts until the next commit is made.
        let mut replaced = i64::MAX;
        for (id, node) in first_parents(graph, head) {
            if replaced.max(node.time) > since {
                kept.insert(id);
            }
            if !walked.insert(id) {
                break;
            }
            replaced = node.time;
        }
    }
    kept
}

fn first_parent_histories(graph: &Graph, heads: impl Iterator<Item = CommitId>) -> HashSet<CommitId> {
    let mut found = HashSet::new();
    for head in heads {
        for (id, _) in first_parents(graph, head) {
            if !found.insert(id) {
                break;
            }
        }
    }
    found
}

/// Raises the time of each commit to that of its ancestors, since it cannot have been made before them. Dates after
/// `now` tell nothing.
pub fn raise_times(graph: &mut Graph, now: i64) {
    let mut order: Vec<_> = graph.iter_mut().collect();
    order.sort_unstable_by_key(|(_, node)| node.generation);
    let mut earliest = HashMap::with_capacity(order.len());
    for (id, node) in order {
        let of_parents = node.parents.iter().filter_map(|parent| earliest.get(parent)).copied();
        let time = of_parents.chain((node.time <= now).then_some(node.time)).max().unwrap_or(i64::MIN);
        node.time = node.time.max(time);
        earliest.insert(*id, time);
    }
}

fn first_parents(graph: &Graph, head: CommitId) -> impl Iterator<Item = (CommitId, &Node)> {
    let find = |id: &CommitId| Some((*id, graph.get(id)?));
    std::iter::successors(find(&head), move |(_, node)| find(node.parents.first()?))
}

/// Adds merge bases to `kept`. A commit can be a merge base only if more kept commits descend from it than
/// from any one of its children.
pub(crate) fn add_merge_bases(graph: &Graph, kept: &mut HashSet<CommitId>) {
    let mut order: Vec<_> = graph.iter().collect();
    order.sort_unstable_by_key(|(_, node)| Reverse(node.generation));
    let (mut reached, mut bits) = (HashMap::<CommitId, Descendants>::new(), 0);
    for (id, node) in order {
        let mut descendants = reached.remove(id).unwrap_or_default();
        if descendants.count() > descendants.most_of_a_child {
            kept.insert(*id);
        }
        // A commit whose parents are all kept has no merge base that they do not have.
        if kept.contains(id) && node.parents.iter().any(|parent| !kept.contains(parent)) {
            descendants.insert(bits);
            bits += 1;
        }
        for parent in &node.parents {
            reached.entry(*parent).or_default().add_child(&descendants);
        }
    }
}

/// The kept commits that descend from a commit, as a bit set.
#[derive(Default)]
struct Descendants {
    words: Vec<u64>,
    most_of_a_child: u32,
}

impl Descendants {
    fn count(&self) -> u32 {
        self.words.iter().map(|word| word.count_ones()).sum()
    }

    /// Inserts a bit, which must be greater than all earlier ones.
    fn insert(&mut self, bit: usize) {
        self.words.resize(bit / 64 + 1, 0);
        self.words[bit / 64] |= 1 << (bit % 64);
    }

    fn add_child(&mut self, child: &Self) {
        self.words.resize(self.words.len().max(child.words.len()), 0);
        self.words.iter_mut().zip(&child.words).for_each(|(word, more)| *word |= more);
        self.most_of_a_child = self.most_of_a_child.max(child.count());
    }
}

#[cfg(test)]
mod tests {
    use braid_types::MetarangeId;
    use proptest::collection::vec;

    use super::*;

    fn id(number: u8) -> CommitId {
        CommitId::from_bytes([number; 32])
    }

    /// Commit `n` has the time `n`.
    fn retained(parents: &[Vec<u8>], policy: Policy) -> Vec<u8> {
        let node = |(number, parents): (u8, &Vec<u8>)| {
            let (parents, tree) =
                (parents.iter().copied().map(id).collect(), Some(MetarangeId::from_bytes([0; 32])));
            (id(number), Node { parents, generation: number.into(), time: number.into(), tree })
        };
        let kept = policy.retained(&(0..).zip(parents).map(node).collect());
        (0..parents.len() as u8).filter(|number| kept.contains(&id(*number))).collect()
    }

    /// ```text
    /// 0 - 1 - 2 - 4 - 6 - 8  main
    ///      \
    ///       3 - 5 - 7
    /// ```
    #[test]
    fn branches_keep_their_states_since_a_time_and_their_merge_base() {
        let parents = [vec![], vec![0], vec![1], vec![1], vec![2], vec![3], vec![4], vec![5], vec![6]];
        let kept = |branches, default_since, pinned| {
            retained(&parents, Policy { branches, default_since, pinned, ..Policy::default() })
        };
        assert_eq!(kept(vec![(5, id(8))], 9, vec![]), [4, 6, 8]);
        assert_eq!(kept(vec![(9, id(8)), (6, id(8))], 9, vec![id(2)]), [2, 6, 8]);
        assert_eq!(kept(vec![(9, id(8)), (9, id(7))], 0, vec![]), [1, 7, 8]);
        assert_eq!(kept(vec![(9, id(8))], 6, vec![]), [1, 5, 7, 8]);
    }

    /// ```text
    /// 0 - 1 - 2 - 6      main
    ///      \
    ///       3 - 4 - 5    what it had before a reset
    /// ```
    #[test]
    fn what_a_branch_has_left_or_may_have_left_is_kept() {
        let parents = [vec![], vec![0], vec![1], vec![1], vec![3], vec![4], vec![2]];
        let main = Policy { branches: vec![(7, id(6))], default_since: 9, ..Policy::default() };
        let left = |since| Policy { former_heads: vec![FormerHead { since, commit: id(5) }], ..main.clone() };
        assert_eq!(retained(&parents, main.clone()), [6]);
        assert_eq!(retained(&parents, left(7)), [1, 5, 6]);
        assert_eq!(retained(&parents, left(4)), [1, 4, 5, 6]);
        let doubted =
            |longest_since| Policy { doubt: Some(Doubt { made_until: 4, longest_since }), ..main.clone() };
        assert_eq!(retained(&parents, doubted(7)), [1, 3, 4, 6]);
        assert_eq!(retained(&parents, doubted(6)), [0, 1, 2, 3, 4, 6], "a deleted branch has a longer rule");
    }

    #[test]
    fn a_date_in_the_past_or_the_future_expires_no_other_commit() {
        let times = [1, 99, 2, 3, 8, 0, 0];
        let node = |(number, time): (u8, i64)| {
            let parents = number.checked_sub(1).map(id).into_iter().collect();
            (
                id(number),
                Node {
                    parents,
                    generation: number.into(),
                    time,
                    tree: Some(MetarangeId::from_bytes([0; 32])),
                },
            )
        };
        let mut graph: Graph = (0..).zip(times).map(node).collect();
        raise_times(&mut graph, 10);
        let kept =
            Policy { branches: vec![(5, id(6))], default_since: 5, ..Policy::default() }.retained(&graph);
        assert_eq!(kept, [0, 1, 3, 4, 5, 6].map(id).into());
    }

    proptest::proptest! {
        #[test]
        fn all_merge_bases_of_kept_commits_are_kept(drawn in vec(vec(0..255_u8, 1..3), 24), pinned in vec(0..25_u8, 1..6)) {
            let (mut parents, mut ancestors) = (vec![vec![]], vec![1_u32]);
            for (number, drawn) in (1..).zip(drawn) {
                let own: Vec<u8> = drawn.iter().map(|parent| parent % number).collect();
                ancestors.push(own.iter().fold(1 << number, |all, parent| all | ancestors[usize::from(*parent)]));
                parents.push(own);
            }
            let pinned = pinned.into_iter().map(id).collect();
            let kept = retained(&parents, Policy { default_since: 99, pinned, ..Policy::default() });
            for (left, right) in kept.iter().flat_map(|left| kept.iter().map(move |right| (*left, *right))) {
                let common = ancestors[usize::from(left)] & ancestors[usize::from(right)];
                let members = |set: u32| (0..25_u8).filter(move |number| set >> number & 1 == 1);
                let older = members(common).fold(0, |all, one| all | (ancestors[usize::from(one)] ^ (1 << one)));
                assert!(members(common & !older).all(|base| kept.contains(&base)), "{left}, {right}");
            }
        }
    }
}
