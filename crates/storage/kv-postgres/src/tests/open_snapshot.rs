//! While another client has a snapshot open, PostgreSQL keeps every version of every row.

use super::*;

/// The statements of a commit: it holds a branch, and then writes that, locks a repository and adds a row. Each is a turn.
const PROCEDURES: &str = r#"
create function @.hold_branch(who int8) returns text language sql as $$
  select w.verdicts::text from @.newest n,
    @.write('{branch}', '{null}', '{null}', '{h}', '{f}', '{0}', '{1}', array[who], array[n.ts], '{f}', '{}', '{}', array[who], n.history) w $$;
create function @.move_branch(who int8) returns text language sql as $$
  select w.verdicts::text from @.newest n,
    @.write(array['branch', 'repository', ('row' || who)::bytea], '{null,null,null}', '{head,null,value}', '{p,l,p}', '{f,f,t}',
      array[n.ts, n.ts, n.ts], '{1,1,1}', array[who], array[n.ts], '{t}', '{}', array[who], null, n.history) w $$;
create procedure @.commit_often(first int8, last int8) language plpgsql as $$
begin
  for who in first .. last loop
    set local synchronous_commit = off;
    assert @.hold_branch(who) = '{o}';
    assert @.move_branch(who) = '{o}';
    assert @.confirm(true);
    commit;
  end loop;
end $$;
create function @.blocks(statement text) returns int8 language plpgsql as $$
declare plan json;
begin
  execute 'explain (analyze, buffers, format json) ' || statement into plan;
  return (plan->0->'Plan'->>'Shared Hit Blocks')::int8 + (plan->0->'Plan'->>'Shared Read Blocks')::int8;
end $$"#;

/// Returns the blocks that a lookup, a scan and a write touch. The least of several leaves out planning and splits of pages.
async fn count_blocks(place: &Place, first_owner: u64) -> [u64; 3] {
    let mut counts = [0; 3];
    let statements = [
        "'select from @.newest n, @.read(''{branch}'', array[n.ts])'".to_owned(),
        "'select from @.newest n, @.scan(n.ts, ''a'', ''c'', null, null, 10, false, false)'".to_owned(),
        format!("format('select @.hold_branch(%1$s), @.move_branch(%1$s)', {first_owner} + round)"),
    ];
    for (count, statement) in counts.iter_mut().zip(statements) {
        let least = format!("select min(@.blocks({statement})) from generate_series(0, 9) round");
        *count = place.sql(&least).await.unwrap();
    }
    counts
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn costs_do_not_grow_with_the_writes_beside_an_open_snapshot() {
    const WRITES: u64 = 100_000;
    let place = Place::new();
    place.open().await.close().await;
    place.sql(PROCEDURES).await;
    let connect = async || Connection::open(&place.0, &place.0.servers[0]).await.unwrap();
    let writer = connect().await;
    let write_thousand = async |first: u64| {
        let call = format!("call {}.commit_often({first}, {})", place.0.schema, first + 999);
        writer.run("write", &call).await.map(drop).unwrap();
    };
    write_thousand(0).await;
    let before = count_blocks(&place, 1 << 40).await;

    let dump = connect().await;
    dump.run("read", "begin isolation level repeatable read; select 1").await.unwrap();
    for thousand in 1..=WRITES / 1000 {
        write_thousand(thousand * 1000).await;
    }
    let after = count_blocks(&place, 2 << 40).await;
    eprintln!("blocks of a lookup, a scan and a write: {before:?}, and {after:?} after {WRITES} writes");
    assert!(before.iter().zip(after).all(|(before, after)| after <= 2 * before), "{before:?}, {after:?}");
}
