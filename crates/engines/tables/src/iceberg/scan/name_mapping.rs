//! The names that fields have in files without ids, such as those that `add_files` brought.

use std::collections::HashMap;

use braid_types::Result;
use serde::Deserialize;

use crate::error::invalid;
use crate::iceberg::table::TableMetadata;
use crate::scan::Field;

const PROPERTY: &str = "schema.name-mapping.default";

#[derive(Deserialize)]
struct Mapped {
    #[serde(rename = "field-id")]
    id: Option<i32>,
    names: Option<Vec<String>>,
    fields: Option<Vec<Mapped>>,
}

/// Gives the fields their mapped names, if the table has a mapping.
pub(super) fn apply(table: &TableMetadata, fields: &mut [Field]) -> Result<()> {
    let Some(text) = table.properties.get(PROPERTY) else { return Ok(()) };
    let mapping: Vec<Mapped> = serde_json::from_str(text)
        .map_err(|error| invalid(format_args!("its property '{PROPERTY}' is no name mapping ({error})")))?;
    map_names(fields, &mapping);
    Ok(())
}

fn map_names(fields: &mut [Field], mapping: &[Mapped]) {
    let by_id: HashMap<_, _> = mapping.iter().map(|mapped| (mapped.id, mapped)).collect();
    for field in fields {
        let mapped = by_id.get(&field.id);
        field.mapped_names = Some(mapped.and_then(|mapped| mapped.names.clone()).unwrap_or_default());
        map_names(
            &mut field.children,
            mapped.and_then(|mapped| mapped.fields.as_deref()).unwrap_or_default(),
        );
    }
}
