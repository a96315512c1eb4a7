//! The units of a merge.
//!
//! Merged path by path, a table that is neither Delta's nor Iceberg's would get a state that neither side had. So it is a
//! [unit](crate::model::unit): changes on both sides conflict, and a choice of sides takes it whole, with any tables inside it.

mod changes;
mod search;

use braid_boxed::boxed;
use braid_tree::Conflict;
use braid_types::Result;

pub(crate) use self::changes::Dispute;
pub(crate) use self::search::{Unit, UnitSearch};
use super::sides::{MergeSite, Rules, Sides};
use super::tables::TableDecisions;
use crate::ports::table_merge::FirstParents;

impl TableDecisions {
    /// Decides about the units. The base of `sides` has all disputes, so that a disputed path counts as a change of both sides.
    #[boxed]
    pub(super) async fn decide_units(
        &mut self,
        site: MergeSite<'_>,
        sides: Sides,
        rules: Rules<'_>,
        search: &UnitSearch,
    ) -> Result<()> {
        let parents = sides.commits.map(FirstParents::new);
        let merge = site.merge(sides, rules, &parents);
        let mut outer = None::<String>;
        for unit in search.finish(&merge).await? {
            let is_nested = outer.as_ref().is_some_and(|outer| unit.directory.starts_with(outer));
            if is_nested || self.side_around(&unit.directory).is_some() {
                continue;
            }
            if let Some(dispute) = Dispute::about(site, sides.trees, &unit, rules).await? {
                if dispute.side.is_none() {
                    site.memory.keep(1, dispute.paths.iter().map(Conflict::memory_bytes).sum())?;
                }
                self.decide_unit(&unit, dispute);
            }
            outer = Some(unit.directory);
        }
        Ok(())
    }
}
