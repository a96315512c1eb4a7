//! Writes the checked struct of each public message, with its constructor and its conversions.

use std::collections::BTreeSet;

use prost_types::field_descriptor_proto::Label;
use prost_types::{DescriptorProto, FileDescriptorSet};

use super::comments::Comments;
use super::constructors::{CONVERTING, EXACT};
use super::field_types::{CHECKED_TYPES, ETAGS, NEW_PATHS, OPTIONAL, REQUIRED, SWEEPING_FLAGS};
use super::fields::Field;
use super::message_types::{
    COPY, DEFAULT, DEFINED_IN_TYPES, MOVED_FIELDS, NOT_GENERATED, RUST_NAMES, to_rust_name,
};
use crate::INTERNAL_CONTRACTS;

/// Returns the code that `src/messages.rs` includes.
pub(crate) fn generate(descriptors: &FileDescriptorSet) -> Result<String, String> {
    let files = descriptors.file.iter().filter(|file| file.package() == "braid.v1");
    let files: Vec<_> = files.filter(|file| !INTERNAL_CONTRACTS.contains(&file.name())).collect();
    let messages: Vec<_> = files.iter().flat_map(|file| &file.message_type).collect();
    check_tables(&messages)?;
    let comments = Comments::collect(&files);
    let generated = messages.into_iter().filter(|message| is_generated(message));
    generated.map(|message| Message::new(message)?.format(&comments)).collect()
}

/// Fails if a table names a message or a field that the contract lacks. A misspelt name would leave a field unchecked.
fn check_tables(messages: &[&DescriptorProto]) -> Result<(), String> {
    let mut known = BTreeSet::new();
    for message in messages {
        known.insert(message.name().to_owned());
        for field in &message.field {
            known.extend([field.name().to_owned(), format!("{}.{}", message.name(), field.name())]);
        }
    }
    let mut lists = vec![COPY, DEFAULT, DEFINED_IN_TYPES, NOT_GENERATED];
    lists.extend([ETAGS, NEW_PATHS, OPTIONAL, REQUIRED, SWEEPING_FLAGS]);
    lists.extend(CHECKED_TYPES.iter().map(|(_, keys)| *keys));
    let mut named = lists.concat();
    named.extend(RUST_NAMES.iter().map(|(message, _)| *message));
    named.extend(CONVERTING.iter().chain(EXACT).map(|(message, _)| *message));
    named.extend(MOVED_FIELDS.iter().map(|(message, ..)| *message));
    match named.into_iter().find(|name| !known.contains(*name)) {
        Some(name) => Err(format!("a table in crates/wire/build names '{name}', which is not in proto/")),
        None => Ok(()),
    }
}

/// A `oneof` needs a type that is written by hand. A response without fields becomes `()`, in `rpcs.rs`.
fn is_generated(message: &DescriptorProto) -> bool {
    let has_oneof = message.field.iter().any(|field| field.oneof_index.is_some() && !field.proto3_optional());
    let is_empty_response = message.field.is_empty() && message.name().ends_with("Response");
    !(has_oneof || is_empty_response || NOT_GENERATED.contains(&message.name()))
}

/// A message of the contract, with the fields that its checked form has.
struct Message<'a> {
    descriptor: &'a DescriptorProto,
    name: &'a str,
    rust_name: &'a str,
    fields: Vec<Field<'a>>,
    /// Whether it is a request with a `request_id`, which is not among `fields`.
    is_mutation: bool,
    /// Its flag from [`SWEEPING_FLAGS`], which is not among `fields` either.
    sweeping_flag: Option<&'a str>,
}

impl<'a> Message<'a> {
    fn new(descriptor: &'a DescriptorProto) -> Result<Self, String> {
        let name = descriptor.name();
        let (mut fields, mut is_mutation, mut sweeping_flag) = (Vec::new(), false, None);
        for field in &descriptor.field {
            match field.name() {
                "request_id" if name.ends_with("Request") => is_mutation = true,
                flag if SWEEPING_FLAGS.contains(&flag) => sweeping_flag = Some(flag),
                _ => fields.push(Field::new(descriptor, field)?),
            }
        }
        let mut message =
            Self { descriptor, name, rust_name: to_rust_name(name), fields, is_mutation, sweeping_flag };
        for (_, moved, next) in MOVED_FIELDS.iter().filter(|(owner, ..)| *owner == name) {
            let field = message.fields.remove(message.find_field(moved)?);
            message.fields.insert(message.find_field(next)?, field);
        }
        Ok(message)
    }

