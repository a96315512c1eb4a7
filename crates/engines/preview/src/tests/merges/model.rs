//! Seeded merges beside a plain model of keyed rows.

use std::collections::{BTreeMap, BTreeSet};

use braid_test_inputs::{is_full_run, short_or_full};
use proptest::test_runner::{RngAlgorithm, TestRng};

use super::*;
use crate::{RowConflictKind, RowDecision};

const VALUES: [&str; 7] = ["", "", "cat", "dog", "é", "a \"b\"", "1,\r\n2"];
const SIDES: [MergeSide; 2] = [MergeSide::Destination, MergeSide::Source];

/// The cells of a row by column, without the empty ones.
type Row = BTreeMap<String, String>;

#[derive(Debug, Clone, Default)]
struct Sheet {
    columns: Vec<String>,
    rows: Vec<Row>,
    is_sorted: bool,
}

struct Dice(TestRng);

impl Dice {
    fn roll(&mut self, sides: usize) -> usize {
        self.0.next_u32() as usize % sides
    }

    fn fill(&mut self, row: &mut Row, column: &str) {
        if column != "id" {
            row.insert(column.to_owned(), VALUES[self.roll(VALUES.len())].to_owned());
            row.retain(|_, value| !value.is_empty());
        }
    }

    fn make_row(&mut self, id: usize, columns: &[String]) -> Row {
        let mut row = Row::from([("id".to_owned(), format!("k{id}"))]);
        columns.iter().for_each(|column| self.fill(&mut row, column));
        row
    }

    fn make_sheet(&mut self) -> Sheet {
        let columns = ["a", "id", "b", "c"].map(str::to_owned).to_vec();
        let rows = (0..=self.roll(24)).map(|id| self.make_row(id, &columns)).collect();
        Sheet { columns, rows, is_sorted: false }
    }

    fn edit(&mut self, sheet: &mut Sheet) {
        let row = self.roll(sheet.rows.len());
        let place = self.roll(sheet.columns.len());
        let column = sheet.columns[place].clone();
        let new_column = format!("n{}", self.roll(2));
        match self.roll(24) {
            0..10 => self.fill(&mut sheet.rows[row], &column),
            10..14 if sheet.rows.len() > 1 => drop(sheet.rows.remove(row)),
            14..19 => {
                let id = if self.roll(12) == 0 { 0 } else { 100 + self.roll(12) };
                // A key of the base that is deleted and added again has moved.
                sheet.is_sorted |= id == 0;
                let added = self.make_row(id, &sheet.columns);
                sheet.rows.insert(self.roll(sheet.rows.len() + 1), added);
            }
            19 | 20 if !sheet.columns.contains(&new_column) => {
                sheet.rows.iter_mut().step_by(row + 1).for_each(|row| self.fill(row, &new_column));
                sheet.columns.insert(place, new_column);
            }
            21 if column != "id" && sheet.columns.len() > 2 => {
                sheet.columns.remove(place);
                sheet.rows.iter_mut().for_each(|row| drop(row.remove(&column)));
            }
            22 => sheet.columns.swap(0, place),
            23 => {
                sheet.rows.sort_by_cached_key(|_| self.roll(100));
                sheet.is_sorted = true;
            }
            _ => {}
        }
    }
}

impl Sheet {
    fn has(&self, column: &str) -> bool {
        self.columns.iter().any(|own| own == column)
    }

    fn find(&self, id: &str) -> Vec<&Row> {
        self.rows.iter().filter(|row| row["id"] == id).collect()
    }
}

fn get<'a>(row: Option<&'a Row>, column: &str) -> &'a str {
    row.and_then(|row| row.get(column)).map_or("", String::as_str)
}

/// A way to write sheets.
#[derive(Clone, Copy)]
struct Style {
    name: &'static str,
    delimiter: &'static str,
    line_end: &'static str,
    quotes_all: bool,
}

impl Style {
    fn is_json(self) -> bool {
        self.name == "a.jsonl"
    }

    fn write_cells<'a>(self, cells: impl Iterator<Item = &'a str>) -> String {
        let quote = |cell: &str| match self.quotes_all || cell.contains(['"', ',']) {
            true => format!("\"{}\"", cell.replace('"', "\"\"")),
            false => cell.to_owned(),
        };
        cells.map(quote).collect::<Vec<_>>().join(self.delimiter) + self.line_end
    }

    fn write_row(self, columns: &[String], row: &Row) -> String {
        if !self.is_json() {
            return self.write_cells(columns.iter().map(|column| get(Some(row), column)));
        }
        let blank = if self.quotes_all { " " } else { "" };
        let member = |column: &String| format!("\"{column}\":{blank}{}", serde_json::json!(row.get(column)));
        format!("{{{}}}{}", columns.iter().map(member).collect::<Vec<_>>().join(","), self.line_end)
    }

    fn write(self, sheet: &Sheet) -> String {
        let header = (!self.is_json() && !sheet.columns.is_empty())
            .then(|| self.write_cells(sheet.columns.iter().map(String::as_str)));
        header.into_iter().chain(sheet.rows.iter().map(|row| self.write_row(&sheet.columns, row))).collect()
    }

    fn read(self, bytes: &[u8]) -> Sheet {
        let files = Files::new();
        let mut file = files.add(self.name, bytes);
        if let Format::Csv(options) = &mut file.format {
            (options.delimiter, options.header) = (Some(self.delimiter.as_bytes()[0]), Some(true));
            options.skip_lines = Some(0);
        }
        let table = files.page(crate::testing::set([file]), 0, 1000).unwrap();
        let to_row = |cells: Vec<Option<String>>| {
            table
                .header
                .iter()
                .zip(cells)
                .filter_map(|(column, cell)| Some((column.clone(), cell.filter(|cell| !cell.is_empty())?)))
                .collect()
        };
        Sheet {
            rows: table.rows.iter().cloned().map(to_row).collect(),
            columns: table.header.clone(),
            is_sorted: false,
        }
    }
}

