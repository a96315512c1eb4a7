//! What a commit requires of the version that it changes. Clients recognise failures by the first words of their messages.

use braid_types::Result;
use serde::Deserialize;

use super::metadata::Metadata;
use crate::error::{invalid, outdated};

#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(tag = "type", rename_all_fields = "kebab-case")]
pub(crate) enum Requirement {
    #[serde(rename = "assert-create")]
    Create,
    #[serde(rename = "assert-table-uuid", alias = "assert-view-uuid")]
    Uuid { uuid: String },
    #[serde(rename = "assert-ref-snapshot-id")]
    Ref {
        #[serde(rename = "ref")]
        name: String,
        snapshot_id: Option<i64>,
    },
    #[serde(rename = "assert-last-assigned-field-id")]
    LastField { last_assigned_field_id: i32 },
    #[serde(rename = "assert-current-schema-id")]
    Schema { current_schema_id: i32 },
    #[serde(rename = "assert-last-assigned-partition-id")]
    LastPartition { last_assigned_partition_id: i32 },
    #[serde(rename = "assert-default-spec-id")]
    Spec { default_spec_id: i32 },
    #[serde(rename = "assert-default-sort-order-id")]
    Order { default_sort_order_id: i32 },
}

impl Requirement {
    pub(crate) fn check(&self, current: &Metadata) -> Result<()> {
        let same = |what: &str, expected: &i32, found: i32| match *expected == found {
            true => Ok(()),
            false => Err(outdated(format_args!("{what} changed: expected id {expected} != {found}"))),
        };
        match (self, current) {
            (Self::Create, _) => Err(outdated("table already exists")),
            (Self::Uuid { uuid }, _) if uuid.eq_ignore_ascii_case(current.uuid()) => Ok(()),
            (Self::Uuid { uuid }, _) => {
                Err(outdated(format_args!("UUID does not match: expected {uuid} != {}", current.uuid())))
            }
            (_, Metadata::View(_)) => Err(invalid("a commit to a view can require only its UUID")),
            (Self::Ref { name, snapshot_id }, Metadata::Table(table)) => {
                match (*snapshot_id, table.refs.get(name).map(|target| target.snapshot_id)) {
                    (expected, found) if expected == found => Ok(()),
                    (None, _) => Err(outdated(format_args!("branch {name} was created concurrently"))),
                    (Some(id), None) => {
                        Err(outdated(format_args!("branch or tag {name} is missing, expected {id}")))
                    }
                    (Some(id), Some(found)) => {
                        Err(outdated(format_args!("branch {name} has changed: expected id {id} != {found}")))
                    }
                }
            }
            (Self::LastField { last_assigned_field_id: id }, Metadata::Table(table)) => {
                same("last assigned field id", id, table.layout.last_column_id)
            }
            (Self::Schema { current_schema_id: id }, Metadata::Table(table)) => {
                same("current schema", id, table.layout.current_schema_id)
            }
            (Self::LastPartition { last_assigned_partition_id: id }, Metadata::Table(table)) => {
                same("last assigned partition id", id, table.layout.last_partition_id)
            }
            (Self::Spec { default_spec_id: id }, Metadata::Table(table)) => {
                same("default partition spec", id, table.layout.default_spec_id)
            }
            (Self::Order { default_sort_order_id: id }, Metadata::Table(table)) => {
                same("default sort order", id, table.layout.default_sort_order_id)
            }
        }
    }
}
