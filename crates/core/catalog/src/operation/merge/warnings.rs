//! The warnings of a merge.
//!
//! A commit records that it has one, but names no path, because its readers may not be allowed to see it. The paths are found
//! again from the commit. So a retried, forwarded or previewed request learns of them too, and no other merge pays for that.

use braid_boxed::boxed;
use braid_packs::{Link, LinkKind};
use braid_policy::PathFilter;
use braid_tree::{Strategy, hides_directory, lookup};
use braid_types::{BranchName, Commit, CommitId, MOVES_KEY, RepositoryName, Result, ShellWord};

use super::doubts::moves::LeftBehind;
use super::doubts::{Doubt, Doubts, describe};
use super::followed_moves::FollowedMoves;
use super::rows::RowDecisions;
use super::scan::{Findings, scan};
use super::sides::{MergeRules, Sides};
use super::{Decisions, Merger};
use crate::context::Context;
use crate::graph::UndoneMerge;
use crate::model::choices::Choices;
use crate::model::commit_text::CommitText;
use crate::operation::history::merge_base::{MergeBase, create_base_builder};
use crate::ports::table_merge::Trees;
use crate::transaction::load::load_repository;

/// The metadata keys of the warnings. The first two have the ids of the base and of the source, and the last those of the
/// [`UndoneMerge`].
const DOUBTS_KEY: &str = ".braid.merge.doubts";
const LEFT_BEHIND_KEY: &str = ".braid.merge.left-behind";
const UNDONE_KEY: &str = ".braid.merge.undone";

/// Number of warnings of one kind that name a path.
const NAMED: usize = 5;

/// The warnings for one caller about one branch.
pub(crate) struct Warnings<'a> {
    repository: &'a RepositoryName,
    branch: &'a BranchName,
    visible: &'a PathFilter,
    pub(crate) texts: Vec<String>,
}

impl<'a> Warnings<'a> {
    pub(crate) fn new(
        visible: &'a PathFilter,
        repository: &'a RepositoryName,
        branch: &'a BranchName,
    ) -> Self {
        Self { repository, branch, visible, texts: Vec::new() }
    }

    /// Returns a path of the branch as a word of a command.
    fn address(&self, path: &str) -> String {
        ShellWord(&format!("braid://{}/{}/{path}", self.repository, self.branch)).to_string()
    }

    /// Adds the first warnings of one kind. `unnamed` stands for the others, and for those that the caller may not see.
    fn add(&mut self, mut named: Vec<String>, unnamed: &str) {
        let rest =
            if named.is_empty() { unnamed.to_owned() } else { format!("in further places too, {unnamed}") };
        let is_complete = (1..=NAMED).contains(&named.len());
        named.truncate(NAMED);
        self.texts.extend(named.into_iter().chain((!is_complete).then_some(rest)));
    }

    /// A directory and a file that both sides moved get one warning each, so that following all of them leaves a copy.
    fn of_doubts(&mut self, doubts: &Doubts) {
        let paths = doubts.keys().map(|path| String::from_utf8_lossy(path));
        let mut named: Vec<String> = Vec::new();
        for path in paths.filter(|path| self.visible.contains(path)) {
            let Some((text, _)) = describe(doubts, &path, self.visible) else { continue };
            if !named.iter().any(|known| known.starts_with(&text)) {
                let address = self.address(&path);
                named.push(format!(
                    "{text}: all files stay, so delete those that you do not want, as in `braid rm {address}`"
                ));
            }
            if named.len() > NAMED {
                break;
            }
        }
        self.add(
            named,
            "the strategy kept files that one side may have moved or rewritten, and the other changed, or that hide a directory",
        );
    }

    fn of_left_behind(&mut self, files: &[LeftBehind]) {
        let is_visible = |file: &&LeftBehind| {
            self.visible.contains(&file.path) && self.visible.shows_directory(&file.moved_to)
        };
        let named = files.iter().filter(is_visible).map(|LeftBehind { path, directory, moved_to }| {
            let (from, to) = (self.address(path), self.address(&[moved_to, &path[directory.len()..]].concat()));
            let moved_to = if moved_to.is_empty() { "/" } else { moved_to };
            format!(
                "one side moved '{directory}' to '{moved_to}', and the other side's new files, such as '{path}', stay in \
                 '{directory}': if they belong with the others, move each, as in `braid mv {from} {to}`"
            )
        });
        self.add(
            named.collect(),
            "one side moved a directory, and the other side's new files stay in the old one",
        );
    }

    pub(crate) fn of_undone(&mut self, UndoneMerge { merge, undo }: UndoneMerge) {
        let (repository, branch, merge, undo) = (self.repository, self.branch, merge.short(), undo.short());
        self.texts.push(format!(
            "commit {undo} undid the merge {merge}, so the result lacks those changes: \
             `braid revert braid://{repository}/{branch} {undo}` restores all that it undid"
        ));
    }

    /// Adds what a merge without a strategy would warn of, and why it would fail where the diff does not show that.
    pub(super) fn of_preview(&mut self, decisions: &Decisions, rows: &RowDecisions, base: &MergeBase) {
        self.texts
            .extend(decisions.tables.check(self.branch, self.visible).err().map(|error| error.to_string()));
        let paths = decisions.disputed().map(|path| String::from_utf8_lossy(path));
        self.texts.extend(decisions.reasons(paths, &Default::default(), self.visible));
        self.texts.extend(rows.explain_unmerged(self.visible));
        base.undone.into_iter().for_each(|undone| self.of_undone(undone));
        if !decisions.found.left_behind.is_empty() {
            self.of_left_behind(&decisions.found.left_behind);
        }
    }
}