/// The merge as the manual describes it.
struct Model<'a> {
    base: &'a Sheet,
    sides: [&'a Sheet; 2],
    is_json: bool,
    dice: &'a mut Dice,
    conflicts: Vec<(RowConflictKind, RowDecision)>,
}

impl Model<'_> {
    /// Notes a conflict, and decides it by chance.
    fn decide(&mut self, kind: RowConflictKind, id: Option<&str>, column: Option<&str>) -> usize {
        let winner = self.dice.roll(2);
        let key = id.into_iter().map(str::to_owned).collect();
        self.conflicts
            .push((kind, RowDecision { key, column: column.map(str::to_owned), side: SIDES[winner] }));
        winner
    }

    fn is_repeated(&self, id: &str) -> bool {
        [self.base, self.sides[0], self.sides[1]].iter().any(|sheet| sheet.find(id).len() > 1)
    }

    fn merge(&mut self) -> Sheet {
        let sheets = [self.base, self.sides[0], self.sides[1]];
        let ids: BTreeSet<_> = sheets.iter().flat_map(|sheet| &sheet.rows).map(|row| &row["id"]).collect();
        let mut rows = Vec::new();
        for id in ids {
            if self.is_repeated(id) {
                let winner = self.decide(RowConflictKind::RepeatedKey, Some(id), None);
                rows.extend(self.sides[winner].find(id).into_iter().cloned());
            } else {
                rows.extend(self.merge_row(id));
            }
        }
        let names: BTreeSet<_> = self.sides.iter().flat_map(|side| side.columns.clone()).collect();
        let columns: Vec<_> = names.into_iter().filter(|column| self.keeps_column(column)).collect();
        rows.iter_mut().for_each(|row| row.retain(|column, _| columns.contains(column)));
        Sheet { columns, rows, is_sorted: false }
    }

    fn keeps_column(&mut self, column: &str) -> bool {
        let Some(deleter) = (0..2).find(|side| self.base.has(column) && !self.sides[*side].has(column))
        else {
            return true;
        };
        let is_edited = self.sides[1 - deleter].rows.iter().any(|row| {
            let before = self.base.find(&row["id"]).pop().filter(|_| !self.is_repeated(&row["id"]));
            get(Some(row), column) != get(before, column)
        });
        is_edited
            && self.decide(RowConflictKind::DeletedColumn(SIDES[deleter]), None, Some(column)) != deleter
    }

    fn merge_row(&mut self, id: &str) -> Option<Row> {
        let before = self.base.find(id).pop();
        let rows = self.sides.map(|side| side.find(id).pop());
        let Some(lacking) = rows.iter().position(Option::is_none) else {
            let columns: BTreeSet<_> = self.sides.iter().flat_map(|side| side.columns.clone()).collect();
            let cells = columns
                .into_iter()
                .map(|column| (column.clone(), self.merge_cell(id, &column, before, rows)));
            return Some(cells.filter(|(_, value)| !value.is_empty()).collect());
        };
        let row = rows[1 - lacking]?;
        let is_edited = self.sides[1 - lacking]
            .columns
            .iter()
            .any(|column| get(Some(row), column) != get(before, column));
        let stays = before.is_none()
            || is_edited
                && self.decide(RowConflictKind::DeletedRow(SIDES[lacking]), Some(id), None) != lacking;
        stays.then(|| row.clone())
    }

    fn merge_cell(
        &mut self,
        id: &str,
        column: &str,
        before: Option<&Row>,
        rows: [Option<&Row>; 2],
    ) -> String {
        let values = rows.map(|row| get(row, column));
        // JSON Lines has no header that could say that a side does not know a new column.
        let lacks = |side: &usize| !self.sides[*side].has(column) && (!self.is_json || self.base.has(column));
        let winner = if let Some(lacking) = (0..2).find(lacks) {
            1 - lacking
        } else if values[0] == values[1] {
            0
        } else if before.is_none() {
            self.decide(RowConflictKind::AddedCell, Some(id), Some(column))
        } else if let Some(unchanged) = values.iter().position(|value| *value == get(before, column)) {
            1 - unchanged
        } else {
            self.decide(RowConflictKind::ChangedCell, Some(id), Some(column))
        };
        values[winner].to_owned()
    }
}

