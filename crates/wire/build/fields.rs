//! Decides the Rust type of a field, from its type in the contract and the tables in `field_types.rs`.

use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::{DescriptorProto, FieldDescriptorProto};

use super::field_types::{CHECKED_TYPES, ETAGS, NEW_PATHS, OPTIONAL, REQUIRED};
use super::message_types::to_rust_name;

/// A field of a checked struct.
pub(crate) struct Field<'a> {
    pub(crate) name: &'a str,
    pub(crate) rust_type: String,
    /// The type of one value, without `Vec` or `Option`.
    pub(crate) item_type: &'a str,
    /// How the macro `message!` converts it, unless its type says so: `required`, `optional`, `new_path` or `etag`.
    pub(crate) conversion: Option<&'static str>,
    /// The contract's word for the plain value that becomes `None`.
    pub(crate) unset: Option<&'static str>,
}

impl<'a> Field<'a> {
    /// Fails if the field has a type for which the crate has no conversion.
    pub(crate) fn new(message: &DescriptorProto, field: &'a FieldDescriptorProto) -> Result<Self, String> {
        let (name, full_name) = (field.name(), format!("{}.{}", message.name(), field.name()));
        let is_in = |table: &[&str]| table.contains(&full_name.as_str());
        let is_optional = (is_in(OPTIONAL) || OPTIONAL.contains(&name)) && !is_in(REQUIRED);
        let item_type = match field.r#type() {
            Type::String => find_checked_type(&full_name).or(find_checked_type(name)).unwrap_or("String"),
            Type::Message if is_map(message, field) => "BTreeMap<String, String>",
            Type::Message if field.type_name() == ".google.protobuf.Timestamp" => "Time",
            Type::Message | Type::Enum => to_rust_name(field.type_name().trim_start_matches(".braid.v1.")),
            Type::Bool => "bool",
            Type::Int32 => "i32",
            Type::Uint32 => "u32",
            Type::Uint64 => "u64",
            other => return Err(format!("{full_name}: {} has no checked form", other.as_str_name())),
        };
        let (plain, option) = (item_type.to_owned(), format!("Option<{item_type}>"));
        let (rust_type, conversion, unset) = match field.r#type() {
            _ if is_map(message, field) => (plain, None, None),
            _ if field.label() == Label::Repeated => (format!("Vec<{item_type}>"), None, None),
            Type::Bool | Type::Uint64 if field.proto3_optional() => (option, None, None),
            _ if field.proto3_optional() => (option, Some("optional"), None),
            Type::Message if is_optional => (option, Some("optional"), None),
            Type::Message => (plain, Some("required"), None),
            Type::String if is_optional => (option, None, Some("empty")),
            Type::Uint32 if is_optional => (option, None, Some("0")),
            Type::String if is_in(NEW_PATHS) => (plain, Some("new_path"), None),
            Type::String if is_in(ETAGS) => (plain, Some("etag"), None),
            _ => (plain, None, None),
        };
        Ok(Self { name, rust_type, item_type, conversion, unset })
    }
}

fn find_checked_type(key: &str) -> Option<&'static str> {
    CHECKED_TYPES.iter().find(|(_, keys)| keys.contains(&key)).map(|(rust_type, _)| *rust_type)
}

/// A map is described as a list of entries, whose message is nested in the one that has the map.
fn is_map(message: &DescriptorProto, field: &FieldDescriptorProto) -> bool {
    let mut entries = message
        .nested_type
        .iter()
        .filter(|nested| nested.options.as_ref().is_some_and(|options| options.map_entry == Some(true)));
    entries.any(|entry| field.type_name() == format!(".braid.v1.{}.{}", message.name(), entry.name()))
}
