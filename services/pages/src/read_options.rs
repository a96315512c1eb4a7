//! How the user wants a file to be read: the parameters of an address, and the form that sets them.

use askama::Template;
use braid_preview::Kind;
use braid_types::Result;
use braid_wire::ReadOptions;

use crate::fields::{Fields, decoded, invalid};
use crate::link::Link;
use crate::visit::{Answer, Visit, redirect};

const PARAMETERS: [&str; 6] = ["format", "encoding", "delimiter", "header", "quoting", "skip"];

/// The values of a parameter, each with its label.
type Choices = &'static [(&'static str, &'static str)];

const FORMATS: Choices = &[("csv", "CSV"), ("jsonl", "JSON Lines")];
const DELIMITERS: Choices = &[
    (",", "Comma"),
    (";", "Semicolon"),
    ("tab", "Tab"),
    ("|", "Bar"),
    (":", "Colon"),
    ("space", "Space"),
    ("soh", "Control-A"),
];
const HEADERS: Choices = &[("yes", "The first row"), ("no", "None")];
const QUOTING: Choices = &[("yes", "On"), ("no", "Off")];
const ENCODINGS: Choices = &[
    ("UTF-8", "UTF-8"),
    ("UTF-16LE", "UTF-16LE"),
    ("UTF-16BE", "UTF-16BE"),
    ("windows-1252", "Western (Windows)"),
    ("macintosh", "Western (Mac)"),
    ("windows-1250", "Central European (Windows)"),
    ("ISO-8859-2", "Central European (ISO)"),
    ("windows-1251", "Cyrillic (Windows)"),
    ("KOI8-R", "Cyrillic (KOI8-R)"),
    ("windows-1253", "Greek"),
    ("windows-1254", "Turkish"),
    ("windows-1255", "Hebrew"),
    ("windows-1256", "Arabic"),
    ("windows-1257", "Baltic"),
    ("windows-874", "Thai"),
    ("Shift_JIS", "Japanese (Shift JIS)"),
    ("EUC-JP", "Japanese (EUC)"),
    ("gb18030", "Chinese (GB 18030)"),
    ("Big5", "Chinese (Big5)"),
    ("EUC-KR", "Korean"),
];

#[derive(Template)]
#[template(path = "read_options.html")]
pub(crate) struct OptionsForm {
    action: Link,
    back: Link,
    selects: Vec<Select>,
    /// The number of lines to skip; `None` unless the file is read as CSV.
    skip: Option<String>,
    is_set: bool,
}

struct Select {
    label: &'static str,
    name: &'static str,
    /// The value, the label, and whether it is chosen.
    options: Vec<(String, String, bool)>,
}

impl Select {
    fn new(query: &Fields, label: &'static str, name: &'static str, choices: Choices) -> Self {
        let chosen = query.get(name);
        let default = if name == "encoding" { "UTF-8, or by its mark" } else { "Detect" };
        let mut options = [&[("", default)][..], choices].concat();
        if options.iter().all(|(value, _)| *value != chosen) {
            options.push((chosen, chosen));
        }
        let options =
            options.into_iter().map(|(value, label)| (value.to_owned(), label.to_owned(), value == chosen));
        Self { label, name, options: options.collect() }
    }
}

impl OptionsForm {
    /// Returns the form for a file that is read as `kind`; `None` if nothing can be set.
    pub(crate) fn of(visit: &Visit, kind: Kind) -> Option<Self> {
        let query = &visit.query;
        let is_set = PARAMETERS.iter().any(|name| query.has(name));
        if matches!(kind, Kind::Parquet | Kind::Picture(_) | Kind::Pdf) && !is_set {
            return None;
        }
        let selects = [
            (!query.has("view"), "Format", "format", FORMATS),
            (true, "Encoding", "encoding", ENCODINGS),
            (kind == Kind::Csv, "Delimiter", "delimiter", DELIMITERS),
            (kind == Kind::Csv, "Header", "header", HEADERS),
            (kind == Kind::Csv, "Quoting", "quoting", QUOTING),
        ];
        let selects = selects.into_iter().filter(|(applies, ..)| *applies);
        Some(Self {
            action: visit.link("options"),
            // Other options can give other rows and columns.
            back: visit.here_without(&[&PARAMETERS[..], &["after", "details", "key", "keyed"]].concat()),
            selects: selects
                .map(|(_, label, name, choices)| Select::new(query, label, name, choices))
                .collect(),
            skip: (kind == Kind::Csv).then(|| query.text("skip")),
            is_set,
        })
    }
}

pub(crate) fn parse(query: &Fields) -> Result<ReadOptions> {
    let switch = |name: &str| match query.get(name) {
        "" => Ok(None),
        "yes" => Ok(Some(true)),
        "no" => Ok(Some(false)),
        other => Err(invalid(format!("the option '{name}' is 'yes' or 'no', not '{other}'"))),
    };
    let delimiter = match query.get("delimiter") {
        "tab" => "\t",
        "space" => " ",
        "soh" => "\x01",
        other => other,
    };
    Ok(ReadOptions {
        format: query.optional_text("format"),
        encoding: query.optional_text("encoding"),
        delimiter: (!delimiter.is_empty()).then(|| delimiter.to_owned()),
        header: switch("header")?,
        quoting: switch("quoting")?,
        skip_lines: query.number("skip")?,
    })
}

/// Returns the kind that the user has chosen.
pub(crate) fn format(query: &Fields) -> Result<Option<Kind>> {
    match query.get("format") {
        "" => Ok(None),
        "csv" => Ok(Some(Kind::Csv)),
        "jsonl" => Ok(Some(Kind::JsonLines)),
        "parquet" => Ok(Some(Kind::Parquet)),
        other => Err(invalid(format!("the format is 'csv', 'jsonl' or 'parquet', not '{other}'"))),
    }
}

/// Goes back to a page with the options or key columns of a form. The form cannot lead there itself, because browsers change
/// the line ends in its fields, and so in paths and names.
pub(crate) async fn apply(visit: &Visit) -> Answer {
    let query = &visit.query;
    let mut page =
        Link::given(query.get("back")).ok_or_else(|| invalid("the form names no page to go back to"))?;
    for name in PARAMETERS.into_iter().chain(["keyed"]) {
        page = page.with(name, query.get(name));
    }
    for column in query.all("key") {
        page = page.with("key", decoded(column)?);
    }
    Ok(redirect(&page))
}
