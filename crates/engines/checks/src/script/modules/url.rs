//! The module `net/url`, which reads and writes URLs as Go does.

use std::net::Ipv6Addr;

use mlua::{BString, Error, Result, Variadic};
use percent_encoding::{percent_decode, percent_encode_byte};

use super::Module;
use crate::script::go::lossy;
use crate::script::runtime::follows_lakefs;
use crate::script::values::Text;

// What each part may have without an escape, beside the unreserved characters.
const SEGMENT: &[u8] = b"$&+:=@";
const PATH: &[u8] = b"$&+,/:;=@";
const FRAGMENT: &[u8] = b"$&+,/:;=?@!()*";
const HOST: &[u8] = b"!$&'()*+,;=:[]<>\"";
const USER: &[u8] = b"!$&'()*+,;=:%@";

/// In the standard dialect, a malformed text is read as far as it can be.
pub(super) fn open(module: &Module<'_>) -> Result<()> {
    module.add("query_unescape", |lua, text: Text| {
        if follows_lakefs(lua) && !has_valid_escapes(&text) {
            return Err(Error::runtime(format!(
                "'{}' has a '%' without two hexadecimal digits",
                lossy(&text)
            )));
        }
        Ok(unescape(&text.iter().map(|byte| if *byte == b'+' { b' ' } else { *byte }).collect::<Vec<_>>()))
    })?;
    module.add("path_escape", |_, text: Text| Ok(BString::from(escape(&text, SEGMENT))))?;
    module.add("parse", |lua, text: Text| {
        let url = Url::split(&text);
        let has_controls = cut(&text, b'#').0.iter().any(u8::is_ascii_control);
        if follows_lakefs(lua) && (has_controls || !url.is_valid()) {
            return Err(Error::runtime(format!("'{}' is not a valid URL", lossy(&text))));
        }
        let escaped = [("host", url.host), ("path", url.path), ("fragment", url.fragment)];
        let plain = [("scheme", url.scheme.to_ascii_lowercase().into()), ("query", url.query.into())];
        lua.create_table_from(escaped.map(|(name, part)| (name, unescape(part))).into_iter().chain(plain))
    })?;
    module.add("build_url", |lua, (scheme, host, rest): (Text, Text, Variadic<Text>)| {
        let [path, query, fragment] =
            [0, 1, 2].map(|index| rest.get(index).map_or(&b""[..], |part| &part[..]));
        lua.create_string(Url { scheme: &scheme, user: b"", host: &host, path, query, fragment }.join())
    })
}

struct Url<'a> {
    scheme: &'a [u8],
    user: &'a [u8],
    host: &'a [u8],
    path: &'a [u8],
    query: &'a [u8],
    fragment: &'a [u8],
}

impl<'a> Url<'a> {
    fn split(text: &'a [u8]) -> Self {
        let (rest, fragment) = cut(text, b'#');
        let (rest, query) = cut(rest, b'?');
        let (name, after) = cut(rest, b':');
        let has_scheme = name.len() < rest.len()
            && name.first().is_some_and(u8::is_ascii_alphabetic)
            && name.iter().all(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(byte));
        let none = &text[..0];
        let (scheme, rest) = if has_scheme { (name, after) } else { (none, rest) };
        let (authority, path) = match rest.strip_prefix(b"//") {
            Some(rest) if has_scheme || !rest.starts_with(b"/") => rest.split_at(cut(rest, b'/').0.len()),
            // What follows `mailto:` is no path.
            _ if has_scheme && !rest.starts_with(b"/") => (none, none),
            _ => (none, rest),
        };
        let (user, host) = authority.split_at(memchr::memrchr(b'@', authority).map_or(0, |at| at + 1));
        Self { scheme, user, host, path, query, fragment }
    }

    fn is_valid(&self) -> bool {
        [self.user, self.host, self.path, self.fragment].into_iter().all(has_valid_escapes)
            && !cut(self.path, b'/').0.contains(&b':')
            && self.user.iter().all(|byte| is_plain(*byte, USER))
            && is_host(&lossy(self.host))
    }

    /// Escapes the parts, and puts them together.
    fn join(&self) -> Vec<u8> {
        let (mut url, has_host) = (self.scheme.to_vec(), !self.host.is_empty());
        if !url.is_empty() {
            url.push(b':');
        }
        if has_host || !(url.is_empty() || self.path.is_empty()) {
            url.extend(b"//");
        }
        url.extend(escape(self.host, HOST));
        if has_host && self.path.first().is_some_and(|first| *first != b'/') {
            url.push(b'/');
        } else if url.is_empty() && cut(self.path, b'/').0.contains(&b':') {
            url.extend(b"./");
        }
        url.extend(escape(self.path, if self.path == b"*" { b"*" } else { PATH }));
        for (mark, part) in [(b'?', self.query), (b'#', &escape(self.fragment, FRAGMENT))] {
            if !part.is_empty() {
                url.push(mark);
                url.extend(part);
            }
        }
        url
    }
}

fn is_host(host: &str) -> bool {
    let is_port = |port: &str| port.bytes().all(|byte| byte.is_ascii_digit());
    if let Some((address, rest)) = host.strip_prefix('[').and_then(|rest| rest.rsplit_once(']')) {
        let address = address.split_once("%25").map_or(address, |(address, _zone)| address);
        return address.parse::<Ipv6Addr>().is_ok()
            && (rest.is_empty() || rest.strip_prefix(':').is_some_and(is_port));
    }
    // Of ASCII, only `%` itself may be escaped.
    host.split('%').skip(1).all(|escape| escape.starts_with("25") || escape >= "8")
        && host.bytes().all(|byte| !byte.is_ascii() || byte == b'%' || (byte != b'[' && is_plain(byte, HOST)))
        && host.rsplit_once(':').is_none_or(|(_, port)| is_port(port))
}

/// Returns what is before and after the first `mark`.
fn cut(text: &[u8], mark: u8) -> (&[u8], &[u8]) {
    memchr::memchr(mark, text).map_or((text, &[]), |at| (&text[..at], &text[at + 1..]))
}

fn is_plain(byte: u8, allowed: &[u8]) -> bool {
    byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) || allowed.contains(&byte)
}

fn escape(text: &[u8], allowed: &[u8]) -> Vec<u8> {
    let pieces = text
        .chunks(1)
        .flat_map(|one| if is_plain(one[0], allowed) { one } else { percent_encode_byte(one[0]).as_bytes() });
    pieces.copied().collect()
}

fn has_valid_escapes(text: &[u8]) -> bool {
    let mut escapes = text.split(|byte| *byte == b'%').skip(1);
    escapes.all(|escape| escape.get(..2).is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit)))
}

fn unescape(text: &[u8]) -> BString {
    percent_decode(text).collect()
}
