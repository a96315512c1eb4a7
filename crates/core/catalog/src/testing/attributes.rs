//! Attributes of objects, branches and commits.

use std::collections::BTreeMap;

use braid_types::AttributeEdit;

use super::lake::path;
use crate::operation::staging::stage::StagedOperation;
use crate::operation::staging::stage::condition::Condition;

pub fn pairs(text: &str) -> BTreeMap<String, String> {
    text.split(' ')
        .filter_map(|pair| pair.split_once('='))
        .map(|(key, value)| (key.into(), value.into()))
        .collect()
}

/// Builds an edit that sets each `name=value` and removes each bare name.
pub fn change(text: &str) -> AttributeEdit {
    AttributeEdit {
        set: pairs(text),
        remove: text.split(' ').filter(|word| !word.contains('=')).map(Into::into).collect(),
    }
}

pub fn edit(at: &str, text: &str) -> StagedOperation {
    StagedOperation::Edit { path: path(at), edit: change(text), marker: None, condition: Condition::Always }
}
