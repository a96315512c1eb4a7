//! A schema as a list of its columns and groups, whose types have one name whichever writer made the file.

use std::fmt;

use parquet::basic::{
    ConvertedType, LogicalType, Repetition as Stored, TimeUnit, TimestampType, Type as Physical,
};
use parquet::file::metadata::ParquetMetaDataReader;
use parquet::schema::types::{Type, TypePtr};
use serde::{Deserialize, Serialize};

use super::damaged;
use crate::rows::catch_damage;

/// Maximum number of columns and groups, and their maximum depth.
const ELEMENTS: usize = 100_000;
const DEPTH: usize = 64;
/// The coordinates of a geometry that names none.
const DEFAULT_CRS: &str = "OGC:CRS84";

/// A column or a group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Element {
    /// Its name within its group.
    pub name: String,
    /// The number of groups around it, without the root.
    pub depth: usize,
    /// The physical type of a column, such as `INT64`.
    pub physical: Option<String>,
    /// How often it occurs.
    pub repetition: Repetition,
    /// The number of fields in a group.
    pub children: usize,
    /// The whole logical type, such as `STRING` or `TIMESTAMP(MICROS, UTC)`. It is empty if that adds nothing to the physical type.
    pub annotation: String,
}

/// How often a field occurs in its group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Repetition {
    /// Once.
    Required,
    /// At most once.
    Optional,
    /// Any number of times.
    Repeated,
}

impl fmt::Display for Repetition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Required => "required",
            Self::Optional => "optional",
            Self::Repeated => "repeated",
        })
    }
}

/// Reads the schema at the start of a footer. Each group is followed by its fields, and the root is left out.
///
/// A damaged footer can end this process, so a server asks a decoder for [`Contents::Footer`](crate::Contents::Footer).
pub fn schema_elements(footer: &[u8]) -> Result<Vec<Element>, String> {
    catch_damage(|| {
        let schema = ParquetMetaDataReader::decode_schema(footer).map_err(damaged)?;
        let mut elements = Vec::new();
        add_fields(schema.root_schema(), 0, &mut elements).map(|()| elements)
    })
}

fn add_fields(group: &Type, depth: usize, elements: &mut Vec<Element>) -> Result<(), String> {
    for field in fields_of(group) {
        if depth == DEPTH {
            return Err(format!("its schema is nested more than {DEPTH} deep"));
        }
        if elements.len() == ELEMENTS {
            return Err(format!("its schema has more than {ELEMENTS} fields"));
        }
        elements.push(Element {
            name: field.name().to_owned(),
            depth,
            physical: field.is_primitive().then(|| field.get_physical_type().to_string()),
            repetition: match field.get_basic_info().repetition() {
                Stored::REQUIRED => Repetition::Required,
                Stored::OPTIONAL => Repetition::Optional,
                Stored::REPEATED => Repetition::Repeated,
            },
            children: fields_of(field).len(),
            annotation: annotation_of(field),
        });
        add_fields(field, depth + 1, elements)?;
    }
    Ok(())
}

pub(super) fn fields_of(field: &Type) -> &[TypePtr] {
    if field.is_group() { field.get_fields() } else { &[] }
}

fn annotation_of(field: &Type) -> String {
    let info = field.get_basic_info();
    match (info.logical_type_ref().cloned().or_else(|| meaning_of_converted(field)), field) {
        (Some(logical), _) => name_of(&logical),
        (None, _) if info.converted_type() == ConvertedType::INTERVAL => "INTERVAL".to_owned(),
        (None, Type::PrimitiveType { physical_type: Physical::FIXED_LEN_BYTE_ARRAY, type_length, .. }) => {
            format!("{type_length} bytes")
        }
        (None, _) => String::new(),
    }
}

/// Returns the logical type that Parquet's specification gives to the converted type of a field.
fn meaning_of_converted(field: &Type) -> Option<LogicalType> {
    use ConvertedType::*;
    let info = field.get_basic_info();
    Some(match info.converted_type() {
        NONE | INTERVAL => return None,
        // On the pairs of a map it says nothing. Some writers put it on the map itself.
        MAP_KEY_VALUE if info.repetition() == Stored::REPEATED => return None,
        MAP | MAP_KEY_VALUE => LogicalType::Map,
        LIST => LogicalType::List,
        UTF8 => LogicalType::String,
        ENUM => LogicalType::Enum,
        JSON => LogicalType::Json,
        BSON => LogicalType::Bson,
        DECIMAL if field.is_group() => return None,
        DECIMAL => LogicalType::decimal(field.get_scale(), field.get_precision()),
        DATE => LogicalType::Date,
        TIME_MILLIS => LogicalType::time(true, TimeUnit::MILLIS),
        TIME_MICROS => LogicalType::time(true, TimeUnit::MICROS),
        TIMESTAMP_MILLIS => LogicalType::timestamp(true, TimeUnit::MILLIS),
        TIMESTAMP_MICROS => LogicalType::timestamp(true, TimeUnit::MICROS),
        UINT_8 => LogicalType::integer(8, false),
        UINT_16 => LogicalType::integer(16, false),
        UINT_32 => LogicalType::integer(32, false),
        UINT_64 => LogicalType::integer(64, false),
        INT_8 => LogicalType::integer(8, true),
        INT_16 => LogicalType::integer(16, true),
        INT_32 => LogicalType::integer(32, true),
        INT_64 => LogicalType::integer(64, true),
    })
}

fn name_of(logical: &LogicalType) -> String {
    let time = |name: &str, of: &TimestampType| {
        format!("{name}({:?}, {})", of.unit, if of.is_adjusted_to_u_t_c { "UTC" } else { "local" })
    };
    match logical {
        LogicalType::Integer(int) if int.is_signed && int.bit_width >= 32 => String::new(),
        LogicalType::Integer(int) => format!("{}INT_{}", if int.is_signed { "" } else { "U" }, int.bit_width),
        LogicalType::Decimal(decimal) => format!("DECIMAL({}, {})", decimal.precision, decimal.scale),
        LogicalType::Time(of) => time("TIME", of),
        LogicalType::Timestamp(of) => time("TIMESTAMP", of),
        LogicalType::Variant(of) => format!("VARIANT({})", of.specification_version.unwrap_or(1)),
        LogicalType::Geometry(of) => format!("GEOMETRY({})", of.crs.as_deref().unwrap_or(DEFAULT_CRS)),
        LogicalType::Geography(of) => {
            format!(
                "GEOGRAPHY({}, {:?})",
                of.crs.as_deref().unwrap_or(DEFAULT_CRS),
                of.algorithm.unwrap_or_default()
            )
        }
        LogicalType::Unknown => "NULL".to_owned(),
        LogicalType::_Unknown { field_id } => format!("logical type {field_id}"),
        without_parameters => format!("{without_parameters:?}").to_uppercase(),
    }
}
