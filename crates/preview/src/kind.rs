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
        let (ending, is_gzipped) = ending(path);
        let content_type = content_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
        match Self::named(&ending).or_else(|| Self::named(&content_type)) {
            Some(kind) if kind.has_rows() || !is_gzipped => kind,
            _ => Self::Other,
        }
    }

    /// Returns whether such a file is read as rows.
    pub fn has_rows(self) -> bool {
        matches!(self, Self::Csv | Self::JsonLines | Self::Parquet)
    }

    fn named(name: &str) -> Option<Self> {
        Some(match name {
            "md" | "markdown" | "text/markdown" => Self::Markdown,
            "json" | "geojson" | "ipynb" | "application/json" => Self::Json,
            "csv" | "tsv" | "tab" | "text/csv" | "text/tab-separated-values" => Self::Csv,
            "parquet" | "parq" | "pq" | "application/vnd.apache.parquet" => Self::Parquet,
            "jsonl" | "ndjson" | "application/jsonl" | "application/x-ndjson" => Self::JsonLines,
            _ => Self::Picture(PICTURES.iter().find(|(ending, mime)| [*ending, *mime].contains(&name))?.1),
        })
    }
}

/// Returns a path's ending in lower case, and whether `.gz` follows it.
pub(crate) fn ending(path: &str) -> (String, bool) {
    let path = path.to_ascii_lowercase();
    let plain = path.strip_suffix(".gz");
    (plain.unwrap_or(&path).rsplit_once('.').map_or("", |(_, ending)| ending).to_owned(), plain.is_some())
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
        assert_eq!(Kind::of("a.svg.gz", "application/gzip"), Kind::Other);
        assert_eq!(Kind::of("a.html", "text/html"), Kind::Other);
    }
}
