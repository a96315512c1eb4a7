//! Which files of two sides need no reading, and how the sides differ beside their rows.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use braid_preview::{Field, Literal};
use braid_tables::scan::{self, TABLE_ID};

use super::folder::is_bookkeeping;
use super::side::{Deletion, Layout, RowFile, Side, content_of};

/// Number of names that a sentence lists.
const NAMED: usize = 5;

/// Two sides without the files that both have.
pub(super) struct RowDiffPlan {
    pub(super) sides: [Side; 2],
    pub(super) skipped_files: u64,
    /// A skipped file that gives its columns to a side without a schema.
    pub(super) columns_of: Option<RowFile>,
    pub(super) other_differences: Vec<String>,
    pub(super) not_compared: Vec<String>,
}

/// What is equal for files that give the same rows.
#[derive(PartialEq, Eq, Hash)]
struct Identity<'a> {
    content: (&'a str, u64),
    partition: Vec<(&'a str, &'a Literal)>,
    deletes: BTreeSet<(&'a [u8], u64)>,
}

impl RowDiffPlan {
    pub(super) fn new(sides: [Side; 2]) -> Self {
        let (other_differences, not_compared) = Default::default();
        let skipped_files = sides[1].shared_files;
        let mut plan = Self { sides, skipped_files, columns_of: None, other_differences, not_compared };
        plan.leave_out_bystanders();
        plan.compare_definitions();
        plan.compare_objects();
        if !read_alike(&plan.sides) {
            return plan;
        }
        plan.skip_equal_files();
        if plan.sides.iter().all(|side| side.layout == Layout::Iceberg) && plan.has_files() {
            let [before, after] = plan.sides.each_ref().map(|side| side.files.len());
            plan.other_differences
                .push(format!("Data files or their deletes differ: {before} before and {after} after."));
        }
        plan
    }

    /// A text file that stays while a folder gets data of another format was not its data.
    fn leave_out_bystanders(&mut self) {
        let [before, after] = &mut self.sides;
        if [before.layout, after.layout] == [Layout::Folder; 2] && before.format != after.format {
            before.files.retain(|file| !after.objects.contains_key(&file.input.name));
            after.files.retain(|file| !before.objects.contains_key(&file.input.name));
        }
    }

    fn has_files(&self) -> bool {
        self.sides.iter().any(|side| !side.files.is_empty())
    }

    /// Returns whether a table was dropped, or created, between the sides.
    pub(super) fn is_another_table(&self) -> bool {
        self.sides[0].settings.get(TABLE_ID) != self.sides[1].settings.get(TABLE_ID)
    }

    /// Returns the table's own key, if both sides have its columns.
    pub(super) fn own_key(&self) -> Vec<String> {
        let [before, after] = &self.sides;
        let by_name = self.is_another_table();
        let is_old = |new: &Field| {
            before
                .schema
                .iter()
                .flatten()
                .any(|old| if by_name { old.name == new.name } else { old.id == new.id })
        };
        let mut fields = after.schema.iter().flatten().filter(|field| after.key.contains(&field.name));
        if fields.all(is_old) { after.key.clone() } else { Vec::new() }
    }

    fn compare_definitions(&mut self) {
        let [before, after] = &self.sides;
        let (Some(old), Some(new)) = (before.format_name(), after.format_name()) else { return };
        if old != new {
            return self.other_differences.push(format!("The format changed from {old} to {new}."));
        }
        let names = before.settings.keys().chain(after.settings.keys());
        let changed = names.filter(|name| before.settings.get(*name) != after.settings.get(*name));
        self.other_differences
            .extend(append_first_names("The table's definition differs in", &changed.cloned().collect()));
    }

    /// Names each object that differs, unless it is the one file whose rows are compared.
    fn compare_objects(&mut self) {
        let [before, after] = &self.sides;
        let data: HashSet<_> = before.files.iter().chain(&after.files).map(|file| &file.input.name).collect();
        let [mut files, mut records, mut attributes, mut others] = <[BTreeSet<String>; 4]>::default();
        for (side, other) in [(before, after), (after, before)] {
            for (path, object) in &side.objects {
                let names =
                    match other.objects.get(path).filter(|same| content_of(same) == content_of(object)) {
                        Some(same) => {
                            let [old, new] = [same, object]
                                .map(|found| (&found.entry.content_type, &found.entry.metadata));
                            (old != new).then_some(&mut attributes)
                        }
                        None if data.contains(path) => (side.layout != Layout::File).then_some(&mut files),
                        None if is_bookkeeping(side.layout, object) => Some(&mut records),
                        None => Some(&mut others),
                    };
                if let Some(names) = names {
                    names.insert(format!("'{path}'"));
                }
            }
        }
        self.other_differences
            .extend(append_first_names("Data files were added, removed or replaced", &files));
        self.other_differences.extend(append_first_names("Metadata or unused files differ", &records));
        self.other_differences
            .extend(append_first_names("The content type or the attributes differ", &attributes));
        self.not_compared.extend(append_first_names("Other files differ, and were not read", &others));
    }

    fn skip_equal_files(&mut self) {
        let [before, after] = &self.sides;
        let mut unmatched = HashMap::<_, Vec<_>>::new();
        for (index, file) in before.files.iter().enumerate() {
            unmatched.entry(identity(file, before.layout)).or_default().push(index);
        }
        let mut skipped = [BTreeSet::new(), BTreeSet::new()];
        for (index, file) in after.files.iter().enumerate() {
            if let Some(same) = unmatched.get_mut(&identity(file, after.layout)).and_then(Vec::pop) {
                skipped[0].insert(same);
                skipped[1].insert(index);
            }
        }
        drop(unmatched);
        self.skipped_files = self.skipped_files.saturating_add(skipped[1].len() as u64);
        let candidates =
            skipped[1].iter().map(|index| &after.files[*index]).filter(|_| after.schema.is_none());
        self.columns_of = candidates.max_by_key(|file| (!file.is_doubtful, file.input.size)).cloned();
        for (side, skipped) in self.sides.iter_mut().zip(skipped) {
            let files = std::mem::take(&mut side.files).into_iter().enumerate();
            side.files = files.filter(|(index, _)| !skipped.contains(index)).map(|(_, file)| file).collect();
        }
    }
}

fn identity(file: &RowFile, layout: Layout) -> Identity<'_> {
    // Iceberg can rename the column of a partition.
    let is_named = layout != Layout::Iceberg;
    let partition =
        file.partition.iter().map(|(name, value)| (if is_named { name.as_str() } else { "" }, value));
    let deletes = file.deletes.iter().map(|deletion| match deletion {
        Deletion::Positions(input) => (input.content().0.as_bytes(), 0),
        Deletion::Vector(input, offset) => (input.content().0.as_bytes(), *offset),
        Deletion::InlineVector(bytes) => (&bytes[..], 0),
    });
    Identity { content: file.input.content(), partition: partition.collect(), deletes: deletes.collect() }
}

