//! The merge of one object that both sides changed.

use braid_types::{Entry, check_metadata, merge_attributes};

use crate::Value;

/// Returns the destination's entry with the attributes of both sides, if they have the same data and no attribute conflicts.
pub(crate) fn merge_entries(base: Option<&Value>, dest: &Value, source: &Value) -> Option<Value> {
    let (dest, source) = (dest.entry().ok()?, source.entry().ok()?);
    if !dest.has_data_of(&source) {
        return None;
    }
    let base = base.map(Value::entry).transpose().ok()?.map(|base| base.metadata).unwrap_or_default();
    let metadata = merge_attributes(&base, &dest.metadata, &source.metadata)?;
    check_metadata("", &metadata).ok()?;
    Some(Value::of(&Entry { metadata, ..dest }))
}
