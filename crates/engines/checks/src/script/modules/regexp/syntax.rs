//! Translates Go's regular expressions into those of the crate `regex`.
//!
//! In Go, `\w`, `\d`, `\s` and `\b` know only ASCII, classes do not nest, and a brace that is no count stands for itself.

const LARGEST_COUNT: u32 = 1000;
const NAMED_CLASSES: &str =
    "alnum alpha ascii blank cntrl digit graph lower print punct space upper word xdigit";
const BAD_ESCAPE: &str = "it has an escape that Go does not know";
const BAD_GROUP: &str = "it has a '(?' that Go does not know";

type Result<T> = std::result::Result<T, &'static str>;

/// What is left of an expression.
struct Reader<'a>(&'a str);

pub(super) fn translate(pattern: &str) -> Result<String> {
    let (mut reader, mut translated, mut follows_repetition) = (Reader(pattern), String::new(), false);
    while !reader.0.is_empty() {
        let repetition = reader.repetition()?;
        if std::mem::replace(&mut follows_repetition, repetition.is_some()) && follows_repetition {
            return Err("a repetition is repeated");
        }
        translated += &repetition.map_or_else(|| reader.item(), Ok)?;
    }
    Ok(translated)
}

fn literal(character: char) -> String {
    format!("\\x{{{:x}}}", u32::from(character))
}

impl<'a> Reader<'a> {
    fn skip(&mut self, start: &str) -> bool {
        self.0.strip_prefix(start).map(|rest| self.0 = rest).is_some()
    }

    fn next(&mut self) -> Result<char> {
        let next = self.0.chars().next().ok_or("it ends within a class or an escape")?;
        self.0 = &self.0[next.len_utf8()..];
        Ok(next)
    }

