//! The tokens of Lua's source. Nothing is refused here: that is left to the compiler.

const KEYWORDS: [&str; 19] = [
    "and", "break", "do", "else", "elseif", "end", "for", "function", "goto", "if", "in", "local", "not",
    "or", "repeat", "return", "then", "until", "while",
];
/// Each comes before those that it begins with.
const LONG_SYMBOLS: [&str; 10] = ["...", "..", "::", "==", "~=", "<=", ">=", "<<", ">>", "//"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Name,
    Number,
    String,
    /// `nil`, `true`, `false` or `...`.
    Constant,
    /// An operator, a keyword or punctuation.
    Symbol,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Token<'a> {
    pub(super) kind: Kind,
    pub(super) text: &'a [u8],
    /// The offset in the source.
    pub(super) start: usize,
    pub(super) line: usize,
}

impl<'a> Token<'a> {
    pub(super) fn end(&self) -> usize {
        self.start + self.text.len()
    }

    /// Returns what is between a string's quotes, unless it has escapes.
    pub(super) fn content(&self) -> Option<&'a str> {
        let quote = long_bracket(self.text).unwrap_or(1);
        let content = self.text.get(quote..self.text.len().checked_sub(quote)?)?;
        str::from_utf8(content).ok().filter(|text| self.kind == Kind::String && !text.contains('\\'))
    }
}

/// Leaves out blanks and comments.
pub(super) fn tokens(source: &[u8]) -> Vec<Token<'_>> {
    let (mut tokens, mut start, mut line) = (Vec::new(), 0, 1);
    while start < source.len() {
        let (kind, length) = first_token(&source[start..]);
        let text = &source[start..start + length];
        tokens.extend(kind.map(|kind| Token { kind, text, start, line }));
        line += text.iter().filter(|byte| **byte == b'\n').count();
        start += length;
    }
    tokens
}

fn first_token(source: &[u8]) -> (Option<Kind>, usize) {
    let run = |belongs: fn(&u8) -> bool| source.iter().take_while(|byte| belongs(byte)).count();
    if let Some(length) = long_string(source) {
        return (Some(Kind::String), length);
    }
    match source {
        [b' ' | b'\t'..=b'\r', ..] => (None, 1),
        [b'-', b'-', rest @ ..] => {
            (None, long_string(rest).map_or_else(|| run(|byte| !b"\r\n".contains(byte)), |length| length + 2))
        }
        [b'"' | b'\'', ..] => (Some(Kind::String), short_string(source)),
        [b'0'..=b'9', ..] | [b'.', b'0'..=b'9', ..] => (Some(Kind::Number), number(source)),
        [b'a'..=b'z' | b'A'..=b'Z' | b'_', ..] => {
            let word = &source[..run(|byte| byte.is_ascii_alphanumeric() || *byte == b'_')];
            let kind = match word {
                b"nil" | b"true" | b"false" => Kind::Constant,
                _ if KEYWORDS.iter().any(|keyword| keyword.as_bytes() == word) => Kind::Symbol,
                _ => Kind::Name,
            };
            (Some(kind), word.len())
        }
        _ => match LONG_SYMBOLS.into_iter().find(|symbol| source.starts_with(symbol.as_bytes())) {
            Some("...") => (Some(Kind::Constant), 3),
            symbol => (Some(Kind::Symbol), symbol.map_or(1, str::len)),
        },
    }
}

/// Returns the length of an opening such as `[==[`.
fn long_bracket(source: &[u8]) -> Option<usize> {
    let level = source.strip_prefix(b"[")?.iter().take_while(|byte| **byte == b'=').count();
    (source.get(level + 1) == Some(&b'[')).then_some(level + 2)
}

fn long_string(source: &[u8]) -> Option<usize> {
    let length = long_bracket(source)?;
    let closing = format!("]{}]", "=".repeat(length - 2));
    Some(memchr::memmem::find(source, closing.as_bytes()).map_or(source.len(), |at| at + length))
}

fn short_string(source: &[u8]) -> usize {
    let mut at = 1;
    while at < source.len() && source[at] != source[0] {
        at += if source[at] == b'\\' { 2 } else { 1 };
    }
    source.len().min(at + 1)
}

fn number(source: &[u8]) -> usize {
    let exponent = if matches!(source, [b'0', b'x' | b'X', ..]) { b'p' } else { b'e' };
    let continues = |pair: &&[u8]| match pair[1] {
        b'+' | b'-' => pair[0].to_ascii_lowercase() == exponent,
        byte => byte.is_ascii_alphanumeric() || byte == b'.',
    };
    1 + source.windows(2).take_while(continues).count()
}
