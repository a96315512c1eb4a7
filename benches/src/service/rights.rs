//! Reads under 100 statements beside those of an administrator, among 10,000 users and 1,000 policies.

use std::time::{Duration, Instant};

use braid_client::{
    AddGroupMember, AttachPolicy, Client, CreateGroup, CreatePolicy, CreateUserWithGrants, ListObjects,
    Subject,
};
use braid_types::PathPrefix;

use super::fleet::Fleet;
use super::pool::Pool;
use super::processes::Process;
use super::{OBJECTS, commit};
use crate::figures::Figures;
use crate::timing::middle;

const USERS: usize = 10_000;
const POLICIES: usize = 1_000;
/// Each has ten policies of ten statements.
const GROUPS: usize = POLICIES / 10;
const ROUNDS: usize = 15;

/// Returns ten statements about the benchmark's repository. The last allows its objects; the denies match none of them, but
/// `is_filtered` adds one that could match any, so that each path of a page must be checked.
fn document(number: usize, is_filtered: bool) -> String {
    let statement = |index: usize| {
        let (effect, paths) = match index {
            9 if number % 10 == 9 => ("allow", "lake/*".to_owned()),
            0 if is_filtered && number.is_multiple_of(10) => ("deny", "*.secret".to_owned()),
            0 | 1 => ("deny", format!("private-{number}-{index}/*")),
            _ => ("allow", format!("team-{number}/{index}/*")),
        };
        let resource = format!("arn:lakefs:fs:::repository/benchmark/object/{paths}");
        format!(
            r#"{{"effect": "{effect}", "action": ["fs:ReadObject", "fs:ListObjects"], "resource": "{resource}"}}"#
        )
    };
    format!(r#"{{"statement": [{}]}}"#, (0..10).map(statement).collect::<Vec<_>>().join(","))
}

async fn populate(figures: &mut Figures, fleet: &Fleet) -> anyhow::Result<()> {
    let group = |number: usize| format!("group-{}", number % GROUPS);
    for number in 0..GROUPS {
        fleet.first().create_group(CreateGroup::new(group(number), "")).await?;
    }
    let create_policy = move |client: Client, number: usize| async move {
        let name = format!("policy-{number}");
        client.create_policy(CreatePolicy::new(&name, document(number, number / 10 == 1))).await?;
        Ok(client.attach_policy(AttachPolicy::new(Subject::Group(group(number / 10)), name)).await?)
    };
    let create_user = move |client: Client, number: usize| async move {
        let name = format!("user-{number}");
        client.create_user_with_grants(CreateUserWithGrants::new(&name, Vec::new())).await?;
        Ok(client.add_group_member(AddGroupMember::new(group(number), name)).await?)
    };
    let some = fleet.some(8);
    figures.rate(
        "rights_policies_per_s",
        POLICIES,
        some.each((0..POLICIES).collect(), create_policy).await?,
        "policies/s",
    )?;
    figures.rate(
        "rights_users_per_s",
        USERS,
        some.each((0..USERS).collect(), create_user).await?,
        "users/s",
    )?;
    Ok(())
}

async fn stats(fleet: &Fleet, pool: &Pool) -> anyhow::Result<Duration> {
    let calls =
        pool.links.iter().map(|link| (pool.repository.clone(), pool.reference.clone(), link.path.clone()));
    let stat = |client: Client, (repository, reference, path): (_, _, _)| async move {
        Ok(client.stat_object(&repository, &reference, &path).await.map(drop)?)
    };
    fleet.each(calls.collect(), stat).await
}

async fn pages(fleet: &Fleet, pool: &Pool, count: usize) -> anyhow::Result<Duration> {
    let request = ListObjects {
        repository: pool.repository.clone(),
        reference: pool.reference.clone(),
        prefix: PathPrefix::default(),
        delimiter: None,
        after: None,
        page_size: Some(1000),
        page_token: None,
    };
    let list = |client: Client, request| async move {
        anyhow::ensure!(client.list_objects(request).await?.items.len() == 1000, "a page is short");
        Ok(())
    };
    fleet.each(vec![request; count], list).await
}

pub(super) async fn measure(figures: &mut Figures, server: &Process, admin: &Fleet) -> anyhow::Result<()> {
    const PAGES: usize = 200;
    let pool = Pool::upload(admin, OBJECTS).await?;
    for links in pool.links.chunks(1000) {
        admin.first().link_uploads(&pool.repository, &pool.branch, links.to_vec()).await?;
    }
    commit(admin, &pool).await?;
    populate(figures, admin).await?;
    let (plain, filtered) =
        (admin.as_user(&server.grpc, "user-0").await?, admin.as_user(&server.grpc, "user-1").await?);

    let (fleets, mut times) = ([("admin", admin), ("prefixes", &plain), ("pattern", &filtered)], Vec::new());
    for _ in 0..ROUNDS {
        for (_, fleet) in fleets {
            times.push([stats(fleet, &pool).await?, pages(fleet, &pool, PAGES).await?]);
        }
    }
    for (kind, (call, count)) in [("stat", OBJECTS), ("page", PAGES)].into_iter().enumerate() {
        let mut rates = Vec::new();
        for (index, (name, _)) in fleets.into_iter().enumerate() {
            let time =
                middle(times.iter().skip(index).step_by(fleets.len()).map(|round| round[kind]).collect());
            rates.push(figures.rate(&format!("rights_{call}_{name}_per_s"), count, time, "calls/s")?);
            figures.ratio(&format!("rights_{call}_{name}_of_admin"), rates[index], rates[0])?;
        }
    }

    admin.first().add_group_member(AddGroupMember::new("group-3", "user-2")).await?;
    let started = Instant::now();
    plain.first().who_am_i().await?;
    figures.short_time("rights_first_call_after_a_change_us", started.elapsed())
}
