//! Conversion of individual fields from and to messages.
//!
//! Reading validates once, so a value that was read stays valid. Errors name the field from the outside in:
//! `links: item 2: path: a path must not be empty`.

use std::collections::BTreeMap;
use std::fmt::Display;

use braid_types::{
    BranchName, Code, CommitId, ConsumerName, ErasureId, Error, EventKind, FilePath, ImportId, MetarangeId,
    ObjectPath, PathPattern, PathPrefix, Position, PullId, RefExpression, RepositoryId, RepositoryName,
    TagName, Time, WatchFrom,
};

/// A value with one representation in a message.
pub(crate) trait Field: Sized {
    /// The generated type.
    type Wire;

    /// Validates and converts a received value.
    fn read(wire: Self::Wire) -> Result<Self, Error>;

    /// Converts the value for sending.
    fn write(self) -> Self::Wire;
}

/// A value whose representation is a string, never empty unless the value itself can be.
pub(crate) trait Text: Sized {
    fn parse(text: String) -> Result<Self, Error>;
    fn text(self) -> String;
}

/// Prefixes an error with the field's name.
#[inline]
pub(crate) fn in_field<T>(field: impl Display, read: Result<T, Error>) -> Result<T, Error> {
    read.map_err(|error| with_field(&field, &error))
}

#[cold]
fn with_field(field: &dyn Display, error: &Error) -> Error {
    Error::new(error.code(), error.subject(), format!("{field}: {}", error.message()))
}

/// Reads a required message.
pub(crate) fn required<T: Field>(wire: Option<T::Wire>) -> Result<T, Error> {
    let wire = wire.ok_or_else(|| Error::new(Code::InvalidArgument, "", "it must be given"))?;
    T::read(wire)
}

/// Reads a message that may be absent.
pub(crate) fn optional<T: Field>(wire: Option<T::Wire>) -> Result<Option<T>, Error> {
    wire.map(T::read).transpose()
}

/// Returns an entity tag without the quotes that it has in a header.
pub(crate) fn unquote(etag: String) -> String {
    match etag.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) {
        Some(bare) => bare.to_owned(),
        None => etag,
    }
}

macro_rules! text {
    ($($name:ty, $parse:expr, $text:expr;)*) => {$(
        impl Text for $name {
            fn parse(text: String) -> Result<Self, Error> {
                $parse(text)
            }

            fn text(self) -> String {
                $text(self)
            }
        }

        impl Field for $name {
            type Wire = String;

            fn read(wire: String) -> Result<Self, Error> {
                Text::parse(wire)
            }

            fn write(self) -> String {
                self.text()
            }
        }
    )*};
}

text! {
    RepositoryName, RepositoryName::new, |value: Self| value.to_string();
    BranchName, BranchName::new, |value: Self| value.to_string();
    TagName, TagName::new, |value: Self| value.to_string();
    ObjectPath, ObjectPath::existing, String::from;
    PathPrefix, PathPrefix::new, |value: Self| value.to_string();
    FilePath, FilePath::new, |value: Self| value.to_string();
    PathPattern, PathPattern::new, |value: Self| value.to_string();
    RefExpression, |text: String| RefExpression::parse(&text), |value: Self| value.to_string();
    RepositoryId, |text: String| text.parse(), |id: Self| id.to_hex();
    CommitId, |text: String| text.parse(), |id: Self| id.to_hex();
    ErasureId, |text: String| text.parse(), |id: Self| id.to_hex();
    ImportId, |text: String| text.parse(), |id: Self| id.to_hex();
    MetarangeId, |text: String| text.parse(), |id: Self| id.to_hex();
    PullId, |text: String| text.parse(), |value: Self| value.to_string();
    Position, |text: String| text.parse(), |value: Self| value.to_string();
    WatchFrom, |text: String| text.parse(), |value: Self| value.to_string();
    ConsumerName, |text: String| text.parse(), |value: Self| value.to_string();
    EventKind, |text: String| Ok(Self::from_name(&text)), |kind: Self| kind.name().to_owned();
    String, Ok, String::from;
}

/// An empty string means `None`.
impl<T: Text> Field for Option<T> {
    type Wire = String;

    fn read(wire: String) -> Result<Self, Error> {
        if wire.is_empty() {
            return Ok(None);
        }
        T::parse(wire).map(Some)
    }

    fn write(self) -> String {
        self.map(T::text).unwrap_or_default()
    }
}

/// Zero means `None`.
impl Field for Option<u32> {
    type Wire = u32;

    fn read(wire: u32) -> Result<Self, Error> {
        Ok(Some(wire).filter(|&number| number != 0))
    }

    fn write(self) -> u32 {
        self.unwrap_or(0)
    }
}

impl<T: Field> Field for Vec<T> {
    type Wire = Vec<T::Wire>;

    fn read(wire: Vec<T::Wire>) -> Result<Self, Error> {
        let mut items = Vec::with_capacity(wire.len());
        for (index, item) in wire.into_iter().enumerate() {
            items.push(in_field(format_args!("item {index}"), T::read(item))?);
        }
        Ok(items)
    }

    fn write(self) -> Vec<T::Wire> {
        self.into_iter().map(T::write).collect()
    }
}

macro_rules! plain {
    ($($name:ty),*) => {$(
        impl Field for $name {
            type Wire = $name;

            fn read(wire: $name) -> Result<Self, Error> {
                Ok(wire)
            }

            fn write(self) -> $name {
                self
            }
        }
    )*};
}

plain!(bool, i32, u32, u64, Option<bool>, Option<u64>, BTreeMap<String, String>);

