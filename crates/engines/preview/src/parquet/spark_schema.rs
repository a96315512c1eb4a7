//! Spark 4.0 stores a VARIANT as a plain struct, and tells its type only in a schema of its own.

use parquet::file::metadata::FileMetaData;
use serde_json::Value as Json;

use super::shape::{Form, Member, Shape};

const KEY: &str = "org.apache.spark.sql.parquet.row.metadata";
const VARIANT: &str = "variant";

pub(super) fn mark_variants(file: &FileMetaData, members: &mut [Member]) {
    let pair = file.key_value_metadata().into_iter().flatten().find(|pair| pair.key == KEY);
    let text = pair.and_then(|pair| pair.value.as_deref()).filter(|text| text.contains(VARIANT));
    if let Some(schema) = text.and_then(|text| serde_json::from_str(text).ok()) {
        mark_members(members, &schema);
    }
}

fn mark_members(members: &mut [Member], kind: &Json) {
    for (member, field) in members.iter_mut().zip(kind["fields"].as_array().into_iter().flatten()) {
        if field["name"] == member.name.as_str() {
            mark(&mut member.shape, &field["type"]);
        }
    }
}

fn mark(shape: &mut Shape, kind: &Json) {
    match &mut shape.form {
        _ if kind == VARIANT => shape.read_as_variant(),
        Form::Struct(members, _) => mark_members(members, kind),
        Form::Repeated(_, parts) => {
            let names: &[_] = if parts.len() == 1 { &["elementType"] } else { &["keyType", "valueType"] };
            parts.iter_mut().zip(names).for_each(|(part, name)| mark(part, &kind[name]));
        }
        Form::Leaf | Form::Variant(_) => {}
    }
}
