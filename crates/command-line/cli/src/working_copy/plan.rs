//! The plan for updating a folder to another commit.

use std::collections::{BTreeMap, BTreeSet};

use braid_client::ResumableFile;

use crate::transfer::{file_name, is_of_git};
use crate::working_copy::changes::{Change, Changes};
use crate::working_copy::decide::{Prefer, Step, step};
use crate::working_copy::doubts::{Doubt, doubts};
use crate::working_copy::index::Rows;
use crate::working_copy::merge_rows::{MergedFile, UnmergedFile};
use crate::working_copy::remote::Targets;
use crate::working_copy::version::Version;

/// The steps that update a folder. Deletions come before writes.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Plan {
    /// Files to write, with their target versions.
    pub(crate) fetch: BTreeMap<String, Version>,
    /// Files to delete.
    pub(crate) delete: BTreeSet<String>,
    /// Folders in the way of a file, which have no files left after the deletions.
    pub(crate) clear: BTreeSet<String>,
    /// Paths at which local changes would be lost. The plan may be applied only if there are none.
    pub(crate) conflicts: BTreeSet<String>,
    /// The conflicts that are Braid's own files or folders, which no preference gives up.
    pub(crate) own_in_the_way: BTreeSet<String>,
    /// The conflicts that are ignored or held back.
    pub(crate) ignored_in_the_way: BTreeSet<String>,
    /// The conflicts at which `--take` and the preference ask for opposite sides of a clash between a file and a folder.
    pub(crate) overruled: BTreeSet<String>,
    /// The files that are in doubt. Each is a conflict or, if a side is preferred, is fetched with a warning.
    pub(crate) doubts: BTreeMap<String, Doubt>,
    /// Local changes that are preserved.
    pub(crate) kept: BTreeSet<String>,
    /// The paths that both sides changed differently, however they are decided. Ignored files are not among them.
    pub(super) overlaps: BTreeSet<String>,
    /// Files to replace with the merged rows of both sides, after all other steps.
    pub(crate) merge: BTreeMap<String, MergedFile>,
    /// The conflicts that are files of rows.
    pub(crate) row_conflicts: BTreeMap<String, UnmergedFile>,
}

/// Something on the disk that keeps files from being written.
#[derive(Debug)]
pub(crate) struct Obstacle {
    /// Its path, if it is a folder.
    pub(crate) folder: Option<String>,
    /// All that it consists of, except folders and `own`.
    pub(crate) files: Vec<String>,
    /// Braid's own files and folders in it, or itself if it is one.
    pub(crate) own: Vec<String>,
    /// The files that it is in the way of.
    pub(crate) blocks: Vec<String>,
}

/// The content of a path, compared by data only.
#[derive(Clone, Copy)]
enum Data<'a> {
    /// The data of an object.
    Of(&'a Version),
    /// Local data that matches no relevant commit.
    Own,
}

impl PartialEq for Data<'_> {
    fn eq(&self, other: &Self) -> bool {
        matches!((self, other), (Self::Of(one), Self::Of(two)) if one.is_same_data(two))
    }
}

/// Plans the update of a folder from the commit with these `rows`. `targets` holds the paths whose data
/// differs or is absent in the target. `changes` are the local changes since the rows; those that `are_alike`
/// already have the target's data.
pub(crate) fn plan(
    rows: &Rows,
    changes: &Changes,
    targets: &Targets,
    are_alike: &BTreeSet<String>,
    prefer: Prefer,
) -> Plan {
    let mut plan = Plan::default();
    let paths: BTreeSet<&String> = changes.keys().chain(targets.keys()).collect();
    for path in paths {
        let base = rows.get(path).map(|row| &row.version);
        let target = targets.get(path).map_or(base, Option::as_ref);
        let folder = match changes.get(path) {
            None => base.map(Data::Of),
            Some(Change::Removed) => None,
            Some(_) if are_alike.contains(path) => target.map(Data::Of),
            Some(_) => Some(Data::Own),
        };
        let decide = |prefer| {
            step(base.map(Data::Of).as_ref(), folder.as_ref(), target.map(Data::Of).as_ref(), prefer)
        };
        plan.overlaps.extend((decide(Prefer::Neither) == Step::Conflict).then(|| path.clone()));
        let path = path.clone();
        match (decide(prefer), target) {
            (Step::Settled, _) => {}
            (Step::Fetch, Some(version)) => drop(plan.fetch.insert(path, version.clone())),
            (Step::Fetch | Step::Delete, _) => drop(plan.delete.insert(path)),
            (Step::Keep, _) => drop(plan.kept.insert(path)),
            (Step::Conflict, _) => drop(plan.conflicts.insert(path)),
        }
    }
    plan.add_doubts(doubts(rows, changes, targets), prefer);
    plan
}

