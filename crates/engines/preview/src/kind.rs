//! Which preview a file gets.

/// The pictures that browsers show, by file ending.
const PICTURES: [(&str, &str); 8] = [
    ("png", "image/png"),
    ("jpg", "image/jpeg"),
    ("jpeg", "image/jpeg"),
    ("gif", "image/gif"),
    ("webp", "image/webp"),
    ("avif", "image/avif"),
    ("bmp", "image/bmp"),
    ("svg", "image/svg+xml"),
];

/// A kind of preview.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// A picture of this MIME type.
    Picture(&'static str),
    /// Markdown.
    Markdown,
    /// A Jupyter notebook.
    Notebook,
    /// A PDF.
    Pdf,
    /// One JSON document.
    Json,
    /// One JSON value on each line.
    JsonLines,
    /// Values that are separated by commas, semicolons, tabs or bars.
    Csv,
    /// A Parquet file.
    Parquet,
    /// Anything else. It is shown if it turns out to be text.
    Other,
}

impl Kind {
    /// Returns the kind by the path's ending, or else by the content type.
    pub fn of(path: &str, content_type: &str) -> Self {
        let (ending, compression) = ending(path);
        let content_type = content_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
        match Self::named(&ending).or_else(|| Self::named(&content_type)) {
            Some(kind) if kind.has_rows() || compression.is_none() => kind,
            _ => Self::Other,
        }
    }

    /// Returns the kind of a file that is numbered as engines number the parts of one result. They end JSON Lines in `.json`.
    pub fn of_part(path: &str) -> Option<Self> {
        let name = path.rsplit('/').next().unwrap_or_default();
        let mut numbers = ["part-", "part.", "data_"].iter().filter_map(|prefix| name.strip_prefix(prefix));
        let kind = if ending(name).0 == "json" { Self::JsonLines } else { Self::of(name, "") };
        (kind.has_rows() && numbers.any(|rest| rest.starts_with(|first: char| first.is_ascii_digit())))
            .then_some(kind)
    }

    /// Returns whether such a file is read as rows.
    pub fn has_rows(self) -> bool {
        matches!(self, Self::Csv | Self::JsonLines | Self::Parquet)
    }

    fn named(name: &str) -> Option<Self> {
        Some(match name {
            "md" | "markdown" | "text/markdown" => Self::Markdown,
            "ipynb" | "application/x-ipynb+json" => Self::Notebook,
            "pdf" | "application/pdf" => Self::Pdf,
            "json" | "geojson" | "application/json" => Self::Json,
            "csv" | "tsv" | "tab" | "text/csv" | "text/tab-separated-values" => Self::Csv,
            "parquet" | "parq" | "pq" | "application/vnd.apache.parquet" => Self::Parquet,
            "jsonl" | "ndjson" | "application/jsonl" | "application/x-ndjson" => Self::JsonLines,
            _ => Self::Picture(PICTURES.iter().find(|(ending, mime)| [*ending, *mime].contains(&name))?.1),
        })
    }
}

/// How a text file as a whole is compressed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Compression {
    /// gzip.
    Gzip,
    /// Zstandard.
    Zstandard,
}

impl Compression {
    /// Returns a path without the ending of its compression, and what that ending names.
    pub fn split(path: &str) -> (&str, Option<Self>) {
        let Some((plain, ending)) = path.rsplit_once('.') else { return (path, None) };
        match ending.to_ascii_lowercase().as_str() {
            "gz" => (plain, Some(Self::Gzip)),
            "zst" | "zstd" => (plain, Some(Self::Zstandard)),
            _ => (path, None),
        }
    }

    /// Returns the one that the first four bytes of a file tell.
    pub(crate) fn of(start: &[u8]) -> Option<Self> {
        match start {
            [0x1f, 0x8b, ..] => Some(Self::Gzip),
            // The second is a frame without data, with which `pzstd` begins.
            [0x28, 0xb5, 0x2f, 0xfd] | [0x50..=0x5f, 0x2a, 0x4d, 0x18] => Some(Self::Zstandard),
            _ => None,
        }
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Gzip => "gzip",
            Self::Zstandard => "Zstandard",
        }
    }
}

/// Returns a path's ending in lower case, and the compression whose ending follows it.
pub(crate) fn ending(path: &str) -> (String, Option<Compression>) {
    let (plain, compression) = Compression::split(path);
    (plain.rsplit_once('.').map_or("", |(_, ending)| ending).to_ascii_lowercase(), compression)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ending_decides_before_the_content_type() {
        assert_eq!(Kind::of("a/IMG.JPG", "text/html"), Kind::Picture("image/jpeg"));
        assert_eq!(Kind::of("a.csv/part-0", "Text/CSV; charset=utf-8"), Kind::Csv);
        assert_eq!(Kind::of("a.jsonl", "application/json"), Kind::JsonLines);
        assert_eq!(Kind::of("a.TSV.gz", "application/gzip"), Kind::Csv);
        assert_eq!(Kind::of("a.jsonl.ZST", "application/zstd"), Kind::JsonLines);
        assert_eq!(Kind::of("a.svg.gz", "application/gzip"), Kind::Other);
        assert_eq!(Kind::of("a.ipynb", "application/json"), Kind::Notebook);
        assert_eq!(Kind::of("scan", "application/pdf"), Kind::Pdf);
        assert_eq!(Kind::of("a.html", "text/html"), Kind::Other);
    }

    #[test]
    fn only_a_numbered_part_in_json_has_rows() {
        assert_eq!(Kind::of_part("t/part-00000-c000.json.gz"), Some(Kind::JsonLines));
        assert_eq!(Kind::of_part("t/data_0.csv"), Some(Kind::Csv));
        for other in ["part-0/settings.json", "part-list.json", "part-0.png"] {
            assert_eq!(Kind::of_part(other), None, "{other}");
        }
    }
}