fn sorted<T: Ord>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut items: Vec<_> = items.into_iter().collect();
    items.sort();
    items
}

/// The rows of a side keep their order, unless the other side has sorted them or has added them too.
fn check_order(model: &Model, merged: &Sheet) {
    for (side, other) in [(model.sides[0], model.sides[1]), (model.sides[1], model.sides[0])] {
        let both_added = |id: &str| model.base.find(id).is_empty() && !other.find(id).is_empty();
        if other.is_sorted || side.rows.iter().any(|row| both_added(&row["id"])) {
            continue;
        }
        let ids = side.rows.iter().map(|row| &row["id"]).filter(|id| !model.is_repeated(id));
        assert!(ids.filter_map(|id| merged.rows.iter().position(|row| row["id"] == *id)).is_sorted());
    }
}

/// A row that one side left alone has the bytes that the other side gave it.
fn check_bytes(model: &Model, styles: [Style; 3], merged: &Sheet, text: &str) {
    for (side, other) in [(0, 1), (1, 0)] {
        let (own, others) = (model.sides[side], model.sides[other]);
        let is_alike =
            others.columns == model.base.columns && styles[other + 1].quotes_all == styles[0].quotes_all;
        let has_columns = model.base.columns.iter().all(|column| own.has(column));
        for row in own.rows.iter().filter(|row| is_alike && has_columns && !model.is_repeated(&row["id"])) {
            if others.find(&row["id"]) == model.base.find(&row["id"]) {
                assert!(
                    merged.rows.contains(row)
                        && text.contains(&styles[side + 1].write_row(&own.columns, row))
                );
            }
        }
    }
}

/// Returns the kinds of its conflicts.
fn check_seed(seed: u64) -> Vec<RowConflictKind> {
    let mut dice = Dice(TestRng::from_seed(RngAlgorithm::ChaCha, [seed.to_le_bytes(); 4].as_flattened()));
    let (name, delimiter) = [("a.csv", ","), ("a.csv", ";"), ("a.tsv", "\t"), ("a.jsonl", "")][dice.roll(4)];
    let line_end = ["\n", "\r\n"][dice.roll(2)];
    let styles = [(); 3].map(|()| Style { name, delimiter, line_end, quotes_all: dice.roll(5) == 0 });
    let start = dice.make_sheet();
    let [destination, source] = [(); 2].map(|()| {
        let mut sheet = start.clone();
        (0..dice.roll(8)).for_each(|_| dice.edit(&mut sheet));
        sheet
    });
    let base = if dice.roll(15) == 0 { Sheet::default() } else { start };
    let texts = [styles[0].write(&base), styles[1].write(&destination), styles[2].write(&source)];
    println!("seed {seed}");

    let is_json = styles[0].is_json();
    let mut model = Model {
        base: &base,
        sides: [&destination, &source],
        is_json,
        dice: &mut dice,
        conflicts: Vec::new(),
    };
    let expected = model.merge();
    let decisions: Vec<_> = model.conflicts.iter().map(|(_, decision)| decision.clone()).collect();
    if !decisions.is_empty() {
        let found = expect_conflicts(merge(name, texts.each_ref()));
        assert_eq!(
            sorted(found.iter().map(|found| format!("{:?}", (found.kind, &found.key, &found.column)))),
            sorted(
                model
                    .conflicts
                    .iter()
                    .map(|(kind, named)| format!("{:?}", (kind, &named.key, &named.column)))
            )
        );
    }
    let run = |seed, memory_bytes| {
        let decisions = decisions.clone();
        merge_with(name, texts.each_ref(), |job| {
            (job.decisions, job.seed, job.memory_bytes) = (decisions, seed, memory_bytes);
        })
    };
    let outcome = run(seed, 64 << 20);
    assert_eq!(run(!seed, 2600), outcome);
    let text = expect_text(outcome);
    let merged = styles[0].read(text.as_bytes());
    assert_eq!(sorted(&merged.rows), sorted(&expected.rows));
    assert!(is_json || sorted(&merged.columns) == sorted(&expected.columns));
    check_order(&model, &merged);
    check_bytes(&model, styles, &merged, &text);
    model.conflicts.into_iter().map(|(kind, _)| kind).collect()
}

#[test]
fn seeded_merges_agree_with_the_model() {
    let seeds = short_or_full(150, 5000);
    let conflicts: Vec<_> = (0..seeds).map(check_seed).collect();
    assert!(conflicts.iter().filter(|kinds| kinds.is_empty()).count() as u64 > seeds / 4);
    let kinds: BTreeSet<_> = conflicts.iter().flatten().map(|kind| format!("{kind:?}")).collect();
    assert!(!is_full_run() || kinds.len() == 7, "{kinds:?}");
}

mod long {
    braid_test_inputs::full_runs!(seeded_merges_agree_with_the_model);
}
