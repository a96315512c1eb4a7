//! The meaning of a word or a condition of a query. One that is most likely a mistake is refused, unless it
//! is quoted.

use std::cmp::Ordering;
use std::ops::Range;

use braid_types::{Attribute, Time, parse_size};

use crate::query::{Column, DAY_SECONDS, Node, Operand, Test, is_date};
use crate::terms::{ATTRIBUTE, CONTENT_TYPE, WORD, composed, has_several_forms, words};

pub(crate) const TIME_EXAMPLES: &str = "2026-01-31, 2026-01-31T12:00:00Z or 2026-01-31T12:00:00+01:00";

pub(crate) type Parsed<T> = Result<T, String>;

/// A name, a value or a word.
pub(crate) struct Text {
    pub(crate) text: String,
    pub(crate) is_prefix: bool,
    pub(crate) is_quoted: bool,
}

pub(crate) fn path_words(Text { text, is_prefix, .. }: &Text) -> Parsed<Node> {
    let mut words: Vec<String> = words(&composed(text)).map(Into::into).collect();
    if words.is_empty() && !is_prefix {
        return Err(format!("'{text}' has no letter or digit"));
    }
    let prefix = words.pop_if(|_| *is_prefix).map(Test::Prefix);
    let tests = words.into_iter().map(|word| Test::Equal(Operand::new(word))).chain(prefix);
    Ok(Node::All(match has_several_forms(text) {
        true => tests.map(Node::ComposedWord).collect(),
        false => tests.map(|test| Node::Term(WORD.into(), test)).collect(),
    }))
}

pub(crate) fn condition(name: &Text, operator: &str, value: Text) -> Parsed<Node> {
    if operator == "!=" {
        return Ok(Node::Not(Box::new(condition(name, "=", value)?)));
    }
    if value.is_prefix && (operator != "=" || matches!(&*name.text, "size" | "time")) {
        return Err("'*' cannot be used in a comparison".into());
    }
    let text = &value.text;
    Ok(match &*name.text {
        "path" if operator == "=" => Node::PathPrefix(value.text),
        "path" => return Err("paths are searched by prefix, as in path:images/".into()),
        "size" => {
            let size =
                parse_size(text).ok_or_else(|| format!("'{text}' is not a size such as 1MB or 4KiB"))?;
            Node::Between(Column::Size, interval(operator, size.into(), 1))
        }
        "time" => {
            let time = Time::parse_time_or_date(text)
                .ok_or_else(|| format!("'{text}' is not a time such as {TIME_EXAMPLES}"))?;
            let width = if is_date(text) { DAY_SECONDS } else { 1 };
            Node::Between(Column::Time, interval(operator, time.seconds.into(), width.into()))
        }
        CONTENT_TYPE => {
            check_content_type(operator, &value)?;
            Node::Term(CONTENT_TYPE.into(), test(operator, text.to_ascii_lowercase(), value.is_prefix))
        }
        _ => {
            check_name(name, &value)?;
            check_compared(operator, &value)?;
            attribute(&name.text, test(operator, value.text, value.is_prefix))
        }
    })
}

fn test(operator: &str, text: String, is_prefix: bool) -> Test {
    match operator {
        "<" => Test::Compare(Ordering::is_lt, Operand::new(text)),
        "<=" => Test::Compare(Ordering::is_le, Operand::new(text)),
        ">" => Test::Compare(Ordering::is_gt, Operand::new(text)),
        ">=" => Test::Compare(Ordering::is_ge, Operand::new(text)),
        _ if is_prefix => Test::Prefix(text),
        _ => Test::Equal(Operand::new(text)),
    }
}

/// Tests an attribute. An object that lacks it is tested for the name in lower case, which S3's metadata has.
fn attribute(name: &str, test: Test) -> Node {
    let field = [ATTRIBUTE, &Attribute::of(name.strip_prefix(ATTRIBUTE).unwrap_or(name), "").name].concat();
    let lower_case = field.to_ascii_lowercase();
    if field == lower_case {
        return Node::Term(field, test);
    }
    let lacks = Node::Not(Box::new(Node::Term(field.clone(), Test::Prefix(String::new()))));
    Node::Any(vec![Node::Term(field, test.clone()), Node::All(vec![lacks, Node::Term(lower_case, test)])])
}

/// Refuses `Size>1MB`: an attribute that is named like a field, with a value that fits the field.
fn check_name(Text { text: name, is_quoted, .. }: &Text, Text { text: value, .. }: &Text) -> Parsed<()> {
    let field = name.to_ascii_lowercase();
    let fits = match &*field {
        "path" => !value.is_empty(),
        "size" => parse_size(value).is_some(),
        "time" => Time::parse_time_or_date(value).is_some(),
        CONTENT_TYPE => value.contains('/'),
        _ => false,
    };
    if fits && !is_quoted {
        return Err(format!("write {field} for the object's {field}, or {ATTRIBUTE}{name} for an attribute"));
    }
    Ok(())
}

/// Refuses a comparison with a mistyped number or time, which would match no attribute of these types.
fn check_compared(operator: &str, Text { text, is_quoted, .. }: &Text) -> Parsed<()> {
    let unsigned = text.trim_start_matches(['-', '+']);
    if operator == "=" || *is_quoted || !unsigned.starts_with(|c: char| c.is_ascii_digit()) {
        return Ok(());
    }
    let has_unit = !unsigned.ends_with(|c: char| c.is_ascii_digit());
    let is_like_date = is_date(text) && text.matches('-').count() == 2;
    if (has_unit || is_like_date || text.contains([',', ':'])) && !Operand::new(text.clone()).is_typed() {
        return Err(format!(
            "'{text}' is not a number such as 0.9, a size such as 1MB, or a time such as {TIME_EXAMPLES}; \
             in double quotes it is compared as text"
        ));
    }
    Ok(())
}

fn check_content_type(operator: &str, Text { text, is_prefix, is_quoted }: &Text) -> Parsed<()> {
    if text.contains(';') {
        return Err("a content type is searched without its parameters, as in type:text/plain".into());
    }
    if operator == "=" && !is_prefix && !is_quoted && !text.contains('/') {
        return Err(format!(
            "'{text}' is not a content type such as image/png or image/*; write {ATTRIBUTE}type for an attribute"
        ));
    }
    Ok(())
}

/// Returns the numbers that satisfy `operator` against a value that covers `width` numbers from `start`.
fn interval(operator: &str, start: i128, width: i128) -> Range<i128> {
    let end = start + width;
    match operator {
        "<" => i128::MIN..start,
        "<=" => i128::MIN..end,
        ">" => end..i128::MAX,
        ">=" => start..i128::MAX,
        _ => start..end,
    }
}
