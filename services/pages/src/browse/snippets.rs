//! The lines of Python, Spark and shell that read an object.

use braid_preview::{Kind, one_line};

/// An object, and what its preview has found out.
pub(super) struct Source<'a> {
    pub(super) origin: &'a str,
    pub(super) repository: &'a str,
    pub(super) reference: &'a str,
    pub(super) path: &'a str,
    pub(super) kind: Kind,
    pub(super) delimiter: Option<char>,
    pub(super) encoding: Option<&'a str>,
}

impl Source<'_> {
    pub(super) fn snippets(&self) -> [(&'static str, String); 3] {
        [("Python", self.python()), ("Spark", self.spark()), ("Shell", self.shell())]
    }

    /// Returns those for a table of the catalog.
    pub(super) fn table_snippets(&self, name: &str) -> [(&'static str, String); 3] {
        let (uri, warehouse) =
            (format!("{}/iceberg", self.origin), format!("{}/{}", self.repository, self.reference));
        let [quoted_uri, quoted_warehouse, table, in_spark] =
            [&uri, &warehouse, name, &format!("lake.{name}")].map(literal);
        let python = format!(
            "from pyiceberg.catalog import load_catalog\n\n\
             catalog = load_catalog(\"lake\", uri={quoted_uri}, warehouse={quoted_warehouse}, credential=\"KEY_ID:SECRET\")\n\
             table = catalog.load_table({table}).scan().to_arrow()"
        );
        let spark = format!(
            "# With spark.sql.catalog.lake=org.apache.iceberg.spark.SparkCatalog, and below that name\n\
             # type=rest, uri={uri}, warehouse={warehouse} and credential=KEY_ID:SECRET\nframe = spark.table({in_spark})"
        );
        let shell = format!("braid table show {} {}", quoted(&format!("braid://{warehouse}")), quoted(name));
        [("Python", python), ("Spark", spark), ("Shell", shell)]
    }

    fn key(&self) -> String {
        format!("{}/{}", self.reference, self.path)
    }

    /// Returns the arguments that pandas and Spark need for CSV.
    fn csv_options(&self) -> String {
        let delimiter = self.delimiter.filter(|delimiter| *delimiter != ',');
        let delimiter = delimiter.map(|delimiter| format!(", sep={}", literal(&delimiter.to_string())));
        delimiter
            .into_iter()
            .chain(self.encoding.map(|encoding| format!(", encoding={}", literal(encoding))))
            .collect()
    }

    fn python(&self) -> String {
        let (imports, last) = match self.kind {
            Kind::Csv => (
                "io, boto3, pandas",
                format!("\ntable = pandas.read_csv(io.BytesIO(data){})", self.csv_options()),
            ),
            Kind::Parquet => {
                ("io, boto3, pandas", "\ntable = pandas.read_parquet(io.BytesIO(data))".to_owned())
            }
            Kind::Json => ("json, boto3", "\nvalue = json.loads(data)".to_owned()),
            _ => ("boto3", String::new()),
        };
        let [origin, bucket, key] = [self.origin, self.repository, &self.key()].map(literal);
        format!(
            "import {imports}\n\ns3 = boto3.client(\"s3\", endpoint_url={origin})\n\
             data = s3.get_object(Bucket={bucket}, Key={key})[\"Body\"].read(){last}"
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
            Kind::Csv => format!("csv({url}, header=True{})", self.csv_options()),
            Kind::Parquet => format!("parquet({url})"),
            Kind::Json => format!("json({url}, multiLine=True)"),
            _ => format!("format(\"binaryFile\").load({url})"),
        };
        format!(
            "# With fs.s3a.endpoint={} and fs.s3a.path.style.access=true\nframe = spark.read.{read}",
            self.origin
        )
    }

    fn shell(&self) -> String {
        format!("braid get {} .", quoted(&format!("braid://{}/{}", self.repository, self.key())))
    }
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
        let (kind, delimiter) = (Kind::Csv, Some(';'));
        let path = "it's \"$(a)\"\n*.csv";
        let source = Source {
            origin: "http://h",
            repository: "lake",
            reference: "main",
            path,
            kind,
            delimiter,
            encoding: None,
        };
        assert!(source.python().contains(r#"Key="main/it's \"$(a)\"\u000a*.csv")"#));
        assert!(
            source
                .spark()
                .ends_with(r#"csv("s3a://lake/main/it's \"$(a)\"\u000a\\*.csv", header=True, sep=";")"#)
        );
        assert_eq!(source.shell(), "braid get 'braid://lake/main/it'\\''s \"$(a)\"\n*.csv' .");
    }
}