impl Field for Time {
    type Wire = prost_types::Timestamp;

    fn read(wire: prost_types::Timestamp) -> Result<Self, Error> {
        match u32::try_from(wire.nanos) {
            Ok(nanos) if nanos < 1_000_000_000 => Ok(Self { seconds: wire.seconds, nanos }),
            _ => {
                let message = format!("nanos are {}; they must be 0 to 999999999", wire.nanos);
                Err(Error::new(Code::InvalidArgument, wire.nanos.to_string(), message))
            }
        }
    }

    fn write(self) -> prost_types::Timestamp {
        let nanos = i32::try_from(self.nanos).expect("nanoseconds of a time are below one second");
        prost_types::Timestamp { seconds: self.seconds, nanos }
    }
}

/// Implements both conversions between a checked struct and the message with the same field names. The build script writes most calls.
///
/// * A field that holds another message is marked `required` or `optional`.
/// * A path that is about to be written is marked `new_path`, since new paths have a lower length limit than existing ones.
/// * A field that is marked `etag` may come in quotes, as HTTP gives it.
/// * Fields after a semicolon are read and written by other types.
/// * `mutation` after the fields marks a request with a `request_id`, which is not a field of the checked struct.
/// * A name in brackets is the flag of a [`Sweeping`](crate::sweeping::Sweeping) request.
macro_rules! message {
    (
        $name:ident = $proto:ident { $($field:ident $(: $kind:ident)?),* $(,)? $(; $($other:ident),*)? }
        $($mutation:ident)? $([$flag:ident])?
    ) => {
        impl crate::field::Field for $name {
            type Wire = crate::proto::$proto;

            fn read(wire: Self::Wire) -> Result<Self, braid_types::Error> {
                // A message can have no fields.
                let _ = &wire;
                Ok(Self {
                    $($field: crate::field::in_field(
                        stringify!($field),
                        crate::field::message!(@read $($kind)? wire.$field),
                    )?,)*
                })
                $(.and_then(|read| crate::sweeping::check_confirmed(read, stringify!($flag), wire.$flag)))?
            }

            fn write(self) -> Self::Wire {
                crate::proto::$proto {
                    $($flag: crate::sweeping::Sweeping::is_sweeping(&self),)?
                    $($field: crate::field::message!(@write $($kind)?, self.$field),)*
                    $(request_id: crate::field::message!(@$mutation),)?
                    $($($other: Default::default(),)*)?
                }
            }
        }

        #[cfg(test)]
        impl crate::tests::filler::Filler for $name {
            fn make() -> Self {
                Self { $($field: crate::tests::filler::fill(),)* }
            }
        }

        crate::field::conversions!($name = $proto);
        $(crate::field::message!(@$mutation $proto);)?
    };
    (@read $wire:ident.$field:ident) => { crate::field::Field::read($wire.$field) };
    (@read required $wire:ident.$field:ident) => { crate::field::required($wire.$field) };
    (@read new_path $wire:ident.$field:ident) => { braid_types::ObjectPath::new($wire.$field) };
    (@read etag $wire:ident.$field:ident) => { Ok(crate::field::unquote($wire.$field)) };
    (@read optional $wire:ident.$field:ident) => { crate::field::optional($wire.$field) };
    (@write, $value:expr) => { crate::field::Field::write($value) };
    (@write required, $value:expr) => { Some(crate::field::Field::write($value)) };
    (@write new_path, $value:expr) => { crate::field::Field::write($value) };
    (@write etag, $value:expr) => { $value };
    (@write optional, $value:expr) => { $value.map(crate::field::Field::write) };
    (@mutation) => { String::new() };
    (@mutation $proto:ident) => { crate::mutation::mutation!($proto); };
}
pub(crate) use message;

/// Exposes a message's [`Field`] to other crates as `TryFrom` and `From`.
macro_rules! conversions {
    ($name:ident = $proto:ident) => {
        impl TryFrom<crate::proto::$proto> for $name {
            type Error = braid_types::Error;

            fn try_from(wire: crate::proto::$proto) -> Result<Self, braid_types::Error> {
                crate::field::Field::read(wire)
            }
        }

        impl From<$name> for crate::proto::$proto {
            fn from(value: $name) -> Self {
                crate::field::Field::write(value)
            }
        }
    };
}
pub(crate) use conversions;

/// Implements `Field` for an enum of the contract. Unlisted values are rejected.
macro_rules! enumeration {
    ($name:ident = $proto:ident { $($wire:ident => $value:ident),* $(,)? }) => {
        impl crate::field::Field for $name {
            type Wire = i32;

            fn read(wire: i32) -> Result<Self, braid_types::Error> {
                let known = [$((crate::proto::$proto::$wire, Self::$value)),*];
                let found = known.into_iter().find(|(number, _)| i32::from(*number) == wire);
                found.map(|(_, value)| value).ok_or_else(|| crate::field::unknown_value(wire))
            }

            fn write(self) -> i32 {
                match self {
                    $(Self::$value => crate::proto::$proto::$wire.into(),)*
                }
            }
        }

        #[cfg(test)]
        impl crate::tests::filler::Filler for $name {
            fn make() -> Self {
                [$(Self::$value),*][0]
            }
        }
    };
}
pub(crate) use enumeration;

/// Returns the error for a number that is not in an enum of the contract.
pub(crate) fn unknown_value(wire: i32) -> Error {
    Error::new(Code::InvalidArgument, wire.to_string(), format!("'{wire}' is not one of the known values"))
}
