//! Ref expressions: `<base>` followed by an optional time and by `~N` and `^N` in any number, or by one `@` or `$`.
//!
//! A time is written `@{2026-12-31T10:00:00Z}`, or `@..20261231T100000Z` where braces and colons have another meaning. No name of a
//! branch or a tag contains `@{` or `..`.

use std::fmt;
use std::str::FromStr;

use crate::{Code, Error, Time, limits};

/// One step from a commit to an ancestor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Modifier {
    /// `~N`: the N-th first parent; `~0` is the commit itself.
    Ancestor(u32),
    /// `^N`: the N-th parent, counted from 1; `^0` is the commit itself.
    Parent(u32),
}

/// The state of a branch that an expression names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum View {
    /// No `@` or `$`: the operation decides.
    Unspecified,
    /// `@`: the head commit, without staged changes.
    Committed,
    /// `$`: the branch with its staged changes.
    Staged,
}

/// A parsed ref expression. The base is not resolved: it may be a branch, a tag, a commit id or a prefix of one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefExpression {
    text: String,
    base: String,
    time: Option<String>,
    modifiers: Vec<Modifier>,
    view: View,
}

impl RefExpression {
    /// Parses an expression. Modifiers are taken from the end, so that a tag may hold `@` or `$` inside.
    pub fn parse(text: &str) -> Result<Self, Error> {
        check_text(text)?;
        let (rest, view) = split_view(text);
        let (base, modifiers) = split_modifiers(rest).map_err(|reason| invalid(text, reason))?;
        let (base, time) = split_time(base);
        if base.is_empty() {
            return Err(invalid(text, "there is no branch, tag or commit before the modifiers"));
        }
        if view != View::Unspecified && (time.is_some() || !modifiers.is_empty()) {
            return Err(invalid(text, "'@' and '$' cannot be combined with other modifiers"));
        }
        if view != View::Unspecified && base.ends_with(['@', '$']) {
            return Err(invalid(text, "'@' and '$' cannot be repeated"));
        }
        Ok(Self {
            text: text.to_owned(),
            base: base.to_owned(),
            time: time.map(str::to_owned),
            modifiers,
            view,
        })
    }

    /// Returns the expression as it was written.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the base that the modifiers apply to.
    pub fn base(&self) -> &str {
        &self.base
    }

    /// Returns the time as of which the base is read, if one was given.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] for a time that is malformed or ambiguous. [`parse`](Self::parse) accepts it, so that protocols
    /// which take a malformed ref for a missing one still give the reason.
    pub fn as_of(&self) -> Result<Option<Time>, Error> {
        let Some(time) = &self.time else { return Ok(None) };
        Time::parse_rfc3339(time).map(Some).ok_or_else(|| {
            let is_ambiguous =
                Time::parse_time_or_date(time).or_else(|| Time::parse_rfc3339(&format!("{time}Z"))).is_some();
            let fault = if is_ambiguous { "is ambiguous without a time zone" } else { "is not valid" };
            let base = &self.base;
            let message = format!(
                "the time '{time}' {fault}: give a date, a time and 'Z' or an offset, as in \
                 '{base}@{{2026-12-31T10:00:00Z}}' or '{base}@..20261231T100000Z'"
            );
            Error::new(Code::InvalidArgument, &self.text, message)
        })
    }

    /// Returns whether its time has no fraction, and so stands for a whole second.
    pub fn names_whole_second(&self) -> bool {
        self.time.as_ref().is_some_and(|time| !time.contains(['.', ',']))
    }

    /// Returns whether it names the present commit of its base: it has no time, no `~` and no `^`.
    pub fn is_at_head(&self) -> bool {
        self.time.is_none() && self.modifiers.is_empty()
    }

    /// Returns the steps to take from the base, in order.
    pub fn modifiers(&self) -> &[Modifier] {
        &self.modifiers
    }

    /// Returns the view selected by `@` or `$`, if either was given.
    pub fn view(&self) -> View {
        self.view
    }

    /// Returns whether the expression is a bare name or id.
    pub fn is_plain(&self) -> bool {
        self.is_at_head() && self.view == View::Unspecified
    }
}

impl fmt::Display for RefExpression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl FromStr for RefExpression {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        Self::parse(text)
    }
}

fn check_text(text: &str) -> Result<(), Error> {
    if text.is_empty() {
        return Err(invalid(text, "it is empty"));
    }
    if text.len() > limits::REF_EXPRESSION_BYTES {
        let reason = format!("it has {} bytes; the limit is {}", text.len(), limits::REF_EXPRESSION_BYTES);
        return Err(invalid(&text.chars().take(60).collect::<String>(), &reason));
    }
    if text.chars().any(|c| c == ' ' || c.is_control()) {
        return Err(invalid(text, "it holds a blank or a control character"));
    }
    Ok(())
}

fn split_view(text: &str) -> (&str, View) {
    if let Some(rest) = text.strip_suffix('@') {
        return (rest, View::Committed);
    }
    if let Some(rest) = text.strip_suffix('$') {
        return (rest, View::Staged);
    }
    (text, View::Unspecified)
}

