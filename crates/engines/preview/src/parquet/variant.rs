//! Puts a VARIANT together from its parts: `metadata`, the encoded `value`, and what was shredded into `typed_value`.

use std::borrow::Cow;

use parquet_variant::{Variant, VariantMetadataView, VariantView};

use crate::value::{DAY_NANOS, Temporal, Value};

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

// Encoded VARIANT values. Each function returns `None` for what breaks the rules of the encoding, or is newer than them.
//
// The library's views check only what is read. Its full validation would refuse fields that are not sorted, which some writers make,
// and would follow offsets that lead to the same bytes for ever.

const MAX_DEPTH: usize = 256;

/// The names of the fields of all objects in a value.
struct Dictionary<'a>(VariantMetadataView<'a>);

impl<'a> Dictionary<'a> {
    fn read(metadata: &'a [u8]) -> Option<Self> {
        VariantMetadataView::try_new(metadata).ok().map(Self)
    }

    /// The fields of each object are in the order of their names.
    fn decode(&self, value: &'a [u8]) -> Option<Value<'a>> {
        convert(VariantView::try_new(self.0, value).ok()?, 0, &mut value.len())
    }
}

/// Each value takes a byte. Without `values_left`, offsets that lead to the same bytes could multiply them.
fn convert<'a>(view: VariantView<'a, 'a>, depth: usize, values_left: &mut usize) -> Option<Value<'a>> {
    *values_left = values_left.checked_sub(1).filter(|_| depth <= MAX_DEPTH)?;
    if let Some(object) = view.as_object().ok()? {
        let mut fields = Vec::new();
        for index in 0..object.len() {
            let name = str::from_utf8(object.field_name(index).ok()?).ok()?;
            fields.push((name.into(), convert(object.field(index).ok()?, depth + 1, values_left)?));
        }
        fields.sort_by(|(a, _), (b, _)| Ord::cmp(a, b));
        return fields.windows(2).all(|pair| pair[0].0 != pair[1].0).then_some(Value::Struct(fields));
    }
    if let Some(list) = view.as_list().ok()? {
        let items = (0..list.len()).map(|index| convert(list.get(index).ok()??, depth + 1, values_left));
        return items.collect::<Option<_>>().map(Value::List);
    }
    convert_scalar(&view.try_to_variant().ok()?)
}

fn convert_scalar<'a>(scalar: &Variant<'a, 'a>) -> Option<Value<'a>> {
    let time =
        |temporal, count: i64, nanos: i64| Value::Time(temporal, i128::from(count) * i128::from(nanos));
    Some(match *scalar {
        Variant::Null => Value::Null,
        Variant::BooleanTrue => Value::Boolean(true),
        Variant::BooleanFalse => Value::Boolean(false),
        Variant::Int8(_) | Variant::Int16(_) | Variant::Int32(_) | Variant::Int64(_) => {
            Value::Decimal(scalar.as_int64()?.into(), 0)
        }
        Variant::Decimal4(number) => Value::Decimal(number.integer().into(), number.scale()),
        Variant::Decimal8(number) => Value::Decimal(number.integer().into(), number.scale()),
        Variant::Decimal16(number) => Value::Decimal(number.integer(), number.scale()),
        Variant::Float(number) => Value::Float(number),
        Variant::Double(number) => Value::Double(number),
        Variant::Date(date) => time(Temporal::Date, date.to_epoch_days().into(), DAY_NANOS),
        Variant::Time(at) => {
            time(Temporal::TimeOfDay, at.signed_duration_since(Default::default()).num_nanoseconds()?, 1)
        }
        Variant::TimestampMicros(at) => time(Temporal::Utc, at.timestamp_micros(), 1000),
        Variant::TimestampNanos(at) => time(Temporal::Utc, at.timestamp_nanos_opt()?, 1),
        Variant::TimestampNtzMicros(at) => time(Temporal::Local, at.and_utc().timestamp_micros(), 1000),
        Variant::TimestampNtzNanos(at) => time(Temporal::Local, at.and_utc().timestamp_nanos_opt()?, 1),
        Variant::Binary(bytes) => Value::Binary(bytes.into()),
        Variant::String(text) => Value::Text(text.as_bytes().into()),
        Variant::ShortString(text) => Value::Text(text.as_str().as_bytes().into()),
        Variant::Uuid(uuid) => Value::Uuid(uuid.into_bytes()),
        Variant::Object(_) | Variant::List(_) => return None,
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Has the names `b` and `a`.
    const NAMES: &[u8] = b"\x01\x02\x00\x01\x02ba";

    fn json(value: &[u8]) -> Option<String> {
        Some(Value::Variant(Box::new(Dictionary::read(NAMES)?.decode(value)?)).to_text())
    }

    #[test]
    fn each_type_is_shown_as_json() {
        for (encoded, shown) in [
            ("00", "null"),
            ("08", "false"),
            ("0cff", "-1"),
            ("180000000000000080", "-9223372036854775808"),
            ("1c000000000000f87f", r#""NaN""#),
            ("2002c2010000", "4.50"),
            ("2cffffffff", r#""1969-12-31""#),
            ("300100000000000000", r#""1970-01-01 00:00:00.000001 UTC""#),
            ("4c0100000000000000", r#""1970-01-01 00:00:00.000000001""#),
            ("440100000000000000", r#""00:00:00.000001""#),
            ("380000c03f", "1.5"),
            ("3c02000000ff00", r#""/wA=""#),
            ("400100000022", r#""\"""#),
            ("50000102030405060708090a0b0c0d0e0f", r#""00010203-0405-0607-0809-0a0b0c0d0e0f""#),
            ("030200010300 0578", r#"[null, "x"]"#),
            ("020200010100020004", r#"{"a": null, "b": true}"#),
        ] {
            assert_eq!(json(&hex::decode(encoded.replace(' ', "")).unwrap()).as_deref(), Some(shown));
        }
    }

    #[test]
    fn what_breaks_the_rules_is_not_decoded() {
        let unknown_type = "54";
        let repeated_name = "020200000001020004";
        let unknown_name = "020102000100";
        for encoded in ["", "10ff", unknown_type, repeated_name, unknown_name] {
            assert_eq!(json(&hex::decode(encoded).unwrap()), None, "{encoded}");
        }
        assert!(Dictionary::read(b"\x02\x00\x00").is_none());
    }

    #[test]
    fn an_empty_dictionary_may_lack_its_one_offset() {
        let list = Dictionary::read(b"\x01\x00").unwrap().decode(b"\x03\x01\x00\x01\x04").unwrap();
        assert_eq!(list.to_text(), "[true]");
    }

    #[test]
    fn items_cannot_multiply_by_sharing_their_bytes() {
        let doubled =
            (0..40).fold(vec![0], |inner, _| [&[3, 2, 0, 0, inner.len() as u8][..], &inner].concat());
        assert_eq!(json(&doubled), None);
    }

    proptest! {
        #[test]
        fn no_bytes_cause_a_panic(metadata: Vec<u8>, value: Vec<u8>) {
            json(&value);
            Dictionary::read(&metadata).map(|dictionary| dictionary.decode(&value));
        }
    }
}
