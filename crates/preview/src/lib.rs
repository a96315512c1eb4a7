//! Previews of users' files. Each takes bounded time and memory, whatever the file holds.

mod csv;
mod dialect;
mod diff;
mod html;
mod json;
mod kind;
mod markdown;
mod parquet;
mod table;
mod text;

pub use self::csv::csv;
pub use self::dialect::{CsvOptions, DIALECT_SAMPLE_BYTES, Dialect};
pub use self::diff::{Line, LineKind, Span, TextDiff, changed_words, diff};
pub use self::html::{escape, one_line};
pub use self::json::indent;
pub use self::kind::Kind;
pub use self::markdown::{Target, markdown};
pub use self::parquet::{FromDecoder, PARQUET_ARGUMENT, serve_parquet};
pub use self::table::{Column, ColumnChange, Table};
pub use self::text::{Text, decode};
