//! The files `manifest.json` and `manifest.checksum`.

use braid_types::{Result, Time};
use md5::{Digest, Md5};
use serde::Deserialize;

use super::csv;
use crate::error::invalid;

/// The only version that AWS has published.
const VERSION: &str = "2016-11-30";
/// Its date in Unix seconds. An earlier creation time is a mistake, such as one of units.
const VERSION_DATE: i64 = 1_480_464_000;

/// What an inventory consists of.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Manifest {
    /// The bucket that it lists.
    pub source_bucket: String,
    /// Its files.
    pub files: Vec<ManifestFile>,
    /// Unix milliseconds, which AWS writes as text.
    #[serde(default)]
    creation_timestamp: serde_json::Value,
    version: String,
    file_format: String,
    file_schema: String,
}

/// A file of an inventory.
#[derive(Debug, Clone, Deserialize)]
pub struct ManifestFile {
    /// Its key in the manifest's bucket.
    pub key: String,
    /// Its size in bytes.
    pub size: u64,
    /// Its MD5 in hexadecimal.
    #[serde(rename = "MD5checksum")]
    pub md5: String,
}

impl Manifest {
    /// Reads a manifest, given the contents of its two files.
    ///
    /// # Errors
    /// If they do not match, or the inventory has a version or a format that cannot be read.
    pub fn parse(json: &[u8], checksum: &[u8]) -> Result<Self> {
        if !checksum.trim_ascii().eq_ignore_ascii_case(hex::encode(Md5::digest(json)).as_bytes()) {
            return Err(invalid("its MD5 is not the one in manifest.checksum"));
        }
        let manifest: Self = serde_json::from_slice(json)
            .map_err(|error| invalid(format_args!("it is not the manifest of an S3 Inventory: {error}")))?;
        let Self { version, file_format, file_schema, .. } = &manifest;
        if version != VERSION {
            return Err(invalid(format_args!(
                "it has version '{version:.40}', and only '{VERSION}' can be read"
            )));
        }
        match file_format.as_str() {
            "CSV" => drop(csv::columns(file_schema)?),
            "Parquet" => {}
            _ => {
                return Err(invalid(format_args!(
                    "the format '{file_format:.40}' cannot be read: configure CSV or Parquet"
                )));
            }
        }
        Ok(manifest)
    }

    /// Returns when the store began to make the inventory, if the manifest tells.
    pub fn created(&self) -> Option<Time> {
        let field = &self.creation_timestamp;
        let milliseconds = field.as_i64().or_else(|| field.as_str()?.parse().ok())?;
        Some(Time::from_seconds(milliseconds / 1000)).filter(|created| created.seconds >= VERSION_DATE)
    }

    /// Returns the names of the columns if the files are CSV. Parquet files name their own.
    pub fn csv_schema(&self) -> Option<&str> {
        (self.file_format == "CSV").then_some(&self.file_schema)
    }
}
