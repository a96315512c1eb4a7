//! The three versions of a file: how each is read, and whether they are written alike.
//!
//! The key confirms the guessed dialect: its columns must be in each header, and each row must be as wide as that header.

use std::collections::HashMap;

use encoding_rs::{UTF_8, UTF_16BE, UTF_16LE};

use super::cells::{SplitRow, WrittenCell};
use super::columns::{Column, align_headers};
use super::conflicts::make_label;
use super::{BASE, DESTINATION, SIDES, SOURCE, VERSIONS, choose_changed};
use crate::blobs::{Blobs, SMALL_FILE_BYTES};
use crate::dialect::{self, CsvOptions};
use crate::job::{Blob, Format, MergeJob};
use crate::kind::Compression;
use crate::rows::{FileEnd, Result, TextForm, VerbatimFile, VerbatimRow};
use crate::text::{ENCODING_OPTIONS, MIXED};
use crate::value::Value;

const ROLES: [&str; 3] = ["the base", "the destination", "the source"];

pub(super) struct Versions<'a> {
    pub(super) all: [Version<'a>; 3],
    /// The columns of CSV.
    pub(super) columns: Vec<Column>,
}

#[derive(Default)]
pub(super) struct Version<'a> {
    role: &'static str,
    /// It is `None` for a base that is missing or blank.
    file: Option<(&'a Blobs, &'a Blob)>,
    pub(super) key: &'a [String],
    /// It has all options, so that nothing is detected again.
    format: Format,
    pub(super) form: TextForm,
    /// The doubts about its dialect, without their advice.
    pub(super) warnings: Vec<String>,
    /// The remaining fields are for CSV only.
    pub(super) delimiter: Option<u8>,
    quoting: bool,
    pub(super) preamble: Vec<u8>,
    first_row: Option<VerbatimRow>,
    has_header: bool,
    /// The cells of the header. Without one, they are all empty.
    pub(super) names: Vec<String>,
    pub(super) key_places: Vec<usize>,
}

impl<'a> Versions<'a> {
    pub(super) fn open(job: &'a MergeJob, blobs: &'a Blobs) -> Result<Self> {
        if job.key.is_empty() {
            return Err("no key column is named".to_owned());
        }
        let mut all = ROLES.map(|role| Version { role, key: &job.key, ..Version::default() });
        for (version, blob) in
            all.iter_mut().zip([job.base.as_ref(), Some(&job.destination), Some(&job.source)])
        {
            let Some(blob) = blob else { continue };
            // A start of this size is kept for all later passes.
            let start = blobs.open(blob).fork(SMALL_FILE_BYTES, blob.size);
            start
                .prefetch(0..blob.size.min(SMALL_FILE_BYTES))
                .map_err(|error| version.blame(&error.to_string()))?;
            version.file = Some((blobs, blob));
            version.detect(job.format.clone())?;
        }
        let mut versions = Self { all, columns: Vec::new() };
        versions.check_forms()?;
        if let Format::Csv(options) = &job.format {
            versions.settle_delimiter(options)?;
            versions.settle_header(&job.key, options)?;
            versions.check_repeated_names()?;
            versions.columns = align_headers(versions.all.each_ref().map(|version| &version.names[..]));
            versions.find_key(&job.key)?;
            versions.merge_preambles()?;
        }
        Ok(versions)
    }

    /// Returns whether a row with the same bytes has the same cells on this side as in the base.
    pub(super) fn is_laid_out_as_base(&self, side: usize) -> bool {
        let [base, side] = [&self.all[BASE], &self.all[side]];
        (base.delimiter, base.quoting, &base.names) == (side.delimiter, side.quoting, &side.names)
    }

    pub(super) fn merge_preambles(&self) -> Result<&[u8]> {
        let [base, destination, source] = self.all.each_ref().map(|version| &version.preamble);
        if destination != source && destination != base && source != base {
            return Err("both sides changed the lines above the header".to_owned());
        }
        Ok(&self.all[choose_changed(Some(base), destination)].preamble)
    }

