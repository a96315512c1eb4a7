//! The parameters of a request. Their names have any case, and the last of a name counts.

use std::str::FromStr;

use braid_types::{Code, Error};

/// Parameters that the second step of an operation does not repeat.
const FIRST_STEP: [&str; 5] = ["noredirect", "user.name", "data", "version", "buffersize"];

pub(super) struct Query(Vec<(String, String)>);

impl Query {
    pub(super) fn parse(query: &str) -> Self {
        Self(
            form_urlencoded::parse(query.as_bytes())
                .map(|(name, value)| (name.to_ascii_lowercase(), value.into_owned()))
                .collect(),
        )
    }

    /// Returns all values of a parameter.
    pub(super) fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |(found, _)| found == name).map(|(_, value)| value.as_str())
    }

    /// Returns a parameter, unless it is empty.
    pub(super) fn text<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        self.all(name).last().filter(|value| !value.is_empty())
    }

    pub(super) fn required<'a>(&'a self, name: &'a str) -> Result<&'a str, Error> {
        self.text(name).ok_or_else(|| {
            Error::new(Code::InvalidArgument, name, format!("the parameter '{name}' is missing"))
        })
    }

    pub(super) fn number(&self, name: &str) -> Result<Option<u64>, Error> {
        self.parsed(name, "a number that is not negative")
    }

    pub(super) fn switch(&self, name: &str) -> Result<Option<bool>, Error> {
        self.parsed(name, "true or false")
    }

    pub(super) fn parsed<T: FromStr>(&self, name: &str, expected: &str) -> Result<Option<T>, Error> {
        let parse = |text: &str| text.to_ascii_lowercase().parse().map_err(|_| invalid(name, text, expected));
        self.text(name).map(parse).transpose()
    }

    /// Returns which of `known` a parameter lists, with commas between them.
    pub(super) fn flags(&self, name: &str, known: &[&'static str]) -> Result<Vec<&'static str>, Error> {
        let find = |given: &str| {
            let flag = known.iter().find(|flag| flag.eq_ignore_ascii_case(given.trim()));
            flag.copied().ok_or_else(|| invalid(name, given, &known.join(", ")))
        };
        self.text(name).into_iter().flat_map(|text| text.split(',')).map(find).collect()
    }

    /// Returns the mode in the parameter `permission`.
    pub(super) fn mode(&self) -> Result<Option<u16>, Error> {
        let parse = |text| {
            let mode = u16::from_str_radix(text, 8).ok().filter(|mode| *mode <= 0o1777);
            mode.ok_or_else(|| invalid("permission", text, "an octal number up to 1777"))
        };
        self.text("permission").map(parse).transpose()
    }

    pub(super) fn for_second_step(&self, more: &[(&str, &str)]) -> String {
        let kept = self.0.iter().filter(|(name, _)| !FIRST_STEP.contains(&name.as_str()));
        form_urlencoded::Serializer::new(String::new())
            .extend_pairs(kept)
            .append_pair("data", "true")
            .extend_pairs(more)
            .finish()
    }
}

pub(super) fn invalid(name: &str, value: &str, expected: &str) -> Error {
    Error::new(
        Code::InvalidArgument,
        name,
        format!("the parameter '{name}' is '{value:.100}': expected {expected}"),
    )
}
