//! The schemas of users' Parquet files, and whether two are compatible.

use std::collections::BTreeMap;

use braid_preview::{Element, Repetition};

/// Number of added columns that are kept for a table.
const ADDED: usize = 1_000;
/// Maximum size of the paths of all columns and groups of a file.
const PATH_BYTES: usize = 16 << 20;

/// A file's columns and groups.
#[derive(Debug, Clone)]
pub struct Schema {
    /// In the file's order.
    elements: Vec<Element>,
    /// The index of each by its path. Names within lists are the same for all writers.
    paths: BTreeMap<Vec<String>, usize>,
}

impl Schema {
    /// Takes the [elements of a footer](braid_preview::schema_elements).
    pub fn new(elements: Vec<Element>) -> Result<Self, String> {
        let too_long = || format!("the paths of its columns have more than {} MiB", PATH_BYTES >> 20);
        Ok(Self { paths: paths(&elements).ok_or_else(too_long)?, elements })
    }

    /// Returns why a file of this schema cannot be read together with one of an earlier. It may add optional columns.
    pub fn breaks(&self, earlier: &Self) -> Option<String> {
        let changed = earlier.paths.iter().find_map(|(path, old)| {
            let (old, name) = (&earlier.elements[*old], path.join("."));
            let Some(new) = self.get(path) else { return Some(format!("column '{name}' is missing")) };
            let is_tighter = (old.repetition, new.repetition) == (Repetition::Optional, Repetition::Required);
            (kind_of(old) != kind_of(new) || (old.repetition != new.repetition && !is_tighter)).then(|| {
                let [old, new] = [old, new].map(|side| format!("{} {}", side.repetition, kind_of(side)));
                format!("column '{name}' is {new}, not {old}")
            })
        });
        changed.or_else(|| {
            let is_new = |path: &[String]| {
                earlier.get(path).is_none()
                    && (path.len() == 1 || earlier.get(&path[..path.len() - 1]).is_some())
            };
            let (path, _) = self
                .paths
                .iter()
                .find(|(path, at)| self.elements[**at].repetition == Repetition::Required && is_new(path))?;
            Some(format!("the new column '{}' is not optional", path.join(".")))
        })
    }

    fn get(&self, path: &[String]) -> Option<&Element> {
        Some(&self.elements[*self.paths.get(path)?])
    }
}

/// The types of the columns that files have added to their table.
#[derive(Debug, Default)]
pub struct AddedColumns(BTreeMap<Vec<String>, String>);

impl AddedColumns {
    /// Notes the columns of a file that the table lacks. Returns why one does not fit that of an earlier file.
    pub fn note(&mut self, file: &Schema, table: &Schema) -> Option<String> {
        file.paths.iter().filter(|(path, _)| table.get(path).is_none()).find_map(|(path, at)| {
            let kind = kind_of(&file.elements[*at]);
            if self.0.len() < ADDED {
                self.0.entry(path.clone()).or_insert_with(|| kind.clone());
            }
            let earlier = self.0.get(path).filter(|earlier| **earlier != kind)?;
            Some(format!("the new column '{}' is {kind}, but {earlier} in another new file", path.join(".")))
        })
    }
}

fn kind_of(element: &Element) -> String {
    match (element.physical.as_deref().unwrap_or("group"), element.annotation.as_str()) {
        // Writers choose the physical type of a decimal.
        (_, annotation) if annotation.starts_with("DECIMAL") => annotation.to_owned(),
        (physical, "") => physical.to_owned(),
        (physical, annotation) => format!("{physical} ({annotation})"),
    }
}

fn paths(elements: &[Element]) -> Option<BTreeMap<Vec<String>, usize>> {
    let (mut paths, mut groups, mut path, mut bytes) =
        (BTreeMap::new(), Vec::<&Element>::new(), Vec::<String>::new(), 0);
    for (index, element) in elements.iter().enumerate() {
        groups.truncate(element.depth);
        path.truncate(element.depth);
        path.push(match groups[..] {
            [.., group] if group.annotation == "LIST" || group.annotation == "MAP" => "list".to_owned(),
            [.., list, item] if list.annotation == "LIST" && item.children == 1 => "element".to_owned(),
            _ => element.name.clone(),
        });
        bytes += path.iter().map(|name| name.len() + size_of::<String>()).sum::<usize>();
        if bytes > PATH_BYTES {
            return None;
        }
        paths.insert(path.clone(), index);
        groups.push(element);
    }
    Some(paths)
}
