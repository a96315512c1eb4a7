//! `diff --rows`: how the rows and cells of a file, a folder or a table differ.

use braid_client::{DiffMode, DiffRows, ReadOptions, RowDiffProgress};
use braid_types::Code;
use clap::Args;

use super::{Diff, note_states};
use crate::address::TreeAddress;
use crate::address::typed::meant_path;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::{Count, Size};
use crate::view::RowDiffView;

/// The options of `--rows`.
#[derive(Debug, Default, Args)]
#[command(next_help_heading = "Rows")]
#[group(requires = "rows", multiple = true, conflicts_with_all = super::OF_PATHS)]
pub(crate) struct RowOptions {
    /// Column that identifies a row (repeatable) [default: an Iceberg table's identifier fields]
    #[arg(long, value_name = "COLUMN", allow_hyphen_values = true)]
    key: Vec<String>,

    /// Rows to show of each kind of change, up to 1000 [default: 20]
    #[arg(long, value_name = "N")]
    examples: Option<u64>,

    /// Format of files whose names do not tell it
    #[arg(long, value_parser = ["csv", "jsonl", "parquet"], allow_hyphen_values = true)]
    format: Option<String>,

    /// Character between the fields of CSV, or `tab` [default: detected]
    #[arg(long, value_name = "CHARACTER", allow_hyphen_values = true)]
    delimiter: Option<String>,

    /// Whether the first record of CSV names the columns [default: detected]
    #[arg(long, value_name = "BOOL")]
    header: Option<bool>,

    /// Whether quotation marks enclose fields of CSV [default: detected]
    #[arg(long, value_name = "BOOL")]
    quoting: Option<bool>,

    /// Lines above the table in CSV [default: detected]
    #[arg(long, value_name = "N")]
    skip_lines: Option<u64>,

    /// Encoding of text, such as shift_jis; a byte order mark goes first [default: utf-8]
    #[arg(long, allow_hyphen_values = true)]
    encoding: Option<String>,

    /// End with a partial result after this time, up to 3600 [default: 600]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    max_seconds: Option<u32>,

    /// End with a partial result before reading more than this [default: no limit]
    #[arg(long, value_name = "N")]
    max_bytes: Option<u64>,
}

impl RowOptions {
    pub(crate) fn add_to(self, request: &mut DiffRows) {
        let delimiter =
            self.delimiter.map(|text| if text == "tab" || text == "\\t" { "\t".to_owned() } else { text });
        let Self { format, encoding, header, quoting, skip_lines, .. } = self;
        let options = ReadOptions { format, encoding, delimiter, header, quoting, skip_lines };
        (request.key, request.options, request.examples) = (self.key, Some(options), self.examples);
        (request.max_seconds, request.max_bytes) = (self.max_seconds, self.max_bytes);
    }
}

impl Diff {
    pub(super) async fn show_rows(self, session: Session<'_>) -> Result<Exit, Failure> {
        let states = self.states()?;
        note_states(&states, session.console);
        let mode = if states.from_merge_base { DiffMode::ThreeDot } else { DiffMode::TwoDot };
        let (left, right) = (states.left.clone(), states.right.clone());
        let mut request =
            DiffRows::new(self.left.repository.clone(), left, right, mode, self.left.path.clone());
        self.row_options.add_to(&mut request);
        let spinner = Spinner::start(session.console);
        let show = |found: &RowDiffProgress| {
            let (pass, rows, bytes) =
                (found.pass_number.max(1), Count(found.rows, "row"), Size(found.bytes_read));
            spinner.set_message(&format_args!("pass {pass}: {rows}, {bytes} read"));
        };
        let mut diff = session.client.diff_rows(request.clone(), show).await;
        if diff
            .as_ref()
            .is_err_and(|error| matches!(error.code(), Code::ObjectNotFound | Code::PermissionDenied))
        {
            let sides = [&states.left, &states.right]
                .map(|side| TreeAddress { reference: side.clone(), ..self.left.clone() });
            request.path = meant_path(&session.client, &sides).await?;
            if request.path != self.left.path {
                diff = session.client.diff_rows(request, show).await;
            }
        }
        session.console.bar.finish_and_clear();
        let diff = diff?;
        session.console.show(&states.with(RowDiffView(&diff))).await?;
        Ok(match (diff.not_compared.is_empty(), diff.differs) {
            (false, _) => Exit::Partial,
            (true, true) => Exit::Faulty,
            (true, false) => Exit::Done,
        })
    }
}