/// Returns whether a file gives the same values on both sides, in the columns that both have.
fn read_alike([before, after]: &[Side; 2]) -> bool {
    let [old, new] = [before, after].map(|side| side.schema.as_deref().unwrap_or_default());
    before.format_name() == after.format_name() && before.format == after.format && scan::read_alike(old, new)
}

/// Returns sentences on the data files that cannot be read.
pub(super) fn describe_obstacles(sides: &[Side]) -> Vec<String> {
    let mut names = BTreeMap::<_, BTreeSet<_>>::new();
    for RowFile { input, .. } in sides.iter().flat_map(|side| &side.files) {
        if let Some(obstacle) = input.obstacle {
            names.entry(obstacle).or_default().insert(format!("'{}'", input.name));
        }
    }
    let sentences = names
        .iter()
        .map(|(obstacle, names)| append_first_names(&format!("A file is left out if it {obstacle}"), names));
    sentences.flatten().collect()
}

/// Returns a sentence that ends with the first few names; `None` if there are none.
pub(super) fn append_first_names(start: &str, names: &BTreeSet<String>) -> Option<String> {
    let first = names.iter().take(NAMED).map(String::as_str).collect::<Vec<_>>().join(", ");
    match names.len() {
        0 => None,
        1..=NAMED => Some(format!("{start}: {first}.")),
        all => Some(format!("{start}: {first} and {} more.", all - NAMED)),
    }
}