    fn take_while(&mut self, most: usize, belongs: fn(&u8) -> bool) -> &'a str {
        let (taken, rest) = self.0.split_at(self.0.bytes().take(most).take_while(belongs).count());
        self.0 = rest;
        taken
    }

    /// Reads up to and including `end`, and returns what is before it.
    fn until(&mut self, end: &str) -> Option<&'a str> {
        let (before, rest) = self.0.split_once(end)?;
        self.0 = rest;
        Some(before)
    }

    fn repetition(&mut self) -> Result<Option<String>> {
        let mut ahead = Self(self.0);
        if ahead.skip("{") {
            let counts = ahead.take_while(usize::MAX, |byte| byte.is_ascii_digit() || *byte == b',');
            let (fewest, most) = counts.split_once(',').unwrap_or((counts, ""));
            let is_malformed =
                |count: &str| count.contains(',') || (count.len() > 1 && count.starts_with('0'));
            if !ahead.skip("}") || fewest.is_empty() || is_malformed(fewest) || is_malformed(most) {
                return Ok(None);
            }
            if [fewest, most]
                .iter()
                .any(|count| !count.is_empty() && count.parse().unwrap_or(u32::MAX) > LARGEST_COUNT)
            {
                return Err("a count is above 1000");
            }
        } else if !["*", "+", "?"].iter().any(|operator| ahead.skip(operator)) {
            return Ok(None);
        }
        ahead.skip("?");
        let repetition = self.0[..self.0.len() - ahead.0.len()].to_owned();
        *self = ahead;
        Ok(Some(repetition))
    }

    fn item(&mut self) -> Result<String> {
        if self.skip("(?") {
            self.group()
        } else if self.skip("[") {
            self.class()
        } else if self.skip(r"\Q") {
            Ok(self
                .until(r"\E")
                .unwrap_or_else(|| std::mem::take(&mut self.0))
                .chars()
                .map(literal)
                .collect())
        } else if let Some(assertion) =
            [r"\A", r"\z", r"\b", r"\B"].iter().find(|assertion| self.skip(assertion))
        {
            Ok(format!("(?-u:{assertion})"))
        } else if self.0.starts_with(['(', ')', '|', '^', '$', '.']) {
            self.next().map(String::from)
        } else {
            self.escaped_class()?.map_or_else(|| self.character().map(literal), Ok)
        }
    }

    /// Reads what follows `(?`. Names are dropped, since scripts get groups by number.
    fn group(&mut self) -> Result<String> {
        if self.skip("P<") || self.skip("<") {
            let name = self.take_while(usize::MAX, |byte| byte.is_ascii_alphanumeric() || *byte == b'_');
            return (!name.is_empty() && self.skip(">")).then(|| "(".to_owned()).ok_or(BAD_GROUP);
        }
        let flags = self.take_while(usize::MAX, |byte| b"imsU-".contains(byte));
        match self.next() {
            Ok(')') if flags.is_empty() => Ok(String::new()),
            Ok(end @ (')' | ':')) => Ok(format!("(?{flags}{end}")),
            _ => Err(BAD_GROUP),
        }
    }

    /// Reads what follows `[`. A `]` at the start stands for itself.
    fn class(&mut self) -> Result<String> {
        let (negation, mut items) = (if self.skip("^") { "^" } else { "" }, String::new());
        while items.is_empty() || !self.skip("]") {
            let mut ahead = Self(self.0);
            if ahead.skip("[:")
                && let Some(name) = ahead.until(":]")
            {
                if !NAMED_CLASSES.split(' ').any(|known| known == name.strip_prefix('^').unwrap_or(name)) {
                    return Err("it names an unknown class");
                }
                items += &format!("[:{name}:]");
                *self = ahead;
            } else if let Some(class) = self.escaped_class()? {
                items += &class;
            } else {
                items += &literal(self.character()?);
                if !self.0.starts_with("-]") && self.skip("-") {
                    items += &format!("-{}", literal(self.character()?));
                }
            }
        }
        Ok(format!("[{negation}{items}]"))
    }

    fn escaped_class(&mut self) -> Result<Option<String>> {
        let [b'\\', letter @ (b'd' | b'D' | b's' | b'S' | b'w' | b'W' | b'p' | b'P'), ..] =
            *self.0.as_bytes()
        else {
            return Ok(None);
        };
        self.0 = &self.0[2..];
        let mut is_negated = letter.is_ascii_uppercase();
        let items = match letter.to_ascii_lowercase() {
            b'd' => "0-9".to_owned(),
            b's' => r"\t\n\f\r ".to_owned(),
            b'w' => "0-9A-Za-z_".to_owned(),
            _ if self.skip("{") => {
                is_negated ^= self.skip("^");
                format!("\\p{{{}}}", self.until("}").ok_or(BAD_ESCAPE)?)
            }
            _ => format!("\\p{{{}}}", self.next()?),
        };
        Ok(Some(format!("[{}{items}]", if is_negated { "^" } else { "" })))
    }

    fn character(&mut self) -> Result<char> {
        if !self.skip("\\") {
            return self.next();
        }
        let code = |digits: Option<&str>, base| char::from_u32(u32::from_str_radix(digits?, base).ok()?);
        let octal = self.take_while(3, |byte| matches!(byte, b'0'..=b'7'));
        if !octal.is_empty() {
            // One digit would be a backreference.
            return code((octal.len() > 1 || octal == "0").then_some(octal), 8).ok_or(BAD_ESCAPE);
        }
        match self.next()? {
            'x' if self.skip("{") => code(self.until("}"), 16),
            'x' => {
                code(Some(self.take_while(2, u8::is_ascii_hexdigit)).filter(|digits| digits.len() == 2), 16)
            }
            other if other.is_ascii() && !other.is_ascii_alphanumeric() => Some(other),
            letter => "afnrtv".find(letter).map(|at| char::from(b"\x07\x0c\n\r\t\x0b"[at])),
        }
        .ok_or(BAD_ESCAPE)
    }
}
