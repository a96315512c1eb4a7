//! The binary encoding of VARIANT values. Each function returns `None` for what breaks its rules, or is newer than them.

use bytes::Buf;

use crate::value::{DAY_NANOS, Temporal, Value};

const VERSION: u8 = 1;
const MAX_DEPTH: usize = 256;

/// The names of the fields of all objects in a value.
pub(super) struct Dictionary<'a> {
    offsets: Numbers<'a>,
    names: &'a [u8],
}

/// Unsigned numbers of one width, with the least significant byte first.
struct Numbers<'a> {
    bytes: &'a [u8],
    width: usize,
}

impl<'a> Numbers<'a> {
    fn take(from: &mut &'a [u8], count: usize, width: usize) -> Option<Self> {
        Some(Self { bytes: from.split_off(..count * width)?, width })
    }

    fn take_one(from: &mut &'a [u8], width: usize) -> Option<usize> {
        Self::take(from, 1, width)?.get(0)
    }

    fn get(&self, index: usize) -> Option<usize> {
        Some(self.bytes.get(index * self.width..)?.try_get_uint_le(self.width).ok()? as usize)
    }
}

/// Returns the width that the two lowest bits give.
fn width(bits: u8) -> usize {
    usize::from(bits & 3) + 1
}

impl<'a> Dictionary<'a> {
    pub(super) fn read(mut metadata: &'a [u8]) -> Option<Self> {
        let header = metadata.try_get_u8().ok().filter(|header| header & 15 == VERSION)?;
        let count = Numbers::take_one(&mut metadata, width(header >> 6))?;
        // Some writers leave out the one offset of an empty dictionary.
        let offsets = Numbers::take(&mut metadata, count + usize::from(count > 0), width(header >> 6))?;
        Some(Self { offsets, names: metadata })
    }

    /// The fields of each object are in the order of their names.
    pub(super) fn decode(&self, value: &'a [u8]) -> Option<Value<'a>> {
        Decoder { dictionary: self, values_left: value.len() }.value(value, 0)
    }

    fn name(&self, id: usize) -> Option<&'a str> {
        str::from_utf8(self.names.get(self.offsets.get(id)?..self.offsets.get(id + 1)?)?).ok()
    }
}

struct Decoder<'d, 'a> {
    dictionary: &'d Dictionary<'a>,
    /// Each value takes a byte. Without this count, offsets that lead to the same bytes could multiply them.
    values_left: usize,
}

impl<'a> Decoder<'_, 'a> {
    fn value(&mut self, mut bytes: &'a [u8], depth: usize) -> Option<Value<'a>> {
        self.values_left = self.values_left.checked_sub(1).filter(|_| depth <= MAX_DEPTH)?;
        let first = bytes.try_get_u8().ok()?;
        let header = first >> 2;
        match first & 3 {
            0 => primitive(header, bytes),
            1 => Some(Value::Text(bytes.get(..header.into())?.into())),
            2 => self.object(header, bytes, depth),
            _ => self.array(header, bytes, depth),
        }
    }

    fn object(&mut self, header: u8, mut bytes: &'a [u8], depth: usize) -> Option<Value<'a>> {
        let count = Numbers::take_one(&mut bytes, if header & 16 == 0 { 1 } else { 4 })?;
        let ids = Numbers::take(&mut bytes, count, width(header >> 2))?;
        let offsets = Numbers::take(&mut bytes, count + 1, width(header))?;
        let values = bytes.get(..offsets.get(count)?)?;
        let mut fields = Vec::new();
        for index in 0..count {
            let name = self.dictionary.name(ids.get(index)?)?;
            fields.push((name.into(), self.value(values.get(offsets.get(index)?..)?, depth + 1)?));
        }
        fields.sort_by(|(a, _), (b, _)| Ord::cmp(a, b));
        fields.windows(2).all(|pair| pair[0].0 != pair[1].0).then_some(Value::Struct(fields))
    }

    fn array(&mut self, header: u8, mut bytes: &'a [u8], depth: usize) -> Option<Value<'a>> {
        let count = Numbers::take_one(&mut bytes, if header & 4 == 0 { 1 } else { 4 })?;
        let offsets = Numbers::take(&mut bytes, count + 1, width(header))?;
        let values = bytes.get(..offsets.get(count)?)?;
        let items = (0..count).map(|index| self.value(values.get(offsets.get(index)?..)?, depth + 1));
        items.collect::<Option<_>>().map(Value::List)
    }
}

fn primitive(kind: u8, mut bytes: &[u8]) -> Option<Value<'_>> {
    let time =
        |temporal, nanos: i64, width| Some(Value::Time(temporal, signed(bytes, width)? * i128::from(nanos)));
    match kind {
        0 => Some(Value::Null),
        1 | 2 => Some(Value::Boolean(kind == 1)),
        3..=6 => Some(Value::Decimal(signed(bytes, 1 << (kind - 3))?, 0)),
        7 => bytes.try_get_f64_le().ok().map(Value::Double),
        8..=10 => {
            let scale = bytes.try_get_u8().ok().filter(|scale| *scale <= 38)?;
            Some(Value::Decimal(signed(bytes, 4 << (kind - 8))?, scale))
        }
        11 => time(Temporal::Date, DAY_NANOS, 4),
        12 => time(Temporal::Utc, 1000, 8),
        13 => time(Temporal::Local, 1000, 8),
        14 => bytes.try_get_f32_le().ok().map(Value::Float),
        15 | 16 => {
            let length = Numbers::take_one(&mut bytes, 4)?;
            let content = bytes.get(..length)?.into();
            Some(if kind == 15 { Value::Binary(content) } else { Value::Text(content) })
        }
        17 => time(Temporal::TimeOfDay, 1000, 8),
        18 => time(Temporal::Utc, 1, 8),
        19 => time(Temporal::Local, 1, 8),
        20 => bytes.first_chunk().copied().map(Value::Uuid),
        _ => None,
    }
}

fn signed(bytes: &[u8], width: usize) -> Option<i128> {
    let (highest, rest) = bytes.get(..width)?.split_last()?;
    Some(rest.iter().rfold(highest.cast_signed().into(), |high: i128, byte| high << 8 | i128::from(*byte)))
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
