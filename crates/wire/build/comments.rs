//! Turns the comments of the contract into Rust's documentation.

use std::collections::BTreeMap;

use prost_types::FileDescriptorProto;

// The numbers in `descriptor.proto` that make up the path to a comment.
const FILE_MESSAGES: i32 = 4;
const FILE_SERVICES: i32 = 6;
const MESSAGE_FIELDS: i32 = 2;
const SERVICE_METHODS: i32 = 2;

/// What a field of this name means if it has no comment.
const USUAL_MEANINGS: &[(&str, &str)] = &[
    ("created_at", "When it was created."),
    ("ended_at", "When it ended."),
    ("page_size", "Maximum number of items on the page."),
    ("page_token", "The token from the previous page; `None` for the first page."),
    ("started_at", "When it started."),
    ("updated_at", "When it was last updated."),
];

/// The comments of messages and fields, by `Message` and by `Message.field`.
pub(crate) struct Comments(BTreeMap<String, String>);

impl Comments {
    /// Collects the comments of `files`. A request without one takes that of its RPC.
    pub(crate) fn collect(files: &[&FileDescriptorProto]) -> Self {
        let mut comments = BTreeMap::new();
        for file in files {
            let locations = file.source_code_info.iter().flat_map(|info| &info.location);
            let by_path: BTreeMap<_, _> = locations
                .filter_map(|location| Some((location.path.as_slice(), location.leading_comments.clone()?)))
                .collect();
            let find = |path: &[i32]| by_path.get(path).cloned();
            for (index, message) in (0..).zip(&file.message_type) {
                comments.extend(find(&[FILE_MESSAGES, index]).map(|text| (message.name().to_owned(), text)));
                for (field_index, field) in (0..).zip(&message.field) {
                    let text = find(&[FILE_MESSAGES, index, MESSAGE_FIELDS, field_index]);
                    comments.extend(text.map(|text| (format!("{}.{}", message.name(), field.name()), text)));
                }
            }
            for (index, service) in (0..).zip(&file.service) {
                for (method_index, method) in (0..).zip(&service.method) {
                    let text = find(&[FILE_SERVICES, index, SERVICE_METHODS, method_index])
                        .unwrap_or_else(|| format!("The request of the RPC `{}`.", method.name()));
                    let request = method.input_type().trim_start_matches(".braid.v1.");
                    comments.entry(request.to_owned()).or_insert(text);
                }
            }
        }
        Self(comments)
    }

    /// Returns the doc comment of a message's struct.
    pub(crate) fn document_message(&self, message: &str) -> String {
        format_doc(&self.0.get(message).cloned().unwrap_or_else(|| format!("The message `{message}`.")))
    }

    /// Returns the doc comment of a field. `unset` is the contract's word for the value that is `None` in Rust, if there is one.
    pub(crate) fn document_field(&self, message: &str, field: &str, unset: Option<&str>) -> String {
        let Some(comment) = self.0.get(&format!("{message}.{field}")) else {
            let usual = USUAL_MEANINGS.iter().find(|(name, _)| *name == field).map(|(_, text)| *text);
            return format_doc(usual.unwrap_or(&format!("The {}.", field.replace('_', " "))));
        };
        let mentions = |unset: &&str| {
            comment
                .split(|letter: char| !letter.is_alphanumeric())
                .any(|word| word.eq_ignore_ascii_case(unset))
        };
        match unset.filter(mentions) {
            Some(unset) => format_doc(&format!("{comment}Here, `None` stands for {unset}.")),
            None => format_doc(comment),
        }
    }
}

/// Returns `text` as lines of a doc comment. Outside of backticks, rustdoc would take brackets for links and HTML tags.
fn format_doc(text: &str) -> String {
    let mut escaped = String::new();
    let mut is_code = false;
    for letter in text.chars() {
        is_code ^= letter == '`';
        if !is_code && matches!(letter, '[' | ']' | '<' | '>') {
            escaped.push('\\');
        }
        escaped.push(letter);
    }
    escaped.lines().flat_map(|line| ["/// ", line.trim(), "\n"]).collect()
}
