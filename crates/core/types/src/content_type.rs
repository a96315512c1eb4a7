//! Content types by file name, for objects whose upload names none.
//!
//! An object's content type is part of its entry, and so of the ids of trees. The table is therefore ours and fixed: the same name gives
//! the same type on every machine. Lines may be added; a line that is changed makes objects that are imported again look changed.

/// Returns the content type for a file name or path, such as `text/csv` for `raw/2024/a.csv`; `None` if the
/// extension is unknown.
pub fn by_path(path: &str) -> Option<&'static str> {
    let dot = path.bytes().rposition(|byte| matches!(byte, b'.' | b'/'))?;
    let (stem, extension) = (&path[..dot], path[dot..].strip_prefix('.')?);
    // `.json` is a hidden file without an extension.
    if stem.is_empty() || stem.ends_with('/') {
        return None;
    }
    by_extension(extension).or_else(|| by_extension(&extension.to_ascii_lowercase()))
}

/// Returns the type registered with IANA, or else the one that most tools use. Extensions with neither are
/// omitted.
fn by_extension(extension: &str) -> Option<&'static str> {
    Some(match extension {
        // Tables and records
        "csv" => "text/csv",
        "tsv" => "text/tab-separated-values",
        "json" => "application/json",
        "jsonl" | "ndjson" => "application/x-ndjson",
        "geojson" => "application/geo+json",
        "parquet" => "application/vnd.apache.parquet",
        "arrow" => "application/vnd.apache.arrow.file",
        "arrows" => "application/vnd.apache.arrow.stream",
        "avro" => "application/avro",
        "sqlite" | "sqlite3" => "application/vnd.sqlite3",
        "h5" | "hdf5" => "application/x-hdf5",
        "nc" => "application/x-netcdf",
        "xls" => "application/vnd.ms-excel",
        "xlsx" => "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
        "ods" => "application/vnd.oasis.opendocument.spreadsheet",
        // Text
        "txt" | "log" => "text/plain",
        "md" | "markdown" => "text/markdown",
        "html" | "htm" => "text/html",
        "css" => "text/css",
        "js" | "mjs" => "text/javascript",
        "xml" => "application/xml",
        "yaml" | "yml" => "application/yaml",
        "toml" => "application/toml",
        "sql" => "application/sql",
        "py" => "text/x-python",
        "ipynb" => "application/x-ipynb+json",
        "pdf" => "application/pdf",
        "rtf" => "application/rtf",
        "doc" => "application/msword",
        "docx" => "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
        "odt" => "application/vnd.oasis.opendocument.text",
        "ppt" => "application/vnd.ms-powerpoint",
        "pptx" => "application/vnd.openxmlformats-officedocument.presentationml.presentation",
        // Images
        "png" => "image/png",
        "jpg" | "jpeg" => "image/jpeg",
        "gif" => "image/gif",
        "webp" => "image/webp",
        "svg" => "image/svg+xml",
        "tif" | "tiff" => "image/tiff",
        "bmp" => "image/bmp",
        "avif" => "image/avif",
        "heic" => "image/heic",
        "jxl" => "image/jxl",
        "jp2" => "image/jp2",
        "ico" => "image/vnd.microsoft.icon",
        // Audio and video
        "mp3" => "audio/mpeg",
        "m4a" => "audio/mp4",
        "wav" => "audio/wav",
        "flac" => "audio/flac",
        "ogg" => "audio/ogg",
        "mp4" => "video/mp4",
        "mpg" | "mpeg" => "video/mpeg",
        "mov" => "video/quicktime",
        "webm" => "video/webm",
        "mkv" => "video/matroska",
        "avi" => "video/x-msvideo",
        // Archives and programs
        "gz" | "tgz" => "application/gzip",
        "zip" => "application/zip",
        "zst" => "application/zstd",
        "bz2" => "application/x-bzip2",
        "xz" => "application/x-xz",
        "tar" => "application/x-tar",
        "7z" => "application/x-7z-compressed",
        "jar" => "application/java-archive",
        "wasm" => "application/wasm",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_extension_decides_whatever_its_case() {
        for (path, expected) in [
            ("a.csv", Some("text/csv")),
            ("raw/2024.01/A.JSON", Some("application/json")),
            ("a.csv.gz", Some("application/gzip")),
            ("part-0.snappy.parquet", Some("application/vnd.apache.parquet")),
            ("photo.JPeG", Some("image/jpeg")),
            ("a.", None),
            (".json", None),
            ("raw/.json", None),
            ("a.json/README", None),
            ("a.json/", None),
            ("", None),
            ("a.unheard-of", None),
        ] {
            assert_eq!(by_path(path), expected, "{path}");
        }
    }
}
