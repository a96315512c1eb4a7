//! The schemas, partition specs and sort orders of a table. Files refer to them by ids, so a merge keeps all of them.

use std::collections::BTreeSet;

use braid_types::Result;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::schema::{Schema, add_schema, clashing_field, next_id};
use crate::error::{conflict, invalid};
use crate::plan::three_way;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Layout {
    pub(crate) last_column_id: i32,
    pub(crate) schemas: Vec<Schema>,
    pub(crate) current_schema_id: i32,
    pub(crate) partition_specs: Vec<PartitionSpec>,
    pub(crate) default_spec_id: i32,
    pub(crate) last_partition_id: i32,
    pub(crate) sort_orders: Vec<SortOrder>,
    pub(crate) default_sort_order_id: i32,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct PartitionSpec {
    #[serde(default)]
    pub(crate) spec_id: i32,
    pub(crate) fields: Vec<Term>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct SortOrder {
    #[serde(default)]
    pub(crate) order_id: i32,
    pub(crate) fields: Vec<Term>,
}

/// A field of a partition spec or of a sort order.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Term {
    pub(crate) source_id: i32,
    pub(super) transform: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) field_id: Option<i32>,
    #[serde(flatten)]
    other: Map<String, Value>,
}

impl Default for Layout {
    fn default() -> Self {
        Self {
            last_column_id: 0,
            schemas: Vec::new(),
            current_schema_id: 0,
            partition_specs: Vec::new(),
            default_spec_id: 0,
            // Partition fields are numbered from 1000.
            last_partition_id: 999,
            sort_orders: Vec::new(),
            default_sort_order_id: 0,
        }
    }
}

impl Layout {
    pub(crate) fn schema(&self) -> Result<&Schema> {
        let id = self.current_schema_id;
        self.schemas.iter().find(|schema| schema.schema_id == id).ok_or_else(|| missing("schema", id))
    }

    pub(crate) fn spec(&self) -> Result<&PartitionSpec> {
        let id = self.default_spec_id;
        self.partition_specs
            .iter()
            .find(|spec| spec.spec_id == id)
            .ok_or_else(|| missing("partition spec", id))
    }

    /// Returns the fields of a partition spec; none if there is no such spec.
    pub(super) fn terms(&self, spec_id: i64) -> &[Term] {
        let spec = self.partition_specs.iter().find(|spec| i64::from(spec.spec_id) == spec_id);
        spec.map_or(&[], |spec| &spec.fields)
    }

    pub(crate) fn add_schema(&mut self, schema: &Schema) -> i32 {
        self.last_column_id = schema.ids().into_iter().fold(self.last_column_id, i32::max);
        add_schema(&mut self.schemas, schema)
    }

    pub(crate) fn add_spec(&mut self, spec: &PartitionSpec) -> i32 {
        let mut fields = spec.fields.clone();
        for field in &mut fields {
            let id = field.field_id.get_or_insert(self.last_partition_id.saturating_add(1));
            self.last_partition_id = self.last_partition_id.max(*id);
        }
        if let Some(same) = self.partition_specs.iter().find(|known| known.fields == fields) {
            return same.spec_id;
        }
        let spec_id = next_id(self.partition_specs.iter().map(|known| known.spec_id), 0);
        self.partition_specs.push(PartitionSpec { spec_id, fields });
        spec_id
    }

    pub(crate) fn add_order(&mut self, order: &SortOrder) -> i32 {
        if let Some(same) = self.sort_orders.iter().find(|known| known.fields == order.fields) {
            return same.order_id;
        }
        let ids = self.sort_orders.iter().map(|known| known.order_id);
        let order_id = if order.fields.is_empty() { 0 } else { next_id(ids, 1) };
        self.sort_orders.push(SortOrder { order_id, fields: order.fields.clone() });
        order_id
    }

    /// Checks that the current schema, spec and order exist and fit together.
    pub(crate) fn check(&self, format_version: u8) -> Result<()> {
        let (schema, spec, id) = (self.schema()?, self.spec()?, self.default_sort_order_id);
        schema.check(format_version)?;
        let order = self
            .sort_orders
            .iter()
            .find(|order| order.order_id == id)
            .ok_or_else(|| missing("sort order", id))?;
        let has =
            |terms: &[Term], key| terms.iter().all(|term| term.other.get(key).is_some_and(Value::is_string));
        if !(has(&spec.fields, "name") && has(&order.fields, "direction") && has(&order.fields, "null-order"))
        {
            return Err(invalid(
                "a partition field needs a name, and a sort field a direction and a null order",
            ));
        }
        let (ids, mut terms) = (schema.ids(), spec.fields.iter().chain(&order.fields));
        match terms.find(|term| term.transform != "void" && !ids.contains(&term.source_id)) {
            Some(term) => Err(missing("column to partition or sort by", term.source_id)),
            None => Ok(()),
        }
    }

    /// Returns the partition fields, such as `day(created)`.
    pub(crate) fn partitioning(&self) -> Vec<String> {
        let (Ok(schema), Ok(spec)) = (self.schema(), self.spec()) else { return Vec::new() };
        let describe = |term: &Term| match (term.transform.as_str(), schema.name_of(term.source_id)?) {
            ("void", _) => None,
            ("identity", name) => Some(name.to_owned()),
            (transform, name) => Some(format!("{transform}({name})")),
        };
        spec.fields.iter().filter_map(describe).collect()
    }

