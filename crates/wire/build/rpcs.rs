//! Writes the constants of `rpc`.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::fmt::Write;

use heck::{ToShoutySnakeCase, ToSnakeCase};
use prost_types::{FileDescriptorSet, MethodDescriptorProto};

use crate::INTERNAL_CONTRACTS;

/// Returns the code of `rpc.rs`: a constant for each public RPC, and the conversions between `()` and responses without fields.
pub(crate) fn generate(descriptors: &FileDescriptorSet) -> Result<String, Box<dyn Error>> {
    let messages = descriptors.file.iter().flat_map(|file| &file.message_type);
    let fields: BTreeMap<_, _> =
        messages.map(|message| (format!(".braid.v1.{}", message.name()), &message.field)).collect();
    let mut code = String::new();
    let mut empty_responses = BTreeSet::new();
    let public = descriptors.file.iter().filter(|file| !INTERNAL_CONTRACTS.contains(&file.name()));
    for service in public.flat_map(|file| &file.service) {
        for method in &service.method {
            let has_request_id = fields[method.input_type()].iter().any(|field| field.name() == "request_id");
            code += &format_constant(service.name(), method, has_request_id);
            if fields.get(method.output_type()).is_some_and(|fields| fields.is_empty()) {
                empty_responses.insert(to_rust_path(method.output_type()));
            }
        }
    }
    for response in empty_responses {
        writeln!(code, "crate::response::empty!({response});")?;
    }
    writeln!(code, "pub(crate) const INTERNAL_CONTRACTS: &[&str] = &{INTERNAL_CONTRACTS:?};")?;
    Ok(code)
}

fn format_constant(service: &str, method: &MethodDescriptorProto, has_request_id: bool) -> String {
    let constant = method.name().to_shouty_snake_case();
    let shape = if method.server_streaming() { "Streaming" } else { "Unary" };
    let [request, response] = [method.input_type(), method.output_type()].map(to_rust_path);
    let path = format!("/braid.v1.{service}/{}", method.name());
    let subject = service.trim_end_matches("Service").replace("PullRequest", "Pull").to_snake_case();
    let name = format!("grpc.{subject}.{}", method.name().to_snake_case());
    let setter = if has_request_id { "Some(crate::Mutation::set_request_id)" } else { "None" };
    format!(
        "/// `{path}`
        pub const {constant}: {shape}<{request}, {response}> = Rpc {{
            path: {path:?}, name: {name:?}, properties: table::{constant}, set_request_id: {setter}, response: PhantomData,
        }};\n"
    )
}

fn to_rust_path(message: &str) -> String {
    message.replace(".braid.own.", "crate::").replace(".braid.v1.", "crate::proto::")
}
