//! The rules that go when a form replaces a set of them, in words.

use braid_metadata::{RequiredCheck, parse_required, parse_stored_required};
use braid_wire::Retention;

use crate::format::counted;

pub(super) fn patterns(old: &[String], new: &[String]) -> Vec<String> {
    old.iter().filter(|pattern| !new.contains(pattern)).cloned().collect()
}

/// Returns the checks that go, and the branches that a check no longer names. A new document that is invalid drops nothing,
/// because the service refuses it.
pub(super) fn checks(old: &str, new: &str) -> Vec<String> {
    let Ok(new) = parse_required(new.as_bytes()) else { return Vec::new() };
    let branches = |check: &RequiredCheck| check.branches.iter().map(ToString::to_string).collect::<Vec<_>>();
    let dropped = |check: &RequiredCheck| {
        let kept = new.iter().find(|kept| kept.name == check.name).map(branches).unwrap_or_default();
        let lost = patterns(&branches(check), &kept);
        (!lost.is_empty()).then(|| format!("{} on {}", check.name, lost.join(", ")))
    };
    parse_stored_required(old.as_bytes()).unwrap_or_default().iter().filter_map(dropped).collect()
}

pub(super) fn retention(old: &Retention, new: Option<&Retention>) -> Vec<String> {
    let days = |days: u32| counted(days.into(), "day");
    let kept = new.map_or(&[][..], |new| &new.branches);
    let lost = old.branches.iter().filter(|rule| kept.iter().all(|kept| kept.branch != rule.branch));
    let default = new.is_none().then(|| format!("all branches: {}", days(old.default_days)));
    default.into_iter().chain(lost.map(|rule| format!("{}: {}", rule.branch, days(rule.days)))).collect()
}

/// Returns the branches whose rule becomes one of 0 days.
pub(super) fn find_new_rules_of_no_days(old: Option<&Retention>, new: Option<&Retention>) -> Vec<String> {
    let list = |rules: Option<&Retention>| -> Vec<String> {
        let Some(rules) = rules else { return Vec::new() };
        let named = rules.branches.iter().filter(|rule| rule.days == 0).map(|rule| rule.branch.to_string());
        (rules.default_days == 0).then(|| "all branches".to_owned()).into_iter().chain(named).collect()
    };
    patterns(&list(new), &list(old))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_is_named_if_it_goes_or_loses_a_branch() {
        let old = "checks: [{name: aa, branches: [main, dev], type: frozen}, {name: bb, branches: [main], type: frozen}]";
        assert_eq!(checks(old, ""), ["aa on main, dev", "bb on main"]);
        assert_eq!(checks(old, &old.replace(", dev", "")), ["aa on dev"]);
        assert!(checks(old, &old.replace("dev", "dev, more")).is_empty());
        assert!(checks(old, "checks: [{name: aa}]").is_empty());
    }
}
