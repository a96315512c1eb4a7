//! The same work with a file of rows that both sides edit, in a repository that merges them by default.
//!
//! The branch adds rows at the top and the user at the end, and no two rows that may be deleted are neighbours. So every merge that
//! keeps the order of both sides has the order of the keys.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use braid_test_inputs::number;

use super::World;
use super::expected::{Files, Side, updated};
use crate::lake::{history, lake, path, reference};

pub(super) const TABLE: &str = "labels.csv";
const STEPS: usize = 60;
const FIRST_KEY: usize = 500;
const FIRST_ROWS: usize = 5;

/// The two other cells by key.
type Rows = BTreeMap<usize, [String; 2]>;

fn parse(text: &str) -> Rows {
    let parse_row = |line: &str| {
        let cells: Vec<&str> = line.split(',').collect();
        (cells[0].parse().unwrap(), [cells[1].to_owned(), cells[2].to_owned()])
    };
    text.lines().skip(1).map(parse_row).collect()
}

fn print(rows: &Rows) -> String {
    rows.iter().fold("id,x,y\n".to_owned(), |text, (key, [x, y])| format!("{text}{key},{x},{y}\n"))
}

/// Returns the value of the side that changed it, or `None` for a conflict.
fn choose<T: PartialEq>(old: &T, mine: T, theirs: T, side: Side) -> Option<T> {
    match side {
        _ if mine == *old || mine == theirs => Some(theirs),
        _ if theirs == *old => Some(mine),
        Side::Neither => None,
        Side::Mine => Some(mine),
        Side::Theirs | Side::AllTheirs => Some(theirs),
    }
}

/// Returns the merged rows, or `None` for a conflict.
fn merge(base: &Rows, mine: &Rows, theirs: &Rows, side: Side) -> Option<Rows> {
    let mut merged = Rows::new();
    for key in mine.keys().chain(theirs.keys()).collect::<BTreeSet<_>>() {
        let row = match (base.get(key), mine.get(key), theirs.get(key)) {
            (old, Some(mine), Some(theirs)) => {
                let merge_cell = |at: usize| {
                    choose(&old.map(|old| &old[at]), Some(&mine[at]), Some(&theirs[at]), side)
                        .flatten()
                        .cloned()
                };
                Some([merge_cell(0)?, merge_cell(1)?])
            }
            (old, mine, theirs) => choose(&old, mine, theirs, side)?.cloned(),
        };
        merged.extend(row.map(|row| (*key, row)));
    }
    Some(merged)
}

impl World {
    async fn add_table(&mut self) {
        let key = format!("{TABLE}=id");
        self.user.run(&["repo", "options", "lake", "--tables", "combine", "--key", &key]).await.done();
        let rows = (FIRST_KEY..FIRST_KEY + FIRST_ROWS).map(|key| (key, ["x".to_owned(), "y".to_owned()]));
        self.publish_table(print(&rows.collect())).await;
        Box::pin(self.pull(Side::Neither, false)).await;
    }

    async fn publish_table(&mut self, text: String) {
        self.user.publish(&[(TABLE, &text)]).await;
        self.head.insert(TABLE.to_owned(), text);
    }

    /// Changes a cell, deletes a row, or adds one with the key that `choose_key` returns.
    fn change_rows(&mut self, text: &str, choose_key: fn(&Rows) -> usize) -> String {
        let (mut rows, value) = (parse(text), format!("v{}", self.new_text()));
        let (kind, key, column) = (self.below(6), FIRST_KEY + self.below(FIRST_ROWS), self.below(2));
        match rows.get_mut(&key) {
            Some(_) if kind == 0 && key % 2 == 1 => drop(rows.remove(&key)),
            Some(row) if kind != 1 => row[column] = value,
            _ => drop(rows.insert(choose_key(&rows), [value.clone(), value])),
        }
        print(&rows)
    }

    fn edit_rows(&mut self) {
        let before = self.files().remove(TABLE).unwrap();
        let text = self.change_rows(&before, |rows| rows.last_key_value().unwrap().0 + 1);
        self.log.push(format!("edit rows: {text:?}"));
        fs::write(self.folder.join(TABLE), text).unwrap();
    }

    async fn commit_rows_elsewhere(&mut self) {
        let before = self.head[TABLE].clone();
        let text = self.change_rows(&before, |rows| rows.first_key_value().unwrap().0 - 1);
        self.log.push(format!("rows elsewhere: {text:?}"));
        self.publish_table(text).await;
    }

    /// Returns whether the folder and the branch have changed the table differently.
    fn has_diverged(&self, folder: &Files) -> bool {
        let [old, mine, theirs] = [&self.base, folder, &self.head].map(|files| files.get(TABLE));
        old != mine && old != theirs && mine != theirs
    }

    /// Returns whether the table needs a merge, and no commit that can be read has the version that it came from.
    pub(super) async fn lacks_base(&self, folder: &Files) -> bool {
        if !self.has_diverged(folder) {
            return false;
        }
        let (client, repository, object) = (&self.user.client, lake(), path(TABLE));
        for commit in history(client, "main").await {
            let (at, mut data) = (reference(&commit.to_hex()), Vec::new());
            let read = Box::pin(client.download(&repository, &at, &object, &mut data, None)).await;
            if read.is_ok() && self.base.get(TABLE).is_some_and(|text| text.as_bytes() == data) {
                return false;
            }
        }
        true
    }

    /// Returns the folder after an update, or `None` for a conflict. A table that [lacks its base](Self::lacks_base) is like any file.
    pub(super) async fn expect_update(&self, folder: &Files, side: Side) -> Option<Files> {
        let (mut base, mut folder) = (self.base.clone(), folder.clone());
        if side != Side::AllTheirs && self.has_diverged(&folder) && !self.lacks_base(&folder).await {
            let [old, mine, theirs] = [&base, &folder, &self.head].map(|files| parse(&files[TABLE]));
            folder.insert(TABLE.to_owned(), print(&merge(&old, &mine, &theirs, side)?));
            base.insert(TABLE.to_owned(), print(&theirs));
        }
        updated(&base, &folder, &self.head, side)
    }
}

/// `SEEDS` sets the number of seeds and `FIRST_SEED` the first one.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_row_of_either_side_is_lost_or_undone() {
    let first = number::<u64>("FIRST_SEED", 0);
    for seed in first..first + number("SEEDS", braid_test_inputs::short_or_full(1, 3)) {
        let mut world = World::new(seed).await;
        Box::pin(world.add_table()).await;
        // Whatever the seed, rows are merged once.
        let [mine, theirs] =
            ["500,mine,y", "500,x,theirs"].map(|row| world.head[TABLE].replace("500,x,y", row));
        fs::write(world.folder.join(TABLE), mine).unwrap();
        world.publish_table(theirs).await;
        Box::pin(world.pull(Side::Neither, false)).await;
        assert!(world.files()[TABLE].contains("500,mine,theirs"));
        for _ in 0..STEPS {
            match world.below(5) {
                0 => world.edit_rows(),
                1 => world.commit_rows_elsewhere().await,
                _ => Box::pin(world.step()).await,
            }
        }
        world.check_status().await;
        println!("seed {seed}: {:?}", world.counts);
    }
}

mod long {
    braid_test_inputs::full_runs!(no_row_of_either_side_is_lost_or_undone);
}
