//! Byte ranges of objects.

use std::ops::Range;

/// A part of an object, as in an HTTP `Range` header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ByteRange {
    /// From the first offset up to, not including, the second.
    Span(u64, u64),
    /// From the offset to the end.
    From(u64),
    /// That many bytes at the end, or the whole object if it is shorter.
    Last(u64),
}

/// What a server sends for the `Range` header of a read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Served {
    /// These bytes, of which there is at least one, with status 206.
    Part(Range<u64>),
    /// The whole object, with status 200.
    Whole,
    /// Status 416.
    Unsatisfiable,
}

impl ByteRange {
    /// Parses the value of a `Range` header, such as `bytes=0-9`. Returns `None` if it is malformed or has
    /// several ranges.
    #[must_use]
    pub fn from_header(value: &str) -> Option<Self> {
        let (first, last) = value.strip_prefix("bytes=")?.trim().split_once('-')?;
        let number =
            |text: &str| text.bytes().all(|byte| byte.is_ascii_digit()).then(|| text.parse().ok())?;
        match (first, last) {
            ("", last) => number(last).map(Self::Last),
            (first, "") => number(first).map(Self::From),
            (first, last) => {
                let (first, last): (u64, u64) = (number(first)?, number(last)?);
                (first <= last).then(|| Self::Span(first, last.saturating_add(1)))
            }
        }
    }

    /// Resolves the range against an object of `size` bytes, clipped to its end. Returns `None` if the result
    /// is empty.
    #[must_use]
    pub fn within(self, size: u64) -> Option<Range<u64>> {
        let (from, to) = match self {
            Self::Span(from, to) => (from, to.min(size)),
            Self::From(from) => (from, size),
            Self::Last(count) => (size.saturating_sub(count), size),
        };
        (from < to).then_some(from..to)
    }

    /// Decides the response to a read of an object of `size` bytes. The end of an empty object can be read (RFC 9110,
    /// 14.1.1), but no `Content-Range` can describe it.
    #[must_use]
    pub fn served(self, size: u64) -> Served {
        match (self.within(size), self) {
            (Some(part), _) => Served::Part(part),
            (None, Self::Last(1..)) => Served::Whole,
            (None, _) => Served::Unsatisfiable,
        }
    }

    /// Returns the value of the `Range` header, or `None` if the range is empty for every object.
    #[must_use]
    pub fn header(self) -> Option<String> {
        match self {
            Self::Span(from, to) if from < to => Some(format!("bytes={from}-{}", to - 1)),
            Self::From(from) => Some(format!("bytes={from}-")),
            Self::Last(count) if count > 0 => Some(format!("bytes=-{count}")),
            Self::Span(..) | Self::Last(_) => None,
        }
    }
}

impl From<Range<u64>> for ByteRange {
    fn from(range: Range<u64>) -> Self {
        Self::Span(range.start, range.end)
    }
}

#[cfg(test)]
mod tests {
    use super::{ByteRange, Served};

    #[test]
    fn ranges_are_clipped_to_the_object() {
        assert_eq!(ByteRange::Span(2, 5).within(10), Some(2..5));
        assert_eq!(ByteRange::Span(2, 50).within(10), Some(2..10));
        assert_eq!(ByteRange::From(9).within(10), Some(9..10));
        assert_eq!(ByteRange::Last(3).within(10), Some(7..10));
        assert_eq!(ByteRange::Last(30).within(10), Some(0..10));
    }

    #[test]
    fn a_range_without_a_byte_is_none() {
        for range in [ByteRange::Span(5, 5), ByteRange::Span(10, 11), ByteRange::From(10), ByteRange::Last(0)]
        {
            assert_eq!(range.within(10), None, "{range:?}");
        }
        assert_eq!(ByteRange::Last(1).within(0), None);
    }

    #[test]
    fn of_an_empty_object_only_the_tail_is_served() {
        assert_eq!(ByteRange::Last(8).served(0), Served::Whole);
        assert_eq!(ByteRange::Last(8).served(3), Served::Part(0..3));
        for range in [ByteRange::Span(0, 1), ByteRange::From(0), ByteRange::Last(0)] {
            assert_eq!(range.served(0), Served::Unsatisfiable, "{range:?}");
        }
    }

    #[test]
    fn a_header_is_parsed_as_it_is_written() {
        for range in [ByteRange::Span(0, 1), ByteRange::From(7), ByteRange::Last(7)] {
            assert_eq!(ByteRange::from_header(&range.header().unwrap()), Some(range));
        }
    }

    #[test]
    fn a_header_must_have_one_range_of_plain_numbers() {
        for wrong in ["", "-", "+1-", "-+1", "1-+2", "1 -2", "2-1", "0-1,3-4", "18446744073709551616-"] {
            assert_eq!(ByteRange::from_header(&format!("bytes={wrong}")), None, "{wrong}");
        }
    }

    #[test]
    fn headers_count_from_zero_and_include_the_last_byte() {
        assert_eq!(ByteRange::Span(0, 1).header().as_deref(), Some("bytes=0-0"));
        assert_eq!(ByteRange::From(7).header().as_deref(), Some("bytes=7-"));
        assert_eq!(ByteRange::Last(7).header().as_deref(), Some("bytes=-7"));
        assert_eq!(ByteRange::Span(3, 3).header(), None);
        assert_eq!(ByteRange::Last(0).header(), None);
    }
}
