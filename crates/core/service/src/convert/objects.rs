//! Entries as callers see them. Each conversion needs the erased data, because the address of an inline object is its content.

use braid_catalog::Object;
use braid_types::erasure::{DataRef, ErasedData, Tombstone};
use braid_types::{Entry, ObjectPath};
use braid_wire as wire;

use crate::service::caller::Caller;

pub(crate) type Conversion = fn(Object, &ErasedData) -> wire::Object;

/// Converts an entry of the repository with this storage namespace. Its generation is that of the stored entry.
pub fn entry(path: ObjectPath, entry: Entry, namespace: &str, erased: &ErasedData) -> wire::Object {
    hide_erased(wire::Object::resolved(path, entry, namespace), namespace, erased)
}

/// Converts an object for callers, with its full address.
pub fn object(object: Object, erased: &ErasedData) -> wire::Object {
    entry(object.path, object.entry, &object.namespace, erased)
}

/// As [`object`], with generation 0, which saves a hash.
pub(crate) fn object_without_generation(object: Object, erased: &ErasedData) -> wire::Object {
    let Object { path, entry, namespace } = object;
    hide_erased(wire::Object::without_generation(path, entry, &namespace), &namespace, erased)
}

/// As [`object`], for a caller that has looked for the tombstone itself.
pub(crate) fn object_with_tombstone(object: Object, tombstone: Option<Tombstone>) -> wire::Object {
    hide(wire::Object::resolved(object.path, object.entry, &object.namespace), tombstone)
}

/// Summarizes an object. That of a missing one has generation 0.
pub(crate) fn object_summary(found: Option<Object>, erased: &ErasedData) -> wire::ObjectSummary {
    match found {
        Some(found) => object(found, erased).into(),
        None => wire::ObjectSummary::default(),
    }
}

/// Returns the conversion of an object that a caller has looked up.
pub(crate) fn object_for(caller: &Caller) -> Conversion {
    if caller.ignores_generations { object_without_generation } else { object }
}

/// Replaces the address of erased data with that of its tombstone.
pub fn hide_erased(object: wire::Object, namespace: &str, erased: &ErasedData) -> wire::Object {
    let tombstone = erased.find(DataRef::of(namespace, &object.entry));
    hide(object, tombstone)
}

fn hide(mut object: wire::Object, tombstone: Option<Tombstone>) -> wire::Object {
    if let Some(tombstone) = tombstone {
        object.entry.address = tombstone.address();
    }
    object
}