    fn find_field(&self, name: &str) -> Result<usize, String> {
        let position = self.fields.iter().position(|field| field.name == name);
        position.ok_or_else(|| {
            format!("a table in crates/wire/build names '{name}', which is not in {}", self.name)
        })
    }

    fn format(&self, comments: &Comments) -> Result<String, String> {
        if let Some(code) = self.format_unwrapped_response() {
            Ok(code)
        } else if DEFINED_IN_TYPES.contains(&self.name) {
            Ok(self.format_conversions())
        } else {
            Ok([self.format_struct(comments), self.format_constructor()?, self.format_conversions()].concat())
        }
    }

    /// Returns the conversions of a response that needs no struct, because it is a page, a list or one value.
    fn format_unwrapped_response(&self) -> Option<String> {
        if !self.rust_name.ends_with("Response") {
            return None;
        }
        let (first, rest) = self.fields.split_first()?;
        let (item, source) = (first.item_type, format!("{}.{}", self.name, first.name));
        let is_list = self.descriptor.field[0].label() == Label::Repeated;
        match rest {
            [token] if is_list && token.name == "next_page_token" => {
                Some(format!("page!({item} = {source});\n"))
            }
            [] if is_list => Some(format!("batch!({item} = {source});\n")),
            [] => {
                let conversion = first.conversion.map(|name| format!(" as {name}")).unwrap_or_default();
                Some(format!("single!({} = {source}{conversion});\n", first.rust_type))
            }
            _ => None,
        }
    }

    fn format_struct(&self, comments: &Comments) -> String {
        let mut code = comments.document_message(self.name);
        let copy = if COPY.contains(&self.name) { ", Copy" } else { "" };
        let default = if DEFAULT.contains(&self.name) { ", Default" } else { "" };
        code += &format!("#[derive(Debug, Clone{copy}{default}, PartialEq, Eq)]\n");
        code += &format!("pub struct {} {{\n", self.rust_name);
        for field in &self.fields {
            code += &comments.document_field(self.name, field.name, field.unset);
            code += &format!("pub {}: {},\n", field.name, field.rust_type);
        }
        code + "}\n"
    }

    /// Returns `new`, if `constructors.rs` lists one.
    fn format_constructor(&self) -> Result<String, String> {
        let find = |table: &'static [(&str, &[&str])]| table.iter().find(|(name, _)| *name == self.name);
        let Some((_, arguments)) = find(CONVERTING).or(find(EXACT)) else { return Ok(String::new()) };
        let converts = find(CONVERTING).is_some();
        let (mut parameters, mut values) = (Vec::new(), Vec::new());
        for name in *arguments {
            let rust_type = &self.fields[self.find_field(name)?].rust_type;
            if converts {
                parameters.push(format!("{name}: impl Into<{rust_type}>"));
                values.push(format!("{name}: {name}.into()"));
            } else {
                parameters.push(format!("{name}: {rust_type}"));
                values.push((*name).to_owned());
            }
        }
        let unset = self.fields.iter().filter(|field| !arguments.contains(&field.name));
        values.extend(unset.map(|field| format!("{}: Default::default()", field.name)));
        let doc = if parameters.len() == values.len() {
            "Creates it from its fields."
        } else {
            "Creates it with nothing but these fields set."
        };
        let (name, parameters, values) = (self.rust_name, parameters.join(", "), values.join(", "));
        Ok(format!(
            "impl {name} {{\n/// {doc}\npub fn new({parameters}) -> Self {{ Self {{ {values} }} }}\n}}\n"
        ))
    }

    fn format_conversions(&self) -> String {
        let format_field = |field: &Field<'_>| match field.conversion {
            Some(conversion) => format!("{}: {conversion}", field.name),
            None => field.name.to_owned(),
        };
        let fields = self.fields.iter().map(format_field).collect::<Vec<_>>().join(", ");
        let mutation = if self.is_mutation { " mutation" } else { "" };
        let flag = self.sweeping_flag.map(|flag| format!(" [{flag}]")).unwrap_or_default();
        format!("message!({} = {} {{ {fields} }}{mutation}{flag});\n", self.rust_name, self.name)
    }
}