fn split_time(text: &str) -> (&str, Option<&str>) {
    if let Some((base, rest)) = text.split_once("@{") {
        // Without its closing brace, the time keeps the opening one, and so is not valid.
        return (base, Some(rest.strip_suffix('}').unwrap_or(&text[base.len() + 1..])));
    }
    text.split_once("@..").map_or((text, None), |(base, time)| (base, Some(time)))
}

fn split_modifiers(text: &str) -> Result<(&str, Vec<Modifier>), &'static str> {
    let mut rest = text;
    let mut modifiers = Vec::new();
    while let Some((before, modifier)) = split_last_modifier(rest)? {
        modifiers.push(modifier);
        rest = before;
    }
    modifiers.reverse();
    Ok((rest, modifiers))
}

fn split_last_modifier(text: &str) -> Result<Option<(&str, Modifier)>, &'static str> {
    let digits = text.bytes().rev().take_while(u8::is_ascii_digit).count();
    let (before, number) = text.split_at(text.len() - digits);
    let make: fn(u32) -> Modifier = match before.as_bytes().last() {
        Some(b'~') => Modifier::Ancestor,
        Some(b'^') => Modifier::Parent,
        _ => return Ok(None),
    };
    let number = match number {
        "" => 1,
        digits => digits.parse().map_err(|_| "the number of a modifier is too large")?,
    };
    Ok(Some((&before[..before.len() - 1], make(number))))
}

fn invalid(text: &str, reason: &str) -> Error {
    let message = format!("'{}' is not a ref expression: {reason}", text.escape_debug());
    Error::new(Code::InvalidArgument, text, message)
}

/// The kind of a ref expression's base.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum RefKind {
    /// A branch's name.
    Branch,
    /// A tag's name.
    Tag,
    /// A commit's id, or a unique prefix of it.
    Commit,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> (String, Vec<Modifier>, View) {
        let expression = RefExpression::parse(text).unwrap();
        (expression.base, expression.modifiers, expression.view)
    }

    #[test]
    fn bases_modifiers_and_views_are_told_apart() {
        use Modifier::{Ancestor, Parent};
        assert_eq!(parse("main"), ("main".into(), vec![], View::Unspecified));
        assert_eq!(parse("main@"), ("main".into(), vec![], View::Committed));
        assert_eq!(parse("main$"), ("main".into(), vec![], View::Staged));
        assert_eq!(parse("main~"), ("main".into(), vec![Ancestor(1)], View::Unspecified));
        assert_eq!(
            parse("v1.2~3^2^"),
            ("v1.2".into(), vec![Ancestor(3), Parent(2), Parent(1)], View::Unspecified)
        );
        assert_eq!(parse("a@b~0"), ("a@b".into(), vec![Ancestor(0)], View::Unspecified));
        assert_eq!(parse("2024"), ("2024".into(), vec![], View::Unspecified));
    }

    #[test]
    fn a_time_has_two_spellings_and_may_be_followed_by_modifiers() {
        for text in [
            "a@b@{2026-12-31T10:00:00Z}",
            "a@b@{2026-12-31T11:00+01:00}~2",
            "a@b@..20261231T100000Z",
            "a@b@..20261231T050000-0500^",
        ] {
            let expression = RefExpression::parse(text).unwrap();
            assert_eq!(expression.base(), "a@b");
            assert_eq!(expression.as_of(), Ok(Time::parse_rfc3339("2026-12-31T10:00:00Z")), "{text}");
            assert!(!expression.is_plain() && !expression.is_at_head());
        }
        assert!(
            RefExpression::parse("model@20261231T100000Z").unwrap().is_plain(),
            "a tag can have that name"
        );
    }

    #[test]
    fn a_time_that_names_no_single_moment_is_refused() {
        for (text, fault) in [
            ("main@{2026-12-31}", "ambiguous"),
            ("main@{2026-12-31T10:00:00}", "ambiguous"),
            ("main@..20261231T100000", "ambiguous"),
            ("main@{yesterday}", "not valid"),
            ("main@{1}", "not valid"),
            ("main@{}", "not valid"),
            ("main@{2026-12-31T10:00:00Z", "not valid"),
            ("main@{2026-02-30T10:00:00Z}", "not valid"),
        ] {
            let error = RefExpression::parse(text).unwrap().as_of().unwrap_err();
            assert!(error.message().contains(fault), "{error}");
        }
    }

    #[test]
    fn nonsense_is_refused_with_a_reason() {
        for wrong in [
            "",
            "~1",
            "@",
            "$",
            "a b",
            "a\n",
            "main~1@",
            "main@@",
            "main@{2026-12-31T10:00:00Z}$",
            "@{2026-12-31T10:00:00Z}",
            "main$@",
            "a~99999999999",
            &"x".repeat(1025),
        ] {
            let error = RefExpression::parse(wrong).unwrap_err();
            assert_eq!(error.code(), Code::InvalidArgument, "{wrong}");
            assert!(error.message().contains("ref expression"), "{error}");
        }
    }
}
