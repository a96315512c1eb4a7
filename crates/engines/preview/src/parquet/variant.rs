//! Puts a VARIANT together from its parts: `metadata`, the encoded `value`, and what was shredded into `typed_value`.

mod encoding;

use std::borrow::Cow;

use self::encoding::Dictionary;
use crate::value::Value;

type Fields<'a> = [(Cow<'a, str>, Value<'a>)];

/// Returns the value of a group, or [`Value::Undecoded`].
pub(super) fn decode<'a>(group: Vec<(Cow<'a, str>, Value<'a>)>) -> Value<'a> {
    match content(&group) {
        Some(content) => Value::Variant(Box::new(content)),
        None => Value::Undecoded(Box::new(Value::Struct(group))),
    }
}

fn content<'a>(group: &Fields<'a>) -> Option<Value<'a>> {
    let dictionary = Dictionary::read(bytes(part(group, "metadata")?)?)?;
    unshred(group, &dictionary)
}

/// Returns a part of a group, unless it is null or absent.
fn part<'g, 'a>(group: &'g Fields<'a>, name: &str) -> Option<&'g Value<'a>> {
    group.iter().find(|(known, _)| known == name).map(|(_, value)| value).filter(|value| !value.is_null())
}

fn bytes<'a>(value: &Value<'a>) -> Option<&'a [u8]> {
    if let Value::Binary(Cow::Borrowed(bytes)) = value { Some(bytes) } else { None }
}

fn unshred<'a>(group: &Fields<'a>, dictionary: &Dictionary<'a>) -> Option<Value<'a>> {
    let is_known = |name: &str| name.starts_with('_') || ["metadata", "value", "typed_value"].contains(&name);
    if !group.iter().all(|(name, _)| is_known(name)) {
        return None;
    }
    let encoded = match part(group, "value") {
        Some(value) => Some(dictionary.decode(bytes(value)?)?),
        None => None,
    };
    match (encoded, part(group, "typed_value")) {
        (encoded, None) => Some(encoded.unwrap_or(Value::Null)),
        (None, Some(Value::Struct(shredded))) => object(Vec::new(), shredded, dictionary),
        (Some(Value::Struct(rest)), Some(Value::Struct(shredded))) => object(rest, shredded, dictionary),
        (None, Some(Value::List(items))) => {
            let items = items.iter().map(|item| unshred(members(item)?, dictionary));
            items.collect::<Option<_>>().map(Value::List)
        }
        (Some(_), Some(_)) | (None, Some(Value::Map(_) | Value::Variant(_) | Value::Undecoded(_))) => None,
        (None, Some(scalar)) => Some(scalar.clone()),
    }
}

/// Returns the parts of a shredded field or item.
fn members<'g, 'a>(group: &'g Value<'a>) -> Option<&'g Fields<'a>> {
    match group {
        Value::Struct(members) => Some(members),
        Value::Null => Some(&[]),
        _ => None,
    }
}

/// A field that is shredded must not be among the `rest` too, because readers would disagree on its value.
fn object<'a>(
    mut rest: Vec<(Cow<'a, str>, Value<'a>)>,
    shredded: &Fields<'a>,
    dictionary: &Dictionary<'a>,
) -> Option<Value<'a>> {
    let encoded = rest.len();
    for (name, group) in shredded {
        if rest[..encoded].binary_search_by(|(known, _)| known.cmp(name)).is_ok() {
            return None;
        }
        let group = members(group)?;
        if group.iter().any(|(_, part)| !part.is_null()) {
            rest.push((name.clone(), unshred(group, dictionary)?));
        }
    }
    rest.sort_by(|(a, _), (b, _)| a.cmp(b));
    Some(Value::Struct(rest))
}