    fn present(&self) -> impl Iterator<Item = &Version<'a>> {
        self.all.iter().filter(|version| version.file.is_some())
    }

    /// The base may differ from the sides, because none of its bytes are written.
    fn check_forms(&self) -> Result<()> {
        let forms = SIDES.map(|side| self.all[side].form);
        require_same("compression", forms.map(|form| form.compression.map_or("none", Compression::name)))?;
        require_same("encoding", forms.map(|form| form.encoding.name()))?;
        require_same("byte order mark", forms.map(|form| if form.has_bom { "one" } else { "none" }))?;
        let encoding = forms[0].encoding;
        if !encoding.is_single_byte() && ![UTF_8, UTF_16LE, UTF_16BE].contains(&encoding) {
            let name = encoding.name();
            return Err(format!(
                "text in {name} cannot be written back byte for byte: leave out the encoding"
            ));
        }
        Ok(())
    }

    fn settle_delimiter(&mut self, options: &CsvOptions) -> Result<()> {
        if self.all[BASE].first_row.is_none() {
            self.all[BASE] = Version::default();
        }
        if let Some(empty) = self.present().find(|version| version.first_row.is_none()) {
            return Err(format!("{} is empty", empty.role));
        }
        // A single column does not show its delimiter.
        let is_wide = |side: &usize| self.all[*side].names.len() > 1;
        let delimiter = self.all[SIDES.into_iter().find(is_wide).unwrap_or(DESTINATION)].delimiter;
        for version in &mut self.all {
            if version.names.len() == 1 && version.delimiter != delimiter {
                version.detect(Format::Csv(CsvOptions { delimiter, ..options.clone() }))?;
            }
        }
        let sides = SIDES.map(|side| &self.all[side]);
        let delimiters = sides.map(|side| side.delimiter.map(dialect::name).unwrap_or_default());
        require_same("delimiter", delimiters.each_ref().map(String::as_str))?;
        if sides.iter().any(|side| side.quoting)
            && let Some(misquoted) = sides.iter().find(|side| !side.quoting)
        {
            misquoted.check_quotation_marks()?;
        }
        require_same(
            "quotation marks",
            sides.map(|side| if side.quoting { "regular ones" } else { "misplaced ones" }),
        )
    }

    /// The key decides: there is a header unless all its columns are named by their place.
    fn settle_header(&mut self, key: &[String], options: &CsvOptions) -> Result<()> {
        let is_place = |name: &String| {
            name.strip_prefix("column").is_some_and(|number| number.parse::<usize>().is_ok())
                && !self.present().any(|version| version.names.contains(name))
        };
        if options.header.unwrap_or_else(|| !key.iter().all(is_place)) {
            return Ok(());
        }
        if let Some(warning) = self.present().flat_map(|version| &version.warnings).next() {
            return Err(format!("no header confirms how it is read ({})", warning.trim_end_matches('.')));
        }
        let names = &self.all[DESTINATION].names;
        if self.present().any(|version| version.names.len() != names.len()) {
            return Err("the number of columns has changed, and no header tells which is which".to_owned());
        }
        if options.header.is_none() && self.present().any(|version| version.names != *names) {
            for version in self.present() {
                let file = version.open_as(&Format::Csv(options.clone()))?;
                if file.as_ref().and_then(VerbatimFile::dialect).is_some_and(|dialect| dialect.has_header) {
                    return Err(format!(
                        "the first row has changed and may be a header, but the key '{}' names a column by its place",
                        key[0]
                    ));
                }
            }
        }
        for version in &mut self.all {
            version.has_header = false;
            version.names.fill(String::new());
        }
        Ok(())
    }

    /// Columns of one name are matched in their order, which is wrong once one of them is added or removed.
    fn check_repeated_names(&self) -> Result<()> {
        let mut counts: HashMap<&str, [usize; 3]> = HashMap::new();
        for version in VERSIONS {
            self.all[version].names.iter().for_each(|name| counts.entry(name).or_default()[version] += 1);
        }
        let is_unclear = |name: &&String| {
            let counts = counts[name.as_str()];
            counts.iter().any(|one| *one > 1 && counts.iter().any(|other| ![0, *one].contains(other)))
        };
        match self.all.iter().flat_map(|version| &version.names).find(is_unclear) {
            Some(name) => Err(format!("several columns are named '{name}', and their number has changed")),
            None => Ok(()),
        }
    }

    fn find_key(&mut self, key: &[String]) -> Result<()> {
        for (index, version) in self.all.iter_mut().enumerate().filter(|(_, version)| version.file.is_some())
        {
            for name in key {
                let label = make_label(name.as_bytes());
                let column =
                    self.columns.iter().find(|column| column.label == label || column.label == *name);
                let Some(place) = column.and_then(|column| column.places[index]) else {
                    let own = self.columns.iter().filter(|column| column.places[index].is_some());
                    let known = own.map(|column| column.label.as_str()).collect::<Vec<_>>().join("', '");
                    return Err(format!(
                        "{} has no key column '{name}': its columns are '{known}'",
                        version.role
                    ));
                };
                version.key_places.push(place);
            }
        }
        Ok(())
    }
}

