//! The type and the statistics of a Parquet column.

use parquet::basic::{ConvertedType, LogicalType, SortOrder, Type as Physical};
use parquet::file::metadata::ParquetMetaData;
use parquet::file::statistics::Statistics;
use parquet::schema::types::ColumnDescriptor;

use super::values::{Meaning, Unit};
use crate::table::{Column, cell};
use crate::value::{Temporal, Value};

/// Describes a column over all row groups. A statistic that one of them lacks is not known.
pub(super) fn describe(metadata: &ParquetMetaData, index: usize, meaning: Meaning) -> Column {
    let column = metadata.file_metadata().schema_descr().column(index);
    let (mut nulls, mut bounds) = (Some(0_u64), Some(Vec::new()));
    for chunk in metadata.row_groups().iter().filter_map(|group| group.columns().get(index)) {
        let known = chunk.statistics().and_then(Statistics::null_count_opt);
        nulls = nulls.zip(known).and_then(|(sum, more)| sum.checked_add(more));
        if chunk.num_values() > 0 && known != chunk.num_values().try_into().ok() {
            let found = chunk.statistics().and_then(|statistics| bounds_of(statistics, &column, meaning));
            bounds = bounds.zip(found).map(|(mut all, found)| {
                all.extend(found);
                all
            });
        }
    }
    let bounds = bounds.unwrap_or_default();
    let extreme = |is_better: fn(&Value, &Value) -> bool| {
        let best = bounds.iter().reduce(|best, next| if is_better(next, best) { next } else { best });
        best.and_then(Value::to_cell).unwrap_or_default()
    };
    let (min, max) =
        (extreme(|next, best| next.order(best).is_lt()), extreme(|next, best| next.order(best).is_gt()));
    Column { name: cell(&column.path().string()), kind: kind(&column, meaning), nulls, min, max }
}

fn bounds_of<'a>(
    statistics: &'a Statistics,
    column: &ColumnDescriptor,
    meaning: Meaning,
) -> Option<[Value<'a>; 2]> {
    // Old writers compared all values as signed ones.
    if statistics.is_min_max_deprecated() && column.sort_order() != SortOrder::SIGNED {
        return None;
    }
    let value = |bytes| meaning.statistic(bytes, column.physical_type());
    Some([value(statistics.min_bytes_opt()?)?, value(statistics.max_bytes_opt()?)?])
}

pub(super) fn kind(column: &ColumnDescriptor, meaning: Meaning) -> String {
    let physical = match column.physical_type() {
        Physical::BOOLEAN => "boolean",
        Physical::INT32 => "int32",
        Physical::INT64 => "int64",
        Physical::INT96 => "timestamp(int96)",
        Physical::FLOAT => "float",
        Physical::DOUBLE => "double",
        Physical::BYTE_ARRAY | Physical::FIXED_LEN_BYTE_ARRAY => "binary",
    };
    match (meaning, column.converted_type(), column.logical_type_ref()) {
        (Meaning::Text, ..) => "string".to_owned(),
        (Meaning::Time(Temporal::Date, _), ..) => "date".to_owned(),
        (Meaning::Uuid, ..) => "uuid".to_owned(),
        (Meaning::Decimal(scale), ..) => format!("decimal({}, {scale})", column.type_precision()),
        (Meaning::Time(Temporal::TimeOfDay, Unit(name, _)), ..) => format!("time({name})"),
        (Meaning::Time(Temporal::Duration, Unit(name, _)), ..) => format!("duration({name})"),
        (Meaning::Time(temporal, Unit(name, _)), ..) => {
            format!("timestamp({name}{})", if temporal == Temporal::Utc { ", UTC" } else { "" })
        }
        (Meaning::Float16, ..) => "float16".to_owned(),
        (.., Some(LogicalType::Unknown)) => "null".to_owned(),
        (_, ConvertedType::NONE, _) => physical.to_owned(),
        (_, converted, _) => converted.to_string().replace('_', "").to_lowercase(),
    }
}
