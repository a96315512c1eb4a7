//! The value of a cell, whichever format it was read from.

mod hash;
mod json_text;
mod literal;
mod number;
mod show;

use std::borrow::Cow;
use std::cmp::Ordering;

pub(crate) use self::hash::Hasher;

pub(crate) const SECOND_NANOS: i64 = 1_000_000_000;
pub(crate) const DAY_NANOS: i64 = 86_400 * SECOND_NANOS;

#[derive(Debug, Clone)]
#[repr(u8)]
pub(crate) enum Value<'a> {
    Null,
    Boolean(bool),
    /// Digits and their scale, which is 0 for an integer and at most 38.
    Decimal(i128, u8),
    Float(f32),
    Double(f64),
    /// A number of any size as it is written, and the nearest double.
    Number(Cow<'a, str>, f64),
    /// It may hold bytes that are not UTF-8.
    Text(Cow<'a, [u8]>),
    Binary(Cow<'a, [u8]>),
    Uuid([u8; 16]),
    /// Nanoseconds. The least and the greatest stand for infinity.
    Time(Temporal, i128),
    List(Vec<Value<'a>>),
    Struct(Vec<(Cow<'a, str>, Value<'a>)>),
    Map(Vec<[Value<'a>; 2]>),
    /// The content of a VARIANT, in which null is a value like any other.
    Variant(Box<Value<'a>>),
    /// What is stored for a value that cannot be decoded. It equals no value that can.
    Undecoded(Box<Value<'a>>),
}

/// What a number of nanoseconds stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Temporal {
    Date,
    TimeOfDay,
    Local,
    Utc,
    Duration,
}

impl Value<'_> {
    pub(crate) fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    pub(crate) fn is_undecoded(&self) -> bool {
        matches!(self, Self::Undecoded(_))
    }

    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Boolean(_) => "boolean",
            Self::Decimal(..) | Self::Number(..) => "number",
            Self::Float(_) => "float",
            Self::Double(_) => "double",
            Self::Text(_) => "string",
            Self::Binary(_) => "binary",
            Self::Uuid(_) => "uuid",
            Self::Time(..) => "time",
            Self::List(_) => "array",
            Self::Struct(_) => "object",
            Self::Map(_) => "map",
            Self::Variant(content) => content.kind(),
            Self::Undecoded(_) => "not decoded",
        }
    }

    /// Copies a value that is neither null nor nested.
    pub(crate) fn to_scalar(&self) -> Option<Value<'static>> {
        Some(match self {
            Self::Boolean(value) => Value::Boolean(*value),
            Self::Decimal(digits, scale) => Value::Decimal(*digits, *scale),
            Self::Float(value) => Value::Float(*value),
            Self::Double(value) => Value::Double(*value),
            Self::Number(text, nearest) => Value::Number(text.to_string().into(), *nearest),
            Self::Text(bytes) => Value::Text(bytes.to_vec().into()),
            Self::Binary(bytes) => Value::Binary(bytes.to_vec().into()),
            Self::Uuid(bytes) => Value::Uuid(*bytes),
            Self::Time(temporal, nanos) => Value::Time(*temporal, *nanos),
            Self::Null
            | Self::List(_)
            | Self::Struct(_)
            | Self::Map(_)
            | Self::Variant(_)
            | Self::Undecoded(_) => return None,
        })
    }

    /// Orders scalars for a minimum and a maximum. NaN is the greatest number, and numbers come before other types.
    #[inline(always)]
    pub(crate) fn order(&self, other: &Value) -> Ordering {
        match (self, other) {
            (Self::Decimal(a, scale), Value::Decimal(b, other_scale)) if scale == other_scale => a.cmp(b),
            (Self::Double(a), Value::Double(b)) => order_doubles(*a, *b),
            (Self::Float(a), Value::Float(b)) => order_doubles((*a).into(), (*b).into()),
            (Self::Text(a) | Self::Binary(a), Value::Text(b) | Value::Binary(b)) => a.cmp(b),
            (Self::Time(_, a), Value::Time(_, b)) => a.cmp(b),
            (Self::Boolean(a), Value::Boolean(b)) => a.cmp(b),
            (Self::Uuid(a), Value::Uuid(b)) => a.cmp(b),
            _ => self.order_mixed(other),
        }
    }

    fn order_mixed(&self, other: &Value) -> Ordering {
        match (self.nearest_double(), other.nearest_double()) {
            (Some(a), Some(b)) => order_doubles(a, b).then_with(|| match (self, other) {
                (Self::Number(a, _), Value::Number(b, _)) if a == b => Ordering::Equal,
                _ => number::order(&self.to_text(), &other.to_text()),
            }),
            (a, b) => (a.is_none(), self.kind()).cmp(&(b.is_none(), other.kind())),
        }
    }

    fn nearest_double(&self) -> Option<f64> {
        match self {
            Self::Decimal(digits, scale) => Some(*digits as f64 / 10_f64.powi((*scale).into())),
            Self::Float(value) => Some((*value).into()),
            Self::Double(value) | Self::Number(_, value) => Some(*value),
            _ => None,
        }
    }
}

fn order_doubles(a: f64, b: f64) -> Ordering {
    a.partial_cmp(&b).unwrap_or_else(|| a.is_nan().cmp(&b.is_nan()))
}
