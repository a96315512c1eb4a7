//! Consecutive rows of one file, with the values that its partition and the table's defaults add.

use std::sync::{Mutex, PoisonError};

use super::{OF_PARTITION, Result};
use crate::job::{DataFile, Field, Literal};
use crate::sentences::Sentences;
use crate::value::Value;

/// Takes the values of a column, one for each row.
pub(crate) type OnValue<'a> = &'a mut dyn FnMut(&Value);

/// The cells that a file has for a segment.
pub(crate) trait FileColumns {
    /// Gives the values of a field, once at most. A row that lacks it has the value `absent`.
    fn read(&mut self, field: usize, absent: &Value, on_value: OnValue) -> Result<()>;

    /// Returns the rows that have a field, with their values, if the format stores no others.
    fn sparse(&self, _field: usize) -> Option<&[(usize, Value<'_>)]> {
        None
    }

    /// Returns whether a value could not be decoded since the last call.
    fn take_undecoded(&mut self) -> bool {
        false
    }

    /// Returns whether the file's schema shows that no row has the field.
    fn lacks(&self, _field: usize) -> bool {
        false
    }
}

pub(crate) struct Segment<'a> {
    pub(crate) rows: usize,
    pub(super) columns: &'a mut dyn FileColumns,
    pub(super) file: &'a DataFile,
    pub(super) fields: &'a [Field],
    pub(super) is_of_table: bool,
    /// Why values may be other than engines read them.
    pub(super) gaps: &'a Mutex<Sentences>,
}

impl Segment<'_> {
    /// Gives each row's index in the segment, and its value of a field. A field can be read once.
    ///
    /// Nulls that the file does not store are left out, so that they cost nothing. Returns their number.
    pub(crate) fn read(&mut self, index: usize, mut on_value: impl FnMut(usize, &Value)) -> Result<usize> {
        let field = &self.fields[index];
        let partition = partition_value(self.file, field);
        let absent = match partition {
            // The columns of a folder have no declared type.
            Some(literal @ Literal::Text(text)) if !self.is_of_table => Some(Value::literal(literal, field))
                .filter(|value| !value.is_undecoded())
                .unwrap_or(Value::Text(text.as_bytes().into())),
            _ => Value::literal(partition.unwrap_or(&field.default), field),
        };
        let is_lacking = self.columns.lacks(index);
        if absent.is_null()
            && let Some(cells) = if is_lacking { Some(&[][..]) } else { self.columns.sparse(index) }
        {
            cells.iter().for_each(|(row, value)| on_value(*row, value));
            return Ok(self.rows - cells.len());
        }
        let must_agree = self.is_of_table && partition.is_some() && !is_lacking;
        let mut disagrees = false;
        let mut row = 0;
        self.columns.read(index, &absent, &mut |value| {
            disagrees |= must_agree && !value.equals_literal(&absent);
            on_value(row, value);
            row += 1;
        })?;
        if self.columns.take_undecoded() || is_lacking && absent.is_undecoded() {
            self.add_gap(&format!(
                "Some values of '{}' in '{}' cannot be decoded. Only their stored form was read.",
                field.name, self.file.blob.name
            ));
        }
        if disagrees {
            self.add_gap(&format!(
                "The table gives '{}' the partition value {} for '{}', but the file stores other values. Those were read, though some engines read the partition value.",
                self.file.blob.name,
                absent.to_cell().map_or_else(|| "null".to_owned(), |text| format!("'{text}'")),
                field.name
            ));
        }
        Ok(0)
    }

    fn add_gap(&self, sentence: &str) {
        self.gaps.lock().unwrap_or_else(PoisonError::into_inner).add(sentence);
    }
}

fn partition_value<'a>(file: &'a DataFile, field: &Field) -> Option<&'a Literal> {
    let named = |name: &str| file.partition.iter().find(|(known, _)| known == name).map(|(_, value)| value);
    named(field.stored_name()).or_else(|| named(field.name.strip_suffix(OF_PARTITION).unwrap_or(&field.name)))
}
