//! Why input is refused.

/// What is wrong with the input.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DecodeError {
    /// It ends within a value.
    Truncated,
    /// A varint has more than 64 bits.
    Overflow,
    /// A length or a field id is larger than its type allows.
    OutOfRange,
    /// Structs and lists are nested too deeply.
    TooDeep,
    /// A value has a type that the reader does not know.
    UnknownType,
}

impl DecodeError {
    /// Returns the end of a sentence about the file, such as `ends too early`.
    pub fn clause(self) -> &'static str {
        match self {
            Self::Truncated => "ends too early",
            Self::Overflow => "has a number of more than 64 bits",
            Self::OutOfRange => "has a size that is out of range",
            Self::TooDeep => "has metadata that is nested too deeply",
            Self::UnknownType => "has damaged metadata",
        }
    }
}
