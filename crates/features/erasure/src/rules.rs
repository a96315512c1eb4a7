//! What a repository demands of erasures: legal holds, and an approval.

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{
    Context, ErasureRules, LegalHold, Reads, Row, TABLE_ENTRIES, build_erasure_rules_key,
    build_no_repository_error, load_erasure_rules, load_repository, load_writable, record, retry,
};
use braid_kv::Mode;
use braid_types::{Code, Error, Reason, RepositoryName, Result};
use prost::Message;

use crate::wanted::directories;

/// Maximum size of the rules of one repository.
const RULES_BYTES: usize = 512 << 10;

/// The paths of one repository whose data an erasure covers.
#[derive(Debug)]
pub struct ErasedPaths<'a> {
    /// The repository.
    pub repository: RepositoryRecord,
    /// The paths. There are none if it only stores the data.
    pub paths: Vec<&'a str>,
    /// A file in the folder of a table whose path is unknown. Any hold may cover it.
    pub unowned: Option<&'a str>,
}

/// A hold covers a directory even if its path lacks the slash, and a table of the Iceberg catalog also by its name or its namespace.
fn find_hold<'a>(rules: &'a ErasureRules, path: &str) -> Option<(&'a String, &'a LegalHold)> {
    let around = directories(path).flat_map(|directory| [directory, directory.trim_end_matches('/')]);
    let table = path.strip_prefix(TABLE_ENTRIES).unwrap_or_default().replace('/', ".");
    let mut namespaces = table.match_indices('.').map(|(dot, _)| &table[..dot]);
    let hold = |held: &str| rules.holds.get_key_value(held);
    around.chain([path]).find_map(hold).or_else(|| hold(&table)).or_else(|| namespaces.find_map(hold))
}

fn check_holds(rules: &ErasureRules, erased: &ErasedPaths<'_>) -> Result<()> {
    let held = erased.paths.iter().chain(&[""]).find_map(|path| Some((*path, find_hold(rules, path)?)));
    let held = held.or(erased.unowned.zip(rules.holds.first_key_value()));
    let Some((path, (held, LegalHold { reason, user, .. }))) = held else { return Ok(()) };
    let name = &erased.repository.name;
    let covered = if held.is_empty() { "everything".to_owned() } else { format!("'{path}'") };
    let message = format!(
        "{covered} in repository '{name}' is under a legal hold by {user} ({reason}): see `braid erase hold list {name}`"
    );
    Err(Error::new(Code::PreconditionFailed, path, message).with_reason(Reason::LegalHold))
}

/// Returns the rules of a repository.
#[boxed]
pub(crate) async fn read_erasure_rules(context: &Context, name: &RepositoryName) -> Result<ErasureRules> {
    let snapshot = context.snapshot().await?;
    load_erasure_rules(&snapshot, &load_repository(&snapshot, name).await?).await
}

/// Changes the rules of a repository, even a read-only one, and returns them.
#[boxed]
pub(crate) async fn change_erasure_rules(
    context: &Context,
    name: &RepositoryName,
    change: &(dyn for<'r> Fn(&'r mut ErasureRules) -> Result<()> + Sync),
) -> Result<ErasureRules> {
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        let repository = load_repository(&txn, name).await?;
        let mut rules = load_erasure_rules(&txn, &repository).await?;
        let holds = rules.holds.len();
        change(&mut rules)?;
        if rules.holds.len() > holds && rules.encoded_len() > RULES_BYTES {
            let message = format!(
                "the legal holds of repository '{name}' would take more than {RULES_BYTES} bytes: hold whole directories"
            );
            return Err(Error::new(Code::LimitExceeded, name.as_str(), message));
        }
        txn.put(build_erasure_rules_key(&repository), rules.to_row());
        // Deletions of the repository and of idle branches lock or write its row, so they conflict with a new hold.
        txn.lock(record::repository::key(name));
        Ok(txn.finish(name.as_str()).await?.map(|()| rules))
    })
        .await
}

/// Refuses an erasure that a legal hold or a read-only repository forbids. Returns whether it needs an approval.
#[boxed]
pub(crate) async fn check_erasure(context: &Context, erased: &[ErasedPaths<'_>]) -> Result<bool> {
    check_erasure_in(context, &context.snapshot().await?, erased).await
}

#[boxed]
pub(super) async fn check_erasure_in(
    context: &Context,
    reads: &dyn Reads,
    erased: &[ErasedPaths<'_>],
) -> Result<bool> {
    let mut needs_approval = false;
    for erased in erased {
        let name = &erased.repository.name;
        if load_writable(context, reads, name).await?.id != erased.repository.id {
            return Err(build_no_repository_error(name));
        }
        let rules = load_erasure_rules(reads, &erased.repository).await?;
        check_holds(&rules, erased)?;
        needs_approval |= rules.needs_approval;
    }
    Ok(needs_approval)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hold_covers_its_path_and_all_below_it() {
        let holds = ["a/b", "c/", "db.t", "x"].map(|path| (path.to_owned(), LegalHold::default()));
        let rules = ErasureRules { holds: holds.into(), ..ErasureRules::default() };
        assert!(
            ["a/b", "a/b/c", "c/d/e", "_tables/db/t", "_tables/x/y/z"]
                .iter()
                .all(|path| find_hold(&rules, path).is_some())
        );
        assert!(
            ["", "x.csv", "a", "a/bc", "c", "cd/e", "_tables/db/u"]
                .iter()
                .all(|path| find_hold(&rules, path).is_none())
        );
    }

    #[test]
    fn it_takes_two_users_to_end_approvals() {
        let mut rules = ErasureRules::default();
        let steps = [
            (false, "bo"),
            (true, "ada"),
            (false, "ada"),
            (false, "ada"),
            (true, "bo"),
            (false, "bo"),
            (false, "ada"),
        ];
        let states = steps.map(|(wanted, user)| {
            rules.set_approval(wanted, user);
            rules.needs_approval
        });
        assert_eq!(states, [false, true, true, true, true, true, false]);
    }
}
