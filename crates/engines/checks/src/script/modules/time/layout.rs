//! Go's layouts, which show how the time `Mon Jan 2 15:04:05 MST 2006` would be written.

use jiff::civil::DateTime;

/// The spellings of fields, each before those that it begins with, and their directives for `strftime`.
const FIELDS: &str = "January=%B Jan=%b Monday=%A Mon=%a 2006=%Y 002=%j 01=%m 02=%d 03=%I 04=%M 05=%S 06=%y 15=%H __2=%_j \
    _2=%e PM=%p pm=%P 1=%-m 2=%-d 3=%-I 4=%-M 5=%-S";
/// What can follow `-` or `Z`, in the same order.
const OFFSETS: [&str; 5] = ["070000", "07:00:00", "0700", "07:00", "07"];

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Part<'a> {
    Literal(char),
    Field {
        spelling: &'static str,
        directive: &'static str,
    },
    /// Such as `.000`, or `.999` for one that may be left out.
    Fraction(&'a str),
    Offset {
        spelling: &'static str,
        has_z: bool,
    },
    Abbreviation,
}

pub(super) fn parts(mut layout: &str) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    while let Some(first) = layout.chars().next() {
        let (part, length) = first_part(layout).unwrap_or((Part::Literal(first), first.len_utf8()));
        parts.push(part);
        layout = &layout[length..];
    }
    parts
}

fn first_part(layout: &str) -> Option<(Part<'_>, usize)> {
    match layout.as_bytes() {
        [b'M', b'S', b'T', ..] => Some((Part::Abbreviation, 3)),
        [sign @ (b'-' | b'Z'), ..] => {
            let spelling = OFFSETS.into_iter().find(|offset| layout[1..].starts_with(offset))?;
            Some((Part::Offset { spelling, has_z: *sign == b'Z' }, 1 + spelling.len()))
        }
        [b'.' | b',', digit @ (b'0' | b'9'), ..] => {
            let rest = layout[1..].trim_start_matches(char::from(*digit));
            let length = layout.len() - rest.len();
            (!rest.starts_with(|next: char| next.is_ascii_digit()))
                .then(|| (Part::Fraction(&layout[..length]), length))
        }
        _ if layout.starts_with("_2006") => None,
        _ => {
            let mut fields = FIELDS.split(' ').filter_map(|pair| pair.split_once('='));
            let (spelling, directive) = fields.find(|(spelling, _)| layout.starts_with(spelling))?;
            let is_word = matches!(spelling, "Jan" | "Mon")
                && layout[3..].starts_with(|next: char| next.is_ascii_lowercase());
            (!is_word).then_some((Part::Field { spelling, directive }, spelling.len()))
        }
    }
}

impl Part<'_> {
    /// Writes this part of a whole second. The offset is in seconds.
    pub(super) fn format(self, time: DateTime, offset: i32, abbreviation: &str) -> String {
        match self {
            Self::Literal(character) => character.to_string(),
            Self::Field { directive, .. } => time.strftime(directive).to_string(),
            Self::Fraction(spelling) if spelling.ends_with('9') => String::new(),
            Self::Fraction(spelling) => spelling.chars().take(10).collect(),
            Self::Abbreviation => abbreviation.to_owned(),
            Self::Offset { has_z: true, .. } if offset == 0 => "Z".to_owned(),
            Self::Offset { spelling, .. } => {
                let (sign, size) = (if offset < 0 { '-' } else { '+' }, offset.abs());
                let colon = if spelling.contains(':') { ":" } else { "" };
                let full =
                    format!("{sign}{:02}{colon}{:02}{colon}{:02}", size / 3600, size / 60 % 60, size % 60);
                full[..=spelling.len()].to_owned()
            }
        }
    }
}