    /// Returns the ids of the specs under which equal partition values have equal bytes.
    pub(crate) fn exact_specs(&self) -> impl Iterator<Item = i64> {
        let inexact: BTreeSet<_> = self.schemas.iter().flat_map(Schema::inexact_ids).collect();
        let is_exact =
            move |term: &Term| term.transform.starts_with("bucket") || !inexact.contains(&term.source_id);
        self.partition_specs
            .iter()
            .filter(move |spec| spec.fields.iter().all(&is_exact))
            .map(|spec| spec.spec_id.into())
    }

    /// Returns the current schema without its id, the current spec and the current order.
    fn current(&self) -> (Option<Schema>, Option<&PartitionSpec>, Option<&SortOrder>) {
        let mut schema = self.schema().ok().cloned();
        schema.iter_mut().for_each(|schema| schema.schema_id = 0);
        (
            schema,
            self.spec().ok(),
            self.sort_orders.iter().find(|order| order.order_id == self.default_sort_order_id),
        )
    }

    pub(crate) fn is_like(&self, other: &Self) -> bool {
        self.current() == other.current()
    }

    /// Merges the layouts of the base, the destination and the source. `brings_files` says which of the last two has files that
    /// the other lacks.
    pub(crate) fn merged(sides @ [base, ours, theirs]: [&Self; 3], brings_files: [bool; 2]) -> Result<Self> {
        let mut merged = ours.clone();
        if ours == theirs || theirs.is_like(base) && !brings_files[1] {
            return Ok(merged);
        }
        let current = sides.map(Self::current);
        let disputed = |what| conflict(format_args!("both sides changed its {what}"));
        let schema = three_way(current.each_ref().map(|side| side.0.as_ref()))
            .flatten()
            .ok_or_else(|| disputed("schema"))?;
        let spec = three_way(current.each_ref().map(|side| side.1))
            .flatten()
            .ok_or_else(|| disputed("partitioning"))?;
        let order = three_way(current.each_ref().map(|side| side.2))
            .flatten()
            .ok_or_else(|| disputed("sort order"))?;
        merged.include(theirs)?;
        let is_taken =
            |id: &&i32| (base.last_column_id.saturating_add(1)..=ours.last_column_id).contains(*id);
        if brings_files[0]
            && let Some(id) = schema.ids().difference(&ours.schema()?.ids()).find(is_taken)
        {
            return Err(conflict(format_args!(
                "the source adds '{}' with the id of a column that the destination has dropped, whose values would come back",
                schema.name_of(*id).unwrap_or_default()
            )));
        }
        merged.current_schema_id = merged.add_schema(schema);
        (merged.default_spec_id, merged.default_sort_order_id) = (spec.spec_id, order.order_id);
        for (side, _) in [ours, theirs].into_iter().zip(brings_files).filter(|(_, brings)| *brings) {
            let written = side.schema()?;
            if let Some(name) = schema.needs_more_than(written) {
                return Err(conflict(format_args!(
                    "one side made '{name}' required, and the other's rows may lack it"
                )));
            }
            if let Some(name) = schema.narrower_than(written) {
                return Err(conflict(format_args!(
                    "the type of '{name}' would not hold the new rows of one side"
                )));
            }
            if written.ids().difference(&schema.ids()).any(|id| *id > ours.last_column_id) {
                return Err(conflict("the destination lacks a schema that the source wrote with"));
            }
        }
        Ok(merged)
    }

    /// Adds the schemas, specs and orders of another layout. An id that files refer to must mean the same in both.
    pub(crate) fn include(&mut self, other: &Self) -> Result<()> {
        let clash = |what: String| {
            conflict(format_args!(
                "each side uses the id of {what} for another one; to replace the table, drop it in the destination first"
            ))
        };
        if let Some((id, name)) = clashing_field(&self.schemas, &other.schemas) {
            return Err(clash(format!("column {id} ('{name}')")));
        }
        for schema in &other.schemas {
            self.add_schema(schema);
        }
        for spec in &other.partition_specs {
            match self.partition_specs.iter().find(|known| known.spec_id == spec.spec_id) {
                Some(known) if known != spec => {
                    return Err(clash(format!("partition spec {}", spec.spec_id)));
                }
                Some(_) => {}
                None => self.partition_specs.push(spec.clone()),
            }
        }
        for order in &other.sort_orders {
            match self.sort_orders.iter().find(|known| known.order_id == order.order_id) {
                Some(known) if known != order => return Err(clash(format!("sort order {}", order.order_id))),
                Some(_) => {}
                None => self.sort_orders.push(order.clone()),
            }
        }
        self.last_column_id = self.last_column_id.max(other.last_column_id);
        self.last_partition_id = self.last_partition_id.max(other.last_partition_id);
        Ok(())
    }

    /// Returns whether every id of `older` still means the same.
    pub(crate) fn extends(&self, older: &Self) -> bool {
        self.schemas.starts_with(&older.schemas)
            && self.partition_specs.starts_with(&older.partition_specs)
            && self.sort_orders.starts_with(&older.sort_orders)
    }
}

fn missing(what: &str, id: i32) -> braid_types::Error {
    invalid(format_args!("the table has no {what} with the id {id}"))
}
