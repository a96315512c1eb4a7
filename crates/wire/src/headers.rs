//! Headers of calls and of responses, and the parts of the URLs of workers that cache data.

/// The header of a caller that prefers download URLs of workers that cache data.
pub const PREFER_CACHE_HEADER: &str = "braid-prefer-cache";

/// The header with the zone that a caller runs in.
pub const ZONE_HEADER: &str = "braid-zone";

/// The part of a download URL between a worker's port and the grant.
pub const CACHED_DOWNLOAD: &str = "/_braid/data?grant=";

/// That part of a URL for the second step of WebHDFS's `OPEN`.
pub const CACHED_OPEN: &str = "/webhdfs/v1/_braid/data?op=OPEN&grant=";

/// The header of a warning, which accompanies the response of a call that succeeds. A stream has it among its trailers.
pub const WARNING_HEADER: &str = "braid-warning";

/// Returns the text of a [`WARNING_HEADER`]. The server escapes all but ASCII, as in `\u{e4}`. Letters and digits are restored, so that a
/// command in the text names the right path. The rest stays escaped, because it could be invisible or control a terminal.
pub fn warning_text(header: &[u8]) -> String {
    let header = String::from_utf8_lossy(header);
    let mut parts = header.split("\\u{");
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let restored = part.split_once('}').and_then(|(digits, rest)| {
            let letter = char::from_u32(u32::from_str_radix(digits, 16).ok()?)?;
            (!letter.is_ascii() && letter.is_alphanumeric()).then(|| format!("{letter}{rest}"))
        });
        text += &restored.unwrap_or_else(|| format!("\\u{{{part}"));
    }
    text
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_letters_and_digits_are_restored() {
        let rest = r"\u{202e}\u{1b}\u{41}\u{d800}\u{x}\u{e";
        assert_eq!(super::warning_text(format!(r"M\u{{e4}}rz/{rest}").as_bytes()), format!("März/{rest}"));
    }
}
