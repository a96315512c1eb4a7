//! Writes YAML in Go's style: blocks, indented to multiples of four, with quotes only where they are needed.

use std::sync::LazyLock;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use regex::Regex;

use super::scalar::resolve;
use crate::script::go;
use crate::script::values::Data;

/// A longer key is written after a `?`.
const KEY_BYTES: usize = 128;

/// The truth values, numbers of base 60 and times of YAML 1.1.
static OTHER_TYPES: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"(?x-u)^( [yYnN] | [yY]es | YES | [nN]o | NO | [oO]n | ON | [oO]ff | OFF
        | [-+]?\d[\d_]*(:[0-5]?\d)+(\.[\d_]*)?
        | \d{4}-\d\d?-\d\d?( [Tt]\d\d?:\d\d?:\d\d?(\.\d+)?(Z|[-+]\d\d:\d\d) | \ \d\d?:\d\d?:\d\d?(\.\d+)? )? )$";
    Regex::new(pattern).expect("the expression is valid")
});

pub(super) fn document(value: &Data) -> String {
    let mut text = String::new();
    node(&mut text, value, if is_block(value) { 0 } else { 4 });
    text
}

fn is_block(value: &Data) -> bool {
    matches!(value, Data::List(items) if !items.is_empty())
        || matches!(value, Data::Map(fields) if !fields.is_empty())
}

/// Continues the line with a value, and ends it. Its further lines begin at `indent`.
fn node(text: &mut String, value: &Data, indent: usize) {
    let margin = |text: &mut String| {
        if text.ends_with('\n') {
            *text += &" ".repeat(indent);
        }
    };
    match value {
        Data::List(items) if !items.is_empty() => {
            for item in items {
                margin(text);
                *text += "- ";
                node(text, item, indent + 2);
            }
        }
        Data::Map(fields) if !fields.is_empty() => {
            let mut fields: Vec<_> = fields.iter().collect();
            fields.sort_by_cached_key(|(key, _)| natural_order(&go::lossy(key)));
            let inner = (indent + 1).next_multiple_of(4);
            for (key, value) in fields {
                margin(text);
                if key.len() > KEY_BYTES || key.contains(&b'\n') {
                    *text += &format!("? {}\n", string(key, inner));
                    margin(text);
                } else {
                    *text += &string(key, inner);
                }
                *text += if is_block(value) { ":\n" } else { ": " };
                node(text, value, inner);
            }
        }
        _ => text.extend([&scalar(value, indent), "\n"]),
    }
}

/// Punctuation comes first, then numbers by their size, then letters. After a number, letters come first.
fn natural_order(key: &str) -> Vec<(u8, u128, usize)> {
    let mut order: Vec<(u8, u128, usize)> = Vec::new();
    for character in key.chars() {
        match (character.to_digit(10), order.last_mut().filter(|(_, _, digits)| *digits > 0)) {
            (Some(digit), Some((_, number, digits))) => {
                (*number, *digits) = (number.saturating_mul(10).saturating_add(digit.into()), *digits + 1);
            }
            (Some(digit), None) => order.push((1, digit.into(), 1)),
            (None, number) => {
                let rank = if character.is_alphabetic() == number.is_some() { 0 } else { 2 };
                order.push((rank, character.into(), 0));
            }
        }
    }
    order
}

fn scalar(value: &Data, indent: usize) -> String {
    match value {
        Data::Null => "null".to_owned(),
        Data::Boolean(value) => value.to_string(),
        Data::Integer(number) => go::general(*number as f64, None),
        Data::Float(number) if number.is_finite() => go::general(*number, None),
        Data::Float(number) => number.to_string().replace("inf", ".inf").replace("NaN", ".nan"),
        Data::Text(text) => string(text, indent),
        Data::List(_) => "[]".to_owned(),
        Data::Map(_) => "{}".to_owned(),
    }
}

fn string(bytes: &[u8], indent: usize) -> String {
    let Ok(text) = str::from_utf8(bytes) else { return format!("!!binary {}", STANDARD.encode(bytes)) };
    let fits_block = text.chars().all(|each| is_printable(each) || matches!(each, '\t' | '\n'))
        && !(text.starts_with([' ', '\t', '\n']) || text.ends_with(' ') || text.contains(" \n"));
    if text.contains('\n') && fits_block {
        block(text, indent)
    } else if !text.chars().all(is_printable) || resolve(text).is_some() || OTHER_TYPES.is_match(text) {
        format!("\"{}\"", text.chars().map(escape).collect::<String>())
    } else if has_syntax(text) {
        format!("'{}'", text.replace('\'', "''"))
    } else {
        text.to_owned()
    }
}

fn is_printable(character: char) -> bool {
    matches!(character, ' '..='~' | '\u{a0}'..='\u{fffd}')
        && !matches!(character, '\u{2028}' | '\u{2029}' | '\u{feff}')
}

fn has_syntax(text: &str) -> bool {
    let spaced = format!("{text} ");
    text.starts_with(|first| " #,[]{}&*!|>'\"%@`".contains(first))
        || ["- ", "? ", "---", "..."].iter().any(|start| spaced.starts_with(start))
        || spaced.contains(": ")
        || text.contains(" #")
        || text.ends_with(' ')
}

fn block(text: &str, indent: usize) -> String {
    let header = match text.len() - text.trim_end_matches('\n').len() {
        0 => "|-",
        1 => "|",
        _ => "|+",
    };
    let lines =
        text.lines().map(|line| format!("\n{}{line}", " ".repeat(if line.is_empty() { 0 } else { indent })));
    header.to_owned() + &lines.collect::<String>()
}

fn escape(character: char) -> String {
    let mut short =
        "\0\x07\x08\t\n\x0b\x0c\r\x1b\"\\\u{85}\u{2028}\u{2029}".chars().zip("0abtnvfre\"\\NLP".chars());
    match (short.find(|(escaped, _)| *escaped == character), u32::from(character)) {
        (Some((_, letter)), _) => format!("\\{letter}"),
        _ if is_printable(character) => character.to_string(),
        (_, code @ ..0x100) => format!("\\x{code:02X}"),
        (_, code @ 0x100..0x1_0000) => format!("\\u{code:04X}"),
        (_, code) => format!("\\U{code:08X}"),
    }
}
