//! Lists of roots in the formats that lakeFS's Spark job reads.

use braid_files::FileWriter;
use braid_tree::TreeId;
use braid_types::CommitId;
use bytes::Bytes;
use parquet::data_type::{ByteArrayType, Int64Type};

use crate::address::Address;

const UNCOMMITTED_SCHEMA: &str =
    "message object { required binary physical_address (STRING); required int64 creation_date; }";
const GROUP_ROWS: usize = 100_000;

/// Lists retained commits with their trees.
pub fn commits_csv(commits: impl Iterator<Item = (CommitId, TreeId)>) -> Bytes {
    let lines = commits
        .map(|(id, tree)| format!("{id},false,{}\n", tree.map(|tree| tree.to_hex()).unwrap_or_default()));
    ["commit_id,expired,metarange_id\n".to_owned()].into_iter().chain(lines).collect::<String>().into()
}

/// Lists the addresses of uncommitted objects.
pub fn uncommitted_parquet(addresses: &[Address]) -> Bytes {
    let write = || {
        let mut writer = FileWriter::new(UNCOMMITTED_SCHEMA)?;
        for rows in addresses.chunks(GROUP_ROWS) {
            writer.add_group(|group| {
                group
                    .required::<ByteArrayType>(rows.iter().map(|address| address.to_string().into_bytes()))?;
                group.required::<Int64Type>(rows.iter().map(|address| address.time()))
            })?;
        }
        writer.finish("")
    };
    write().expect("the columns fit the schema").0
}
