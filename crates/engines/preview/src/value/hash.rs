//! Seeded hashes of 128 bits. They define which values are equal.

use xxhash_rust::xxh3::{xxh3_64_with_seed, xxh3_128_with_seed};

use super::number::Exact;
use super::{Temporal, Value};

/// Different decimals whose digits are below this have different nearest doubles.
const SHORT_DIGITS: u64 = 1_000_000_000_000_000;
/// The powers of ten that a double holds exactly.
const POWERS: [f64; 23] = [
    1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18,
    1e19, 1e20, 1e21, 1e22,
];

/// Values of different domains are never equal.
#[derive(Clone, Copy)]
enum Domain {
    Boolean,
    Double,
    Integer,
    Fraction,
    Digits,
    Bytes,
    Instant,
    TimeOfDay,
    Duration,
    List,
    Struct,
    Variant,
    Undecoded,
    Map,
}

/// Hashes the values of one column. Columns have independent seeds, so the hash of a row can be the sum of those of its cells.
pub(crate) struct Hasher([u64; Domain::Map as usize + 1]);

impl Hasher {
    pub(crate) fn new(seed: u64, column: usize) -> Self {
        Self(std::array::from_fn(|domain| {
            xxh3_64_with_seed([column, domain].map(usize::to_le_bytes).as_flattened(), seed)
        }))
    }

    #[inline(always)]
    pub(crate) fn hash(&self, value: &Value) -> u128 {
        match value {
            Value::Null => 0,
            Value::Boolean(value) => self.bytes(Domain::Boolean, &[u8::from(*value)]),
            Value::Decimal(digits, scale) => {
                self.short_decimal(*digits, *scale).unwrap_or_else(|| self.decimal(*digits, *scale))
            }
            Value::Float(value) => self.double((*value).into()),
            Value::Double(value) => self.double(*value),
            Value::Number(text, _) => self.number(text),
            Value::Text(bytes) | Value::Binary(bytes) => self.bytes(Domain::Bytes, bytes),
            Value::Uuid(bytes) => self.bytes(Domain::Bytes, bytes),
            Value::Time(Temporal::TimeOfDay, nanos) => self.bytes(Domain::TimeOfDay, &nanos.to_le_bytes()),
            Value::Time(Temporal::Duration, nanos) => self.bytes(Domain::Duration, &nanos.to_le_bytes()),
            Value::Time(_, nanos) => self.bytes(Domain::Instant, &nanos.to_le_bytes()),
            Value::List(items) => self.items(Domain::List, items),
            Value::Map(entries) => self.items(Domain::Map, entries.as_flattened()),
            Value::Struct(fields) => self.fields(fields),
            Value::Variant(content) => self.variant(content),
            Value::Undecoded(stored) => self.items(Domain::Undecoded, std::slice::from_ref(stored)),
        }
    }

    /// No schema tells the types within a VARIANT, so each value has its own, and a null differs from a missing field.
    pub(crate) fn variant(&self, content: &Value) -> u128 {
        let typed = |kind: u128| self.sequence(Domain::Variant, [kind, self.hash(content)].into_iter());
        match content {
            Value::Null => typed(0),
            Value::Binary(_) => typed(1),
            Value::Uuid(_) => typed(2),
            Value::Time(temporal, _) => typed(3 + *temporal as u128),
            Value::List(items) => self.sequence(Domain::List, items.iter().map(|item| self.variant(item))),
            Value::Struct(fields) => {
                let hashes = fields
                    .iter()
                    .map(|(name, value)| [self.bytes(Domain::Bytes, name.as_bytes()), self.variant(value)]);
                let mut hashes: Vec<_> = hashes.collect();
                hashes.sort_unstable();
                self.sequence(Domain::Struct, hashes.into_iter().flatten())
            }
            scalar => self.hash(scalar),
        }
    }

    #[inline(always)]
    fn bytes(&self, domain: Domain, bytes: &[u8]) -> u128 {
        xxh3_128_with_seed(bytes, self.0[domain as usize])
    }

    #[inline(always)]
    fn double(&self, value: f64) -> u128 {
        if (SHORT_DIGITS as f64..1e38).contains(&value.abs()) && value.fract() == 0.0 {
            return self.decimal(value as i128, 0);
        }
        // Adding zero turns -0 into 0.
        self.bytes(Domain::Double, &if value.is_nan() { f64::NAN } else { value + 0.0 }.to_le_bytes())
    }

    /// A short decimal equals the double that is written with the same digits.
    #[inline(always)]
    fn short_decimal(&self, digits: i128, scale: u8) -> Option<u128> {
        let power = POWERS.get(usize::from(scale)).filter(|_| digits.unsigned_abs() < SHORT_DIGITS.into())?;
        Some(self.bytes(Domain::Double, &(digits as i64 as f64 / power).to_le_bytes()))
    }

