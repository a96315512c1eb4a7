//! The lines of Python, Spark and shell that read an object. They take the access key from the variables that `braid up` prints,
//! and name in a first comment what they need beside Braid. `tests/clients/snippets` runs them.

use braid_preview::{Compression, CsvOptions, Kind, one_line};

/// What Spark 3.5 needs for objects, and for tables of the catalog.
const S3A_PACKAGES: &str = "org.apache.hadoop:hadoop-aws:3.3.4";
const ICEBERG_PACKAGES: &str =
    "org.apache.iceberg:iceberg-spark-runtime-3.5_2.12:1.12.0,org.apache.iceberg:iceberg-aws-bundle:1.12.0";

/// The access key, in Python.
const KEY_ID: &str = r#"os.environ["BRAID_ACCESS_KEY_ID"]"#;
const SECRET: &str = r#"os.environ["BRAID_SECRET_ACCESS_KEY"]"#;

/// An object, and what its preview has found out.
pub(super) struct Source<'a> {
    pub(super) origin: &'a str,
    pub(super) repository: &'a str,
    pub(super) reference: &'a str,
    pub(super) path: &'a str,
    pub(super) kind: Kind,
    pub(super) options: CsvOptions,
}

impl Source<'_> {
    pub(super) fn snippets(&self) -> [(&'static str, String); 3] {
        [("Python", self.python()), ("Spark", self.spark()), ("Shell", self.shell())]
    }

    /// Returns those for a table of the catalog.
    pub(super) fn table_snippets(&self, name: &str) -> [(&'static str, String); 3] {
        let (uri, warehouse) =
            (format!("{}/iceberg", self.origin), format!("{}/{}", self.repository, self.reference));
        let parts: Vec<_> = name.split('.').map(|part| format!("`{}`", part.replace('`', "``"))).collect();
        // Spark keeps the first settings of a catalog, so each ref gets one of its own.
        let catalog = warehouse.replace(['.', '`'], "/");
        let [uri, quoted_warehouse, table, in_spark] =
            [&uri, &warehouse, name, &format!("`{catalog}`.{}", parts.join("."))].map(literal);
        let credential = format!("{KEY_ID} + \":\" + {SECRET}");
        let python = format!(
            "# Needs: pip install 'pyiceberg[pyarrow]'\nimport os\nfrom pyiceberg.catalog import load_catalog\n\n\
             key = {credential}\n\
             catalog = load_catalog(\"lake\", uri={uri}, warehouse={quoted_warehouse}, credential=key)\n\
             table = catalog.load_table({table}).scan().to_arrow()"
        );
        let settings = [
            ("", "\"org.apache.iceberg.spark.SparkCatalog\""),
            (".type", "\"rest\""),
            (".uri", uri.as_str()),
            (".warehouse", quoted_warehouse.as_str()),
            (".credential", credential.as_str()),
        ];
        let session = spark_session(ICEBERG_PACKAGES, &format!("spark.sql.catalog.{catalog}"), &settings);
        let spark = format!("{session}frame = spark.table({in_spark})");
        let shell = format!("braid table show {} {}", quoted(&format!("braid://{warehouse}")), quoted(name));
        [("Python", python), ("Spark", spark), ("Shell", shell)]
    }

    fn key(&self) -> String {
        format!("{}/{}", self.reference, self.path)
    }

    /// Returns the arguments that both pandas and Spark need for text.
    fn text_options(&self) -> String {
        let delimiter = self.options.delimiter.filter(|delimiter| *delimiter != b',');
        let delimiter =
            delimiter.map(|delimiter| format!(", sep={}", literal(&char::from(delimiter).to_string())));
        // Python and Java lack these names of the Encoding Standard, or mean fewer characters by them.
        let encoding =
            self.options.encoding.as_deref().filter(|name| *name != "UTF-8").map(|name| match name {
                "Shift_JIS" => "ms932",
                "EUC-KR" => "ms949",
                "windows-874" => "cp874",
                "macintosh" => "MacRoman",
                name => name,
            });
        delimiter.into_iter().chain(encoding.map(|name| format!(", encoding={}", literal(name)))).collect()
    }

    fn pandas_options(&self) -> String {
        let CsvOptions { header, quoting, skip_lines, .. } = self.options;
        let options = [
            Some(self.text_options()),
            (header == Some(false)).then(|| ", header=None".to_owned()),
            (quoting == Some(false)).then(|| ", quoting=3".to_owned()),
            skip_lines.filter(|lines| *lines > 0).map(|lines| format!(", skiprows={lines}")),
            Compression::split(self.path).1.map(|compression| match compression {
                Compression::Gzip => ", compression=\"gzip\"".to_owned(),
                Compression::Zstandard => ", compression=\"zstd\"".to_owned(),
            }),
        ];
        options.into_iter().flatten().collect()
    }

    fn spark_csv(&self, url: &str) -> String {
        let quoting = if self.options.quoting == Some(false) { "quote=\"\"" } else { "escape='\"'" };
        let header = if self.options.header == Some(false) { "False" } else { "True" };
        let caveat = match self.options.skip_lines {
            Some(1..) => "\n# Spark cannot skip the lines above the table, and reads them as part of it.",
            _ => "",
        };
        format!("csv({url}, multiLine=True, {quoting}, header={header}{}){caveat}", self.text_options())
    }

    fn python(&self) -> String {
        let for_text = match Compression::split(self.path).1 {
            Some(Compression::Zstandard) => "# Needs: pip install pandas zstandard\nimport braid, pandas",
            _ => "# Needs: pip install pandas\nimport braid, pandas",
        };
        let (imports, read) = match self.kind {
            Kind::Csv => (for_text, format!("table = pandas.read_csv(file{})", self.pandas_options())),
            Kind::JsonLines => {
                (for_text, format!("table = pandas.read_json(file, lines=True{})", self.pandas_options()))
            }
            Kind::Parquet => (
                "# Needs: pip install pandas pyarrow\nimport braid, pandas",
                "table = pandas.read_parquet(file)".to_owned(),
            ),
            Kind::Json | Kind::Notebook => ("import braid, json", "value = json.load(file)".to_owned()),
            _ => ("import braid", "data = file.read()".to_owned()),
        };
        let [repository, reference, path] = [self.repository, self.reference, self.path].map(literal);
        format!(
            "{imports}\n\nref = braid.Client().repository({repository}).ref({reference})\n\
             with ref.open({path}) as file:\n    {read}"
        )
    }

    fn spark(&self) -> String {
        // Spark takes a path as a pattern.
        let escaped =
            |character: char| ("\\*?[]{}".contains(character)).then_some('\\').into_iter().chain([character]);
        let url = literal(&format!(
            "s3a://{}/{}",
            self.repository,
            self.key().chars().flat_map(escaped).collect::<String>()
        ));
        let read = match self.kind {
            Kind::Csv => self.spark_csv(&url),
            Kind::JsonLines => format!("json({url}{})", self.text_options()),
            Kind::Parquet => format!("parquet({url})"),
            Kind::Json | Kind::Notebook => format!("json({url}, multiLine=True)"),
            _ => format!("format(\"binaryFile\").load({url})"),
        };
        let endpoint = literal(self.origin);
        let settings = [
            (".endpoint", endpoint.as_str()),
            (".path.style.access", "\"true\""),
            (".access.key", KEY_ID),
            (".secret.key", SECRET),
        ];
        let session = spark_session(S3A_PACKAGES, &format!("fs.s3a.bucket.{}", self.repository), &settings);
        format!("{session}frame = spark.read.{read}")
    }

    fn shell(&self) -> String {
        format!("braid get {} .", quoted(&format!("braid://{}/{}", self.repository, self.key())))
    }
}

/// Returns the lines that get a session and give it settings, whose names follow `prefix` and whose values are Python.
fn spark_session(packages: &str, prefix: &str, settings: &[(&str, &str)]) -> String {
    let mut lines = format!(
        "# Start Spark 3.5 with: pyspark --packages {packages}\nimport os\nfrom pyspark.sql import SparkSession\n\n\
         spark = SparkSession.builder.getOrCreate()\n"
    );
    for (name, value) in settings {
        lines.push_str(&format!("spark.conf.set({}, {value})\n", literal(&format!("{prefix}{name}"))));
    }
    lines
}

/// Returns a word of the shell.
fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// Returns a string of Python.
fn literal(text: &str) -> String {
    let escaped = text.chars().map(|character| match character.to_string() {
        plain if plain == "\"" || plain == "\\" => format!("\\{plain}"),
        plain if plain == "\t" => r"\t".to_owned(),
        plain if one_line(&plain) != plain => format!("\\u{:04x}", u32::from(character)),
        plain => plain,
    });
    format!("\"{}\"", escaped.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_stays_one_string_in_each_language() {
        let (kind, delimiter) = (Kind::Csv, Some(b';'));
        let path = "it's \"$(a)\"\n*.csv";
        let source = Source {
            origin: "http://h",
            repository: "lake",
            reference: "main",
            path,
            kind,
            options: CsvOptions { delimiter, ..CsvOptions::default() },
        };
        assert!(source.python().contains(r#"open("it's \"$(a)\"\u000a*.csv")"#));
        assert!(
            source
                .spark()
                .ends_with(r#"csv("s3a://lake/main/it's \"$(a)\"\u000a\\*.csv", multiLine=True, escape='"', header=True, sep=";")"#)
        );
        assert_eq!(source.shell(), "braid get 'braid://lake/main/it'\\''s \"$(a)\"\n*.csv' .");
    }
}