impl Plan {
    /// A preference is for what both sides changed, so it never decides about a file that only the target has.
    fn add_doubts(&mut self, doubts: BTreeMap<String, Doubt>, prefer: Prefer) {
        // If all local changes are discarded, none is left to doubt.
        let is_open = |path: &String| prefer != Prefer::TargetEverywhere && self.fetch.contains_key(path);
        self.doubts = doubts.into_iter().filter(|(path, _)| is_open(path)).collect();
        if prefer == Prefer::Neither {
            self.fetch.retain(|path, _| !self.doubts.contains_key(path));
            self.conflicts.extend(self.doubts.keys().cloned());
        }
    }

    /// Decides about `ignored` files at paths that the target has. To keep one would give it a row, so the next commit would upload it.
    pub(crate) fn keep_out(&mut self, mut ignored: BTreeSet<String>) {
        self.overlaps.retain(|path| !ignored.contains(path));
        ignored.retain(|path| self.kept.remove(path) || self.conflicts.contains(path));
        self.conflicts.extend(ignored.iter().cloned());
        self.ignored_in_the_way = ignored;
    }

    /// Makes a conflict of each `held` file that would be replaced or deleted, whichever side is preferred. Its owner
    /// last knew it as ignored, and no commit has it.
    pub(crate) fn spare_held<'a>(&mut self, held: impl Iterator<Item = &'a String>) {
        for path in held {
            if self.fetch.remove(path).is_some() || self.delete.remove(path) || self.conflicts.contains(path)
            {
                self.conflicts.insert(path.clone());
                self.ignored_in_the_way.insert(path.clone());
            }
        }
    }

    /// Returns whether there is nothing to do.
    pub(crate) fn is_empty(&self) -> bool {
        self.fetch.is_empty() && self.delete.is_empty() && self.merge.is_empty()
    }

    /// Returns the paths of the unfinished downloads that its own would go on with.
    pub(crate) fn list_resumable(&self) -> BTreeSet<String> {
        let large = self.fetch.iter().filter(|(_, version)| version.size >= ResumableFile::MIN_BYTES);
        let locate = |path: &str| {
            let name = file_name(path);
            format!("{}{}", &path[..path.len() - name.len()], ResumableFile::derive_name(name.as_ref()))
        };
        large.map(|(path, _)| locate(path)).collect()
    }

    /// Decides about what is in the way of the files to write, unless it is deleted anyway. If the folder wins,
    /// these files are not written, and count as removed.
    pub(crate) fn make_way(&mut self, obstacles: Vec<Obstacle>, prefer: Prefer) {
        for Obstacle { folder, mut files, own, blocks } in obstacles {
            files.retain(|file| !self.delete.contains(file));
            if prefer == Prefer::Folder && !(files.is_empty() && own.is_empty()) {
                blocks.iter().for_each(|path| drop(self.fetch.remove(path)));
                self.kept.extend(blocks);
                continue;
            }
            self.conflicts.extend(own.iter().cloned());
            self.own_in_the_way.extend(own);
            for file in files {
                self.kept.remove(&file);
                let is_given_up =
                    matches!(prefer, Prefer::Target | Prefer::TargetEverywhere) && !is_of_git(&file);
                let set = if is_given_up { &mut self.delete } else { &mut self.conflicts };
                set.insert(file);
            }
            self.clear.extend(folder);
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::transfer::folders_above;
    use crate::working_copy::index::Row;
    use crate::working_copy::stamp::Stamp;

    /// Returns those of `files` that cannot coexist with a file at `path`.
    fn clashing(files: &BTreeSet<String>, path: &str) -> Vec<String> {
        let is_above = |one: &str, other: &str| folders_above(other).any(|above| above == one);
        files.iter().filter(|file| is_above(file, path) || is_above(path, file)).cloned().collect()
    }

    const STAMP: Stamp = Stamp { size: 1, modified: 0, touched: 0, inode: 0 };

    /// Data by path; the letter is the data.
    type Files = BTreeMap<String, char>;

    fn version(data: char) -> Version {
        Version { size: 1, checksum: data.to_string(), modified: 0, erased: None, is_symlink: false }
    }

    /// Plans as if the folder had been compared with the base, and applies the plan to a map.
    fn moved(base: &Files, folder: &Files, target: &Files, prefer: Prefer) -> (Files, Plan) {
        let rows =
            base.iter().map(|(path, data)| (path.clone(), Row { version: version(*data), seen: None }));
        let paths: BTreeSet<&String> = [base, folder, target].into_iter().flat_map(BTreeMap::keys).collect();
        let (mut changes, mut targets, mut alike) = (Changes::new(), Targets::new(), BTreeSet::new());
        for path in paths {
            let change = match (base.get(path), folder.get(path)) {
                (before, now) if before == now => None,
                (None, _) => Some(Change::Added(STAMP)),
                (_, None) => Some(Change::Removed),
                _ => Some(Change::Modified(STAMP)),
            };
            changes.extend(change.map(|change| (path.clone(), change)));
            if base.get(path) != target.get(path) {
                targets.insert(path.clone(), target.get(path).copied().map(version));
            }
            if folder.get(path) == target.get(path) {
                alike.insert(path.clone());
            }
        }
        let mut plan = plan(&rows.collect(), &changes, &targets, &alike, prefer);
        let names = folder.keys().cloned().collect();
        let obstacle = |path: &String| Obstacle {
            folder: None,
            files: clashing(&names, path),
            own: Vec::new(),
            blocks: vec![path.clone()],
        };
        plan.make_way(plan.fetch.keys().map(obstacle).collect(), prefer);
        let mut files = folder.clone();
        files.retain(|path, _| !plan.delete.contains(path));
        files.extend(plan.fetch.keys().map(|path| (path.clone(), target[path])));
        (files, plan)
    }

    fn files(text: &str) -> Files {
        text.split_whitespace()
            .map(|file| file.split_once('=').unwrap())
            .map(|(path, data)| (path.to_owned(), data.chars().next().unwrap()))
            .collect()
    }

    #[test]
    fn folders_and_files_do_not_take_each_others_place() {
        for (folder, target) in [("a=u", "a/b=t"), ("a/b=u a/c=u", "a=t")] {
            let (_, refused) = moved(&files(""), &files(folder), &files(target), Prefer::Neither);
            assert!(refused.conflicts.iter().eq(files(folder).keys()), "{refused:?}");
            let (forced, _) = moved(&files(""), &files(folder), &files(target), Prefer::Target);
            assert_eq!(forced, files(target));
            let (kept, plan) = moved(&files(""), &files(folder), &files(target), Prefer::Folder);
            assert_eq!((kept, plan.conflicts), (files(folder), BTreeSet::new()));
        }
        let (swapped, plan) = moved(&files("a=1"), &files("a=1"), &files("a/b=2"), Prefer::Neither);
        assert_eq!((swapped, plan.conflicts), (files("a/b=2"), BTreeSet::new()));
    }

    #[test]
    fn a_deleted_file_that_the_target_moved_conflicts_at_its_new_path() {
        for (base, folder, target) in [
            ("d/1=a d/2=b", "d/2=b", "e/1=a e/2=b"),
            ("d/1=a d/2=a", "d/2=a", "e/1=a e/2=a"),
            ("d/1=a d/2=a", "d/2=a", "e/0=a e/1=a e/2=a"),
        ] {
            let with = |prefer| moved(&files(base), &files(folder), &files(target), prefer);
            let (_, refused) = with(Prefer::Neither);
            assert!(
                refused.conflicts.iter().eq(["e/1"]) && refused.doubts["e/1"] == Doubt::Move("d/1".into()),
                "{refused:?}"
            );
            assert_eq!(with(Prefer::Target).0, files(target));
            let (kept, plan) = with(Prefer::Folder);
            assert!(kept == files(target) && plan.doubts == refused.doubts, "{plan:?}");
        }
        let (_, same_move) = moved(&files("d/1=a"), &files("e/1=a"), &files("e/1=a"), Prefer::Neither);
        assert_eq!(same_move, Plan::default());
    }

    #[test]
    fn two_rewrites_of_a_directory_are_in_doubt_and_appends_are_not() {
        for (base, folder, target, is_doubted) in [
            ("p/1=a p/2=b", "p/3=c", "p/4=d", true),
            ("p/1.parquet=a p/2=b", "p/2=b p/3=c", "p/2=b p/4=d", true),
            ("p/1=a p/2=b", "p/2=b p/3=c", "p/2=b p/4=d", false),
            ("p/1=a", "p/1=a p/3=c", "p/1=a p/4=d", false),
            ("p/1=a", "p/_3=c", "p/4=d", false),
            ("p/1=a", "p/q/3=c", "p/4=d", false),
        ] {
            let with = |prefer| moved(&files(base), &files(folder), &files(target), prefer);
            assert_eq!(with(Prefer::Neither).1.conflicts.contains("p/4"), is_doubted, "{base}: {folder}");
            let (kept, plan) = with(Prefer::Folder);
            assert!(kept.contains_key("p/4") && plan.doubts.contains_key("p/4") == is_doubted, "{plan:?}");
        }
    }

    #[test]
    fn no_force_deletes_a_git_repository() {
        let (_, plan) = moved(&files(""), &files("a/.git/HEAD=u"), &files("a=t"), Prefer::TargetEverywhere);
        assert!(plan.conflicts.iter().eq(["a/.git/HEAD"]) && plan.delete.is_empty(), "{plan:?}");
    }

    #[test]
    fn forcing_all_brings_back_what_a_commit_has() {
        let (forced, _) =
            moved(&files("a=1 b=1"), &files("a=u new=u"), &files("a=1 b=1"), Prefer::TargetEverywhere);
        assert_eq!(forced, files("a=1 b=1 new=u"));
    }

    /// Generates files that can coexist in a folder.
    fn state() -> impl Strategy<Value = Files> {
        let path = prop::sample::select(vec!["a", "a/b", "a/b/c", "a-b", "b/c", "b", "d"]);
        prop::collection::btree_map(
            path.prop_map(str::to_owned),
            prop::sample::select(vec!['1', '2', '3']),
            0..6,
        )
        .prop_map(|files| {
            let names: BTreeSet<String> = files.keys().cloned().collect();
            let fits = |path: &String| path.match_indices('/').all(|(at, _)| !names.contains(&path[..at]));
            files.iter().filter(|(path, _)| fits(path)).map(|(path, data)| (path.clone(), *data)).collect()
        })
    }

    proptest! {
        /// Checks against plain maps.
        #[test]
        fn a_plan_loses_nothing_and_leaves_what_a_folder_can_hold(
            base in state(), folder in state(), target in state()
        ) {
            let (files, plan) = moved(&base, &folder, &target, Prefer::Neither);
            for (path, data) in &folder {
                let is_own = base.get(path) != Some(data);
                prop_assert!(!is_own || files.get(path) == Some(data) || plan.conflicts.contains(path));
            }
            if plan.conflicts.is_empty() {
                for (path, data) in &target {
                    let is_own = base.get(path) != folder.get(path);
                    prop_assert!(is_own || files.get(path) == Some(data), "{} is not brought", path);
                }
                let names: BTreeSet<String> = files.keys().cloned().collect();
                prop_assert!(names.iter().all(|path| clashing(&names, path).is_empty()), "{:?}", names);
            }
            let (forced, plan) = moved(&base, &folder, &target, Prefer::Target);
            prop_assert!(plan.conflicts.is_empty());
            let names: BTreeSet<String> = forced.keys().cloned().collect();
            prop_assert!(names.iter().all(|path| clashing(&names, path).is_empty()), "{:?}", names);
        }
    }
}