    fn decimal(&self, mut digits: i128, mut scale: u8) -> u128 {
        while scale > 0 && digits % 10 == 0 {
            (digits, scale) = (digits / 10, scale - 1);
        }
        self.short_decimal(digits, scale).unwrap_or_else(|| match scale {
            0 => self.bytes(Domain::Integer, &digits.to_le_bytes()),
            _ => self.sequence(Domain::Fraction, [digits as u128, scale.into()].into_iter()),
        })
    }

    fn number(&self, text: &str) -> u128 {
        let Some(exact) = Exact::parse(text) else { return self.bytes(Domain::Digits, text.as_bytes()) };
        match exact.to_decimal() {
            Some((digits, scale)) => self.decimal(digits, scale),
            None => self.bytes(
                Domain::Digits,
                format!("{} {} {}", exact.sign, exact.digits, exact.exponent).as_bytes(),
            ),
        }
    }

    fn items(&self, domain: Domain, items: &[Value]) -> u128 {
        self.sequence(domain, items.iter().map(|item| self.hash(item)))
    }

    /// The order of fields does not count, and a missing one equals null.
    fn fields(&self, fields: &[(impl AsRef<str>, Value)]) -> u128 {
        let mut hashes: Vec<_> = fields
            .iter()
            .map(|(name, value)| [self.bytes(Domain::Bytes, name.as_ref().as_bytes()), self.hash(value)])
            .collect();
        hashes.sort_by_key(|[name, _]| *name);
        let present = hashes.chunk_by(|a, b| a[0] == b[0]).filter(|of_name| !matches!(of_name, [[_, 0]]));
        self.sequence(Domain::Struct, present.flatten().flatten().copied())
    }

    fn sequence(&self, domain: Domain, hashes: impl Iterator<Item = u128>) -> u128 {
        hashes.fold(self.bytes(domain, &[]), |all, next| {
            self.bytes(domain, [all, next].map(u128::to_le_bytes).as_flattened())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_equal_within_each_group_and_in_no_other_case() {
        let number = |text: &'static str| Value::number(text.as_bytes()).unwrap();
        let list = Value::List;
        let variant = |content| Value::Variant(Box::new(content));
        let groups = [
            vec![Value::Null],
            vec![Value::Double(0.0), Value::Float(-0.0), Value::Decimal(0, 30), number("-0.0e5")],
            vec![Value::Double(f64::NAN), Value::Float(-f32::NAN)],
            vec![
                Value::Double(0.1),
                Value::Decimal(10, 2),
                Value::Decimal(10_i128.pow(29), 30),
                number("1e-1"),
            ],
            vec![Value::Float(0.1), Value::Double(0.1_f32.into())],
            vec![number("0.10000000000000000001"), Value::Decimal(10_i128.pow(19) + 1, 20)],
            vec![Value::Decimal(1 << 53, 0), Value::Double(9_007_199_254_740_992.0)],
            vec![Value::Decimal((1 << 53) + 1, 0), number("9007199254740993.0")],
            vec![number("1e400"), number("10E399")],
            vec![number("-1e400")],
            vec![Value::big_endian(&[0xff; 32], 2), number("-0.01")],
            vec![Value::Boolean(false)],
            vec![Value::Text(b"".into())],
            vec![Value::Text(b"0".into())],
            vec![Value::Time(Temporal::Utc, 0), Value::Time(Temporal::Date, 0)],
            vec![Value::Time(Temporal::Duration, 0)],
            vec![list(vec![])],
            vec![list(vec![Value::Null])],
            vec![list(vec![list(vec![])])],
            vec![Value::Struct(vec![]), Value::Struct(vec![("a".into(), Value::Null)])],
            vec![variant(Value::Null)],
            vec![variant(Value::Struct(vec![("a".into(), Value::Null)]))],
            vec![variant(Value::Binary(b"0".into()))],
            vec![variant(Value::Time(Temporal::Utc, 0))],
            vec![variant(Value::Time(Temporal::Date, 0))],
            vec![variant(Value::Decimal(7, 0)), variant(Value::Decimal(700, 2))],
            vec![Value::Undecoded(Box::new(Value::Null))],
            vec![Value::Undecoded(Box::new(Value::Text(b"0".into())))],
        ];
        let all = || {
            groups
                .iter()
                .enumerate()
                .flat_map(|(group, values)| values.iter().map(move |value| (group, value)))
        };
        let hasher = Hasher::new(1, 0);
        for (group, a) in all() {
            for (other, b) in all() {
                assert_eq!(hasher.hash(a) == hasher.hash(b), group == other, "{a:?} and {b:?}");
            }
        }
    }
}
