//! The nulls, the minimum and the maximum of a column. Nested values have no order.

use crate::table::Column;
use crate::value::Value;

pub(super) struct Statistics {
    nulls: u64,
    bounds: Bounds,
    /// For a column without a type, the bounds of its texts as numbers, as long as all are numbers.
    numeric: Option<Bounds>,
}

#[derive(Default)]
struct Bounds(Option<[Value<'static>; 2]>);

impl Statistics {
    pub(super) fn new(has_type: bool) -> Self {
        Self { nulls: 0, bounds: Bounds::default(), numeric: (!has_type).then(Bounds::default) }
    }

    #[inline(always)]
    pub(super) fn add(&mut self, value: &Value) {
        if value.is_null() {
            self.nulls += 1;
            return;
        }
        self.bounds.add(value);
        if self.numeric.is_some() {
            self.add_as_number(value);
        }
    }

    pub(super) fn add_nulls(&mut self, count: u64) {
        self.nulls += count;
    }

    fn add_as_number(&mut self, value: &Value) {
        let number = if let Value::Text(text) = value { Value::number(text) } else { None };
        match (&mut self.numeric, number) {
            (Some(bounds), Some(number)) => bounds.add(&number),
            _ => self.numeric = None,
        }
    }

    pub(super) fn describe(&self, column: &mut Column) {
        column.nulls = Some(self.nulls);
        if let Bounds(Some(bounds)) = self.numeric.as_ref().unwrap_or(&self.bounds) {
            [column.min, column.max] = bounds.each_ref().map(|bound| bound.to_cell().unwrap_or_default());
        }
    }
}

impl Bounds {
    #[inline(always)]
    fn add(&mut self, value: &Value) {
        match &mut self.0 {
            Some([_, max]) if value.order(max).is_gt() => replace(max, value),
            Some([min, _]) if value.order(min).is_lt() => replace(min, value),
            Some(_) => {}
            None => self.0 = value.to_scalar().map(|first| [first.clone(), first]),
        }
    }
}

/// In a sorted column each value is a new bound, so the usual types are replaced in place.
fn replace(bound: &mut Value<'static>, value: &Value) {
    match (bound, value) {
        (Value::Decimal(digits, scale), Value::Decimal(new, new_scale)) => {
            (*digits, *scale) = (*new, *new_scale);
        }
        (Value::Time(temporal, nanos), Value::Time(new_temporal, new)) => {
            (*temporal, *nanos) = (*new_temporal, *new);
        }
        (Value::Text(bytes), Value::Text(new)) => new[..].clone_into(bytes.to_mut()),
        (bound, _) => {
            if let Some(scalar) = value.to_scalar() {
                *bound = scalar;
            }
        }
    }
}
