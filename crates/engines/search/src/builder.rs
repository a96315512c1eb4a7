//! The index builder.

use std::collections::HashMap;

use braid_tree::EntryView;
use bytes::Bytes;
use prost::Message;
use zstd::bulk::Compressor;

use crate::index::Index;
use crate::query::Column;
use crate::sections::{Numbers, PATHS, Paths, Postings, Sections};
use crate::terms::{visit_entry, visit_words};

const LEVEL: i32 = 1;

/// A builder that takes entries in path order.
#[derive(Default)]
pub struct IndexBuilder {
    rows: u32,
    first_path: Bytes,
    last_path: Vec<u8>,
    paths: Paths,
    columns: [Vec<i64>; 2],
    /// Rows by field and term.
    fields: HashMap<String, HashMap<String, Vec<u32>>>,
}

impl IndexBuilder {
    /// Adds the next entry.
    pub fn add(&mut self, path: &[u8], entry: &EntryView<'_>) {
        if self.rows == 0 {
            self.first_path = Bytes::copy_from_slice(path);
        }
        self.paths.push(&self.last_path, path);
        path.clone_into(&mut self.last_path);
        for (values, column) in self.columns.iter_mut().zip(Column::ALL) {
            values.push(column.of(entry));
        }
        let mut term = String::new();
        let visit = &mut |field: &str, kind, value: &str| {
            term.clear();
            term.push(kind);
            term.push_str(value);
            match self.fields.get_mut(field).and_then(|terms| terms.get_mut(&term)) {
                Some(rows) if rows.last() == Some(&self.rows) => {}
                Some(rows) => rows.push(self.rows),
                None => drop(
                    self.fields.entry(field.to_owned()).or_default().insert(term.clone(), vec![self.rows]),
                ),
            }
        };
        visit_words(path, visit);
        visit_entry(entry, visit);
        self.rows += 1;
    }

    /// Returns the index.
    pub fn finish(self) -> Index {
        let fields =
            self.fields.into_iter().map(|(field, terms)| (field, Postings::new(terms).encode_to_vec()));
        let columns = self
            .columns
            .into_iter()
            .zip(Column::ALL)
            .map(|(values, column)| (column.name().to_owned(), Numbers::new(values).encode_to_vec()));
        let mut compressor = Compressor::new(LEVEL).expect("the level is valid");
        let by_name = fields.chain(columns).chain([(PATHS.to_owned(), self.paths.encode_to_vec())]).map(
            |(name, plain)| {
                let mut compressed = compressor.compress(&plain).expect("any bytes can be compressed");
                compressed.shrink_to_fit();
                (name, compressed)
            },
        );
        Index(Sections {
            rows: self.rows,
            first_path: self.first_path,
            last_path: self.last_path.into(),
            by_name: by_name.collect(),
        })
    }
}
