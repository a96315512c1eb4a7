//! What a request to the data port asks for: a download, or the second step of WebHDFS's `OPEN`.

use std::ops::Range;

use braid_cache::{DataObject, InvalidGrant};
use braid_objects::{ByteRange, Served};
use braid_types::Error;
use braid_wire::{CACHED_DOWNLOAD, CACHED_OPEN};
use http::header::{IF_RANGE, RANGE};
use http::request::Parts;
use http::{HeaderMap, Method};

/// The reason why a request is not served.
#[derive(Debug)]
pub(super) enum Refusal {
    Path,
    Method,
    Grant(InvalidGrant),
    /// This parameter is not a number.
    Parameter(&'static str),
    /// `offset` is beyond an object of this size.
    Offset(u64),
    /// No byte of `Range` is in an object of this size.
    Range(u64),
    Failed(Error),
}

/// The bytes that a request asks for.
#[derive(Debug)]
pub(super) struct Wanted {
    pub(super) span: Range<u64>,
    /// Whether the response has status 206.
    pub(super) is_partial: bool,
    /// Whether the client asked for all the rest only because it names no end.
    pub(super) may_hang_up: bool,
}

/// A request that the port knows.
pub(super) struct DataRequest<'a> {
    is_webhdfs: bool,
    query: &'a str,
    headers: &'a HeaderMap,
}

impl<'a> DataRequest<'a> {
    pub(super) fn parse(head: &'a Parts) -> Result<Self, Refusal> {
        let is_at = |start: &str| start.split('?').next() == Some(head.uri.path());
        if !is_at(CACHED_DOWNLOAD) && !is_at(CACHED_OPEN) {
            return Err(Refusal::Path);
        }
        if head.method != Method::GET && head.method != Method::HEAD {
            return Err(Refusal::Method);
        }
        let query = head.uri.query().unwrap_or_default();
        Ok(Self { is_webhdfs: is_at(CACHED_OPEN), query, headers: &head.headers })
    }

    pub(super) fn grant(&self) -> &'a str {
        self.parameter("grant").unwrap_or_default()
    }

    pub(super) fn wanted(&self, object: &DataObject) -> Result<Wanted, Refusal> {
        if self.is_webhdfs { self.opened(object.size) } else { self.downloaded(object) }
    }

    /// Hadoop takes status 206 for an error, and so `Range` is ignored.
    fn opened(&self, size: u64) -> Result<Wanted, Refusal> {
        let (offset, length) = (self.number("offset")?.unwrap_or(0), self.number("length")?);
        if offset > size {
            return Err(Refusal::Offset(size));
        }
        let end = length.map_or(size, |length| offset.saturating_add(length).min(size));
        Ok(Wanted { span: offset..end, is_partial: false, may_hang_up: length.is_none() })
    }

    fn downloaded(&self, object: &DataObject) -> Result<Wanted, Refusal> {
        let header = |name| self.headers.get(name).map(|value| value.to_str().unwrap_or_default());
        let is_same = header(IF_RANGE).is_none_or(|tag| tag == entity_tag(object));
        // HTTP lets a server ignore a header that is malformed or has several ranges.
        let range = header(RANGE).filter(|_| is_same).and_then(ByteRange::from_header);
        let may_hang_up = matches!(range, Some(ByteRange::From(_)));
        match range.map_or(Served::Whole, |range| range.served(object.size)) {
            Served::Whole => Ok(Wanted { span: 0..object.size, is_partial: false, may_hang_up }),
            Served::Part(span) => Ok(Wanted { span, is_partial: true, may_hang_up }),
            Served::Unsatisfiable => Err(Refusal::Range(object.size)),
        }
    }

    /// The last value counts: Hadoop appends an `offset` for each seek.
    fn parameter(&self, name: &str) -> Option<&'a str> {
        let mut pairs = self.query.rsplit('&').filter_map(|pair| pair.split_once('='));
        pairs.find(|(found, _)| found.eq_ignore_ascii_case(name)).map(|(_, value)| value)
    }

    fn number(&self, name: &'static str) -> Result<Option<u64>, Refusal> {
        self.parameter(name).map(str::parse).transpose().map_err(|_| Refusal::Parameter(name))
    }
}

pub(super) fn entity_tag(object: &DataObject) -> String {
    format!("\"{}\"", object.checksum)
}