impl Version<'_> {
    /// Opens it before its first row of data. Returns `None` if there is no such version.
    pub(super) fn open(&self) -> Result<Option<VerbatimFile>> {
        let mut file = self.open_as(&self.format)?;
        if let Some(file) = file.as_mut().filter(|_| self.has_header) {
            file.read(&mut VerbatimRow::default()).map_err(|cause| self.blame(&cause))?;
        }
        Ok(file)
    }

    pub(super) fn blame(&self, cause: &str) -> String {
        format!("in {}, {cause}", self.role)
    }

    pub(super) fn header(&self) -> Option<&VerbatimRow> {
        self.first_row.as_ref().filter(|_| self.has_header)
    }

    pub(super) fn read_cell<'r>(&self, row: &'r VerbatimRow, place: usize) -> WrittenCell<'r> {
        WrittenCell::of_csv(row.cell(place), self.quoting)
    }

    pub(super) fn split<'r>(&self, row: &'r VerbatimRow) -> SplitRow<'r> {
        if self.delimiter.is_none() {
            return SplitRow::of_json(row);
        }
        SplitRow {
            cells: (0..row.width()).map(|place| self.read_cell(row, place)).collect(),
            ..SplitRow::default()
        }
    }

    /// Returns the key of a row as conflicts and decisions name it.
    pub(super) fn label_key(&self, row: &SplitRow) -> Vec<String> {
        let label = |(index, name): (usize, &String)| {
            let place = self.key_places.get(index).copied();
            let place = place.or_else(|| row.names.iter().position(|member| member == name));
            make_label(&row.cell_at(place).key_text())
        };
        self.key.iter().enumerate().map(label).collect()
    }

    /// Fails with the line of its first misplaced quotation mark.
    fn check_quotation_marks(&self) -> Result<()> {
        let Format::Csv(options) = &self.format else { return Ok(()) };
        let strict = Format::Csv(CsvOptions { quoting: Some(true), ..options.clone() });
        let Some(mut file) = self.open_as(&strict)? else { return Ok(()) };
        let mut row = VerbatimRow::default();
        while file.read(&mut row).map_err(|cause| self.blame(&cause))? {}
        Ok(())
    }

    fn open_as(&self, format: &Format) -> Result<Option<VerbatimFile>> {
        let file = self.file.map(|(blobs, blob)| VerbatimFile::open(blobs, blob, format));
        // A merge has no option for the encoding.
        file.transpose().map_err(|cause| {
            self.blame(&cause.replace(&format!("give that {ENCODING_OPTIONS}"), "convert it first"))
        })
    }

    fn detect(&mut self, mut format: Format) -> Result<()> {
        if let Format::Csv(options) = &mut format {
            // This keeps the guess of the header out of the warnings.
            options.header = Some(true);
        }
        let Some(mut file) = self.open_as(&format)? else { return Ok(()) };
        self.form = file.form();
        if let (Format::Csv(options), Some(dialect)) = (&mut format, file.dialect()) {
            (self.delimiter, self.quoting) = (Some(dialect.delimiter), dialect.quoting);
            self.warnings = dialect.warnings.iter().map(|warning| drop_advice(warning)).collect();
            options.delimiter = self.delimiter;
            options.quoting = Some(dialect.quoting);
            options.skip_lines = Some(dialect.skip_lines);
            let mut row = VerbatimRow::default();
            self.has_header = file.read(&mut row).map_err(|cause| self.blame(&cause))?;
            self.first_row = self.has_header.then_some(row);
            let cells = self.first_row.iter().flat_map(|row| self.split(row).cells);
            self.names = cells.map(|cell| Value::Text(cell.text()).to_text()).collect();
            self.preamble = file.preamble;
        }
        self.format = format;
        Ok(())
    }
}

/// Returns a warning without a last sentence that names an option for reading, because a merge has none.
fn drop_advice(warning: &str) -> String {
    match warning.rsplit_once(". ") {
        Some((doubt, advice)) if ["Set ", "Turn "].iter().any(|verb| advice.starts_with(verb)) => {
            format!("{doubt}.")
        }
        _ => warning.to_owned(),
    }
}

/// Checks what only the whole files show.
pub(super) fn check_ends(ends: &[FileEnd; 3]) -> Result<()> {
    if let [Some(destination), Some(source)] = [ends[DESTINATION].is_utf_8, ends[SOURCE].is_utf_8] {
        let name = |is_utf_8| if is_utf_8 { "UTF-8" } else { "another one" };
        require_same("encoding", [name(destination), name(source)])?;
    }
    let line_ends = SIDES.map(|side| ends[side].line_ends);
    if line_ends.iter().any(|name| ["", MIXED].contains(name)) {
        return Ok(());
    }
    require_same("line ends", line_ends)
}

fn require_same(aspect: &str, [destination, source]: [&str; 2]) -> Result<()> {
    if destination == source {
        return Ok(());
    }
    Err(format!(
        "the sides differ in their {aspect}: the destination has {destination}, and the source has {source}"
    ))
}