impl Decisions {
    /// Records the warnings in the text of the merge's commit. A cherry-pick has copied those of its origin.
    pub(super) fn note_warnings(&self, sides: Sides, base: &MergeBase, text: &mut CommitText) {
        let Self { found, overruled, tables, .. } = self;
        let [first, _, source] = sides.commits.map(|id| id.map(|id| id.to_hex()).unwrap_or_default());
        let has_doubts =
            overruled.keys().any(|path| tables.side_around(&String::from_utf8_lossy(path)).is_none());
        for (key, value) in [
            (DOUBTS_KEY, has_doubts.then(|| format!("{first} {source}"))),
            (LEFT_BEHIND_KEY, (!found.left_behind.is_empty()).then(|| format!("{first} {source}"))),
            (UNDONE_KEY, base.undone.map(|UndoneMerge { merge, undo }| format!("{merge} {undo}"))),
        ] {
            text.metadata.remove(key);
            text.metadata.extend(value.map(|value| (key.to_owned(), value)));
        }
    }
}

/// Returns the warnings that a commit on `branch` records, with the paths that are `visible`. The commit is made, so a
/// failure only costs the names.
#[boxed]
pub async fn load_merge_warnings(
    context: &Context,
    repository: &RepositoryName,
    branch: &BranchName,
    commit: &Commit,
    visible: &(dyn Fn() -> PathFilter + Sync),
) -> Vec<String> {
    if ![DOUBTS_KEY, LEFT_BEHIND_KEY, UNDONE_KEY].iter().any(|key| commit.metadata.contains_key(*key)) {
        return Vec::new();
    }
    let visible = visible();
    let ids = |key| {
        let (one, other) = commit.metadata.get(key)?.split_once(' ')?;
        Some([one, other].map(|id| id.parse::<CommitId>().ok()))
    };
    let mut warnings = Warnings::new(&visible, repository, branch);
    if let Some([Some(merge), Some(undo)]) = ids(UNDONE_KEY) {
        warnings.of_undone(UndoneMerge { merge, undo });
    }
    if let Some(ids) = ids(DOUBTS_KEY).or(ids(LEFT_BEHIND_KEY)) {
        let found = scan_again(context, repository, commit, ids).await.unwrap_or_default();
        if commit.metadata.contains_key(DOUBTS_KEY) {
            warnings.of_doubts(&found.doubts);
        }
        if commit.metadata.contains_key(LEFT_BEHIND_KEY) {
            warnings.of_left_behind(&found.left_behind);
        }
    }
    warnings.texts
}

/// Returns the findings of the merge that made a commit, without the doubts about paths that it dropped.
#[boxed]
async fn scan_again(
    context: &Context,
    repository: &RepositoryName,
    commit: &Commit,
    [base, source]: [Option<CommitId>; 2],
) -> Result<Findings> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    let merger = Merger::new(create_base_builder(context, &snapshot, &repository).await?, true);
    let is_merge =
        commit.parents.len() > 1 || Link::of(commit).is_some_and(|link| link.kind == LinkKind::Squash);
    let commits = [base, commit.parents.first().copied(), source];
    let (sides, base) = match commits {
        [_, Some(destination), Some(source)] if is_merge => {
            merger.sides_of([destination, source], None).await?
        }
        [base, destination, source] => {
            let (base, destination) = (merger.tree_of(base).await?, merger.tree_of(destination).await?);
            let trees = Trees { base, destination, source: merger.tree_of(source).await? };
            (Sides { trees, commits, pick: None }, MergeBase::default())
        }
    };
    // With this strategy, the scan finds the most names of both a file and a directory.
    let rules = MergeRules {
        strategy: Strategy::SourceWins,
        choices: &Choices::default(),
        combines: None,
        follows_moves: false,
    };
    let ranges = &merger.ranges();
    let (mut found, ..) = scan(merger.site(ranges, &base, false), sides, rules).await?;
    if commit.metadata.contains_key(MOVES_KEY) {
        let site = merger.site(ranges, &base, false);
        let followed = FollowedMoves::find(site, sides.trees, &found.doubts).await?;
        found.doubts.retain(|path, _| !followed.lead_to(path));
    }
    let mut kept = Doubts::new();
    for (path, doubt) in std::mem::take(&mut found.doubts) {
        if !matches!(doubt, Doubt::HiddenDirectory { .. }) {
            kept.extend(lookup(&**ranges, commit.metarange, &path).await?.map(|_| (path, doubt)));
        }
    }
    // The commit does not say how its conflicts were resolved, so its tree tells which directories it hides.
    for name in &found.tables.clashes {
        if hides_directory(ranges, commit.metarange, name).await?
            && !hides_directory(ranges, sides.trees.destination, name).await?
            && !hides_directory(ranges, sides.trees.source, name).await?
        {
            kept.insert(name.clone(), Doubt::HiddenDirectory { name: name.clone() });
        }
    }
    found.doubts = kept;
    Ok(found)
}
