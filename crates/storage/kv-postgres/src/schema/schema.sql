-- Version 2 of the schema, after the tables of `create.sql`. `@` stands for its name.
--
-- A timestamp is the milliseconds since 1970, shifted by 18 bits, as in TiKV. Writers take turns under one advisory lock, which
-- PostgreSQL releases only once their commit is visible. So nothing can appear below the newest turn, and a snapshot never changes.
--
-- A turn does not wait for the disk, or all writers would wait for each flush. Its writer confirms it afterwards, outside of the lock,
-- in a transaction that does wait. The log is ordered, so that covers all earlier turns. Readers see only confirmed turns.
--
-- No row is updated often. While anyone has a snapshot open, as `pg_dump` does, PostgreSQL keeps every version of a row, and each
-- lookup passes them all. So whatever changes often is inserted under a rising number, and read from the newest end of an index.
-- Every table has a key, without which a publication would refuse updates and deletions.
--
-- The functions forbid all plans but index lookups: a plan is kept for the life of a connection, and may date from an empty table.
-- Those that run for each request unnest arrays in a select list. In a `from` clause, each array would first be copied.
-- The indexes on `ts` alone are for garbage. Their condition is always true, and keeps the lookup of a key from choosing them.

-- `base` has a row for each key, with its first value and the timestamp `ts` of that. `tail` is the rest of a key that is too long
-- for the index. Later values are in `version`, and `has_versions` says to look there. If the only one is a deletion, `deleted` has
-- its timestamp, so that a scan passes the rows of a queue without a lookup. Writers thus update a row of `base` at most twice.
create table @.version (key bytea, ts int8, value bytea, primary key (key, ts)) with (autovacuum_vacuum_scale_factor = 0.05);
create index on @.version (ts) where ts > 0;
alter table @.version alter value set storage external;

-- Keys that a transaction has locked without writing them.
create table @.mark (key bytea, ts int8, primary key (key, ts)) with (autovacuum_vacuum_scale_factor = 0.05);
create index on @.mark (ts) where ts > 0;

-- Only the newest row counts. States from `floor` to `ts` can be read, and `written` is the last turn that changed a key.
create table @.turn (ts int8 primary key, written int8 not null, floor int8 not null, history int8 not null);

-- Copies of turns that are durable. With the writer's transaction in the key, no writer waits for another's row.
create table @.confirmation (like @.turn, writer xid8, primary key (ts, writer));

-- A history is the turns on one server from one of its starts on. It is named by its first timestamp, and follows the state `after`.
-- `lineage` is random, because any start may be that of an older copy of the disk. It is 0 until the store has been used. `lost` is
-- the last history that began because a process missed commits.
create table @.history (began int8 primary key, after int8 not null, origin text not null, lineage int4 not null, lost int8 not null);

-- The history that is open. A restart, a crash, a fail-over and a loaded dump each remove this row or make it stale, and nobody
-- writes until `open_history` has run. `is_confirmed` is set once PostgreSQL has acknowledged that.
create unlogged table @.run (history int8 primary key, started timestamptz not null, place oid not null, is_confirmed bool not null);

-- States that `floor` must not pass. Here and in `holder`, `until` is in milliseconds.
create table @.pin (ts int8 primary key, until int8 not null);

-- A key is held for update while the owner of its newest `hold` is in `holder`. Whoever finds a holder expired deletes it, so that a
-- clock which is set back cannot revive it. Both tables change only in a writer's turn, apart from garbage.
create unlogged table @.holder (owner int8 primary key, until int8 not null);
create unlogged table @.hold (key bytea, ts int8, owner int8 not null, primary key (key, ts));
create index on @.hold (ts) where ts > 0;

create function @.clock() returns int8 language sql as $$ select (date_part('epoch', clock_timestamp()) * 1000)::int8 $$;

create view @.newest as select * from @.turn order by ts desc limit 1;

create view @.durable as select * from @.confirmation order by ts desc limit 1;

create view @.this_run as select * from @.run where started = pg_postmaster_start_time() and place = '@.run'::regclass::oid;

-- Returns what tells this server from another with the same rows. If a managed service hides its timeline, any restart may be a fail-over.
create function @.origin(out system int8, out timeline int8, out name text) language plpgsql stable as $$
begin
  name := format('%s/%s/', (select oid from pg_database where datname = current_database()), '@.head'::regclass::oid);
  system := (pg_control_system()).system_identifier;
  timeline := ('x' || substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8))::bit(32)::int8;
  name := name || format('%s/%s', system, timeline);
exception when insufficient_privilege or feature_not_supported or object_not_in_prerequisite_state or undefined_function then
  name := name || extract(epoch from pg_postmaster_start_time());
end $$;

-- A restart shows the commits that were waiting for a synchronous standby, which a fail-over would lose. So nothing is read until the
-- standby has confirmed a later commit. A server that has not written yet got all its rows from another.
create function @.is_in_doubt(current int8) returns bool language plpgsql stable as $$
begin
  if exists (select from @.this_run where history = current and is_confirmed) then return false; end if;
  return (@.origin()).name = (select origin from @.history where began = current);
end $$;

-- Reads return this row first, and then rows with only a key and a value.
create view @.answer as
  select null::bytea as key, null::bytea as value, ts, floor, @.clock() as clock, pg_is_in_recovery() as is_standby, written, history,
      case when current_setting('synchronous_standby_names') <> '' then @.is_in_doubt(history) end as is_in_doubt
    from @.durable;

-- The state at a timestamp, with a null value for some absent keys.
create function @.state(at int8) returns table (key bytea, tail bytea, value bytea) language sql stable as $$
  select b.key, b.tail, case when v.ts is null then b.value else v.value end
    from @.base b
    left join lateral (select ts, value from @.version where b.has_versions and key = b.key and ts between b.ts and at
      order by ts desc limit 1) v on true
    where b.ts <= at and (b.deleted is null or b.deleted > at) $$;

create function @.pairs(at int8, low bytea, high bytea, keys_only bool) returns table (key bytea, tail bytea, pair @.answer)
language sql stable as $$
  select s.key, s.tail, row(
      case when s.tail is null then s.key else substr(s.key, 1, 2000) || s.tail end,
      case when keys_only then '' else s.value end,
      null, null, null, null, null, null, null)::@.answer
    from @.state(at) s where s.key >= low and s.key < high and s.value is not null $$;

-- Returns the value of each key at its timestamp, and then the first pairs of each range, followed by a row without a key. A null
-- timestamp stands for the state that the first row names.
create function @.read(keys bytea[], stamps int8[], lows bytea[] = '{}', highs bytea[] = '{}', limits int8[] = '{}', range_stamps int8[] = '{}')
returns setof @.answer language plpgsql stable
set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_bitmapscan = off set enable_memoize = off set jit = off as $$
declare
  head @.answer;
  ending @.answer;
  at int8;
begin
  select * into head from @.answer;
  return next head;
  if keys <> '{}' then
    return query select null::bytea, (select s.value from @.state(coalesce(w.stamp, head.ts)) s where s.key = w.key),
        null::int8, null::int8, null::int8, null::bool, null::int8, null::int8, null::bool
      from (select unnest(keys), unnest(stamps)) w(key, stamp);
  end if;
  for nth in 1 .. cardinality(lows) loop
    at := coalesce(range_stamps[nth], head.ts);
    return query select (s.pair).* from @.pairs(at, lows[nth], highs[nth], false) s order by s.key limit limits[nth];
    return next ending;
  end loop;
end $$;

-- Returns pairs in the order of the index. With `low_tail`, the range has long keys with one beginning, which are sorted here.
create function @.scan(at int8, low bytea, high bytea, low_tail bytea, high_tail bytea, most int8, backward bool, keys_only bool)
returns setof @.answer language plpgsql stable
set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_bitmapscan = off set enable_memoize = off set jit = off as $$
begin
  return query select * from @.answer;
  if low_tail is not null then
    return query select (s.pair).* from @.pairs(at, low, high, keys_only) s
      where s.tail >= low_tail and (high_tail is null or s.tail < high_tail)
      order by case when backward then s.tail end desc, s.tail limit most;
  elsif backward then
    return query select (s.pair).* from @.pairs(at, low, high, keys_only) s order by s.key desc limit most;
  else
    return query select (s.pair).* from @.pairs(at, low, high, keys_only) s order by s.key limit most;
  end if;
end $$;

-- The first number of the writers' lock spells "Brai".
create function @.wait_for_turn() returns void language sql as $$
  select pg_advisory_xact_lock(1114792297, '@.head'::regclass::oid::int4) $$;

-- Shows the newest turn to readers once the caller's transaction has committed, which must wait for the disk and the standby. Returns
-- false if another has done so, unless the caller `needs_proof`: only its own commit tells it that the standby has answered.
create function @.confirm(needs_proof bool) returns bool language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
  perform pg_advisory_xact_lock_shared(1114792297, '@.confirmation'::regclass::oid::int4);
  insert into @.confirmation select n.*, pg_current_xact_id() from @.newest n where needs_proof or n.ts > (select ts from @.durable);
  return found;
end $$;

-- A session that waits for a lost standby stays when its client gives up. So a new connection takes no turn while one waits, or such
-- sessions would use up all connections.
create function @.wait_for_confirmations() returns void language sql as $$
  select pg_advisory_xact_lock(1114792297, '@.confirmation'::regclass::oid::int4) $$;

-- Begins a history unless one is open, and returns it. Its timestamps follow `seen`. A process that has missed commits gives the
-- last loss that it knows. Unless another has recorded a later one, that ends all earlier states.
create function @.open_history(seen int8, known_loss int8) returns int8 language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
declare
  here text := (@.origin()).name;
  last @.turn;
  before @.history;
  is_loss bool;
begin
  perform @.wait_for_turn();
  select * into last from @.newest;
  select * into before from @.history where began = last.history;
  is_loss := coalesce(before.lost <= known_loss, false);
  if is_loss or before.origin <> here or not exists (select from @.this_run where history = last.history) then
    last.history := greatest(last.ts, seen, @.clock() << 18) + 1;
    insert into @.history values (last.history, last.ts, here,
      case when before.lineage = 0 and last.ts = before.began then 0 else 1 + floor(random() * 2147483646) end,
      case when is_loss then last.history else before.lost end);
    delete from @.holder;
    delete from @.run;
    insert into @.run values (last.history, pg_postmaster_start_time(), '@.run'::regclass::oid, false);
    insert into @.turn values (last.history, last.written, case when is_loss then last.history else last.floor end, last.history);
  else
    insert into @.turn values (last.ts + 1, last.written, last.floor, last.history);
  end if;
  perform @.confirm(true);
  return last.history;
end $$;

-- Every write begins with this. A process that knows another history may have decided by commits that are lost.
create function @.check_history(known int8) returns void language plpgsql as $$
begin
  if not exists (select from @.this_run where history = known and is_confirmed) then
    raise object_not_in_prerequisite_state using message = 'the database has restarted or was replaced, and Braid is checking what it has';
  end if;
end $$;

-- Waits for the turn, and returns the last one.
create function @.take_turn(known int8) returns @.turn language plpgsql as $$
declare
  last @.turn;
begin
  perform @.wait_for_turn();
  perform @.check_history(known);
  select * into last from @.newest;
  return last;
end $$;

-- A transaction that began before this timestamp cannot commit: it is over 2 minutes old, or of an earlier history.
create function @.oldest_start(last @.turn) returns int8 language sql immutable as $$
  select greatest(last.ts - (120000::int8 << 18), last.history) $$;

create function @.is_expired(until int8, clock int8) returns bool language sql immutable as $$
  select until not between clock and clock + 10000 $$;

-- Returns the last hold of a key from `oldest` on. Only earlier ones are deleted, so this never passes dead rows.
create function @.last_hold(wanted bytea, oldest int8) returns setof @.hold language sql stable as $$
  select * from @.hold where key = wanted and ts >= oldest order by ts desc limit 1 $$;

create function @.holder_of(wanted bytea, oldest int8) returns setof @.holder language sql stable as $$
  select r.* from @.last_hold(wanted, oldest) h cross join lateral (select * from @.holder where owner = h.owner offset 0) r $$;

-- Returns whether a transaction can no longer commit: it began too early, or has lost the keys that it held.
create function @.is_late(who int8, began int8, has_held bool, oldest int8, clock int8) returns bool language plpgsql stable as $$
begin
  if began < oldest then return true; end if;
  if not has_held then return false; end if;
  return not exists (select from @.holder where owner = who and not @.is_expired(until, clock));
end $$;

-- Checks and applies the steps of several members, of which no two have a key in common. The first seven arrays have an element
-- for each step. Its action is `p` put, `d` delete, `l` lock, or `h` hold.
--
-- A member takes part if its verdict is `o`. If it fails, that becomes `w` written, `e` exists, or `h` held by another, and
-- `culprits` has the step. Member n commits at `start + n`. One that holds gets the keys before its culprit.
create function @.apply(keys bytea[], tails bytea[], vals bytea[], actions "char"[], are_new bool[], sinces int8[], members int4[],
  owners int8[], start int8, newest int8, oldest int8, clock int8, inout verdicts "char"[], out culprits int4[], out has_written bool)
language plpgsql as $$
declare
  failure record;
begin
  culprits := array_fill(0, array[cardinality(owners)]);
  for failure in
    select * from (
      select c.member, c.place, nullif(h.owner, owners[c.member]) as rival, h.until, case
          when c.action = 'h' then null
          when coalesce(v.ts, b.ts) > c.since or exists (select from @.mark where key = c.key and ts > c.since) then 'w'
          when c.is_new and coalesce(v.is_present, b.is_present) then 'e'
        end as verdict
      from (select unnest(keys), unnest(actions), unnest(are_new), unnest(sinces), unnest(members), generate_series(1, cardinality(keys)))
        c(key, action, is_new, since, member, place)
      left join lateral (select ts, value is not null as is_present, has_versions from @.base where key = c.key offset 0) b on true
      left join lateral (select ts, value is not null as is_present from @.version where b.has_versions and key = c.key and ts >= b.ts
        order by ts desc limit 1) v on true
      left join lateral @.holder_of(c.key, oldest) h on true offset 0) checked
    where verdict is not null or rival is not null
  loop
    if failure.rival is not null and @.is_expired(failure.until, clock) then
      delete from @.holder where owner = failure.rival;
    elsif failure.rival is not null then
      failure.verdict := 'h';
    end if;
    if failure.verdict is not null and (verdicts[failure.member] = 'o' or failure.place < culprits[failure.member]) then
      verdicts[failure.member] := failure.verdict;
      culprits[failure.member] := failure.place;
    end if;
  end loop;

  has_written := false;
  if actions && '{p,d}' then
    -- The conflict locks the row even if it changes nothing, which keeps `collect` from folding the key meanwhile.
    with change as not materialized (
      select c.key, c.tail, c.value, start + c.member as ts
        from (select unnest(keys), unnest(tails), unnest(vals), unnest(actions), unnest(members)) c(key, tail, value, action, member)
        where c.action in ('p', 'd') and verdicts[c.member] = 'o'),
    placed as (
      insert into @.base as b select key, tail, value, ts, value is null, case when value is null then ts end from change
        on conflict (key) do update set has_versions = true, deleted = case when not b.has_versions then excluded.deleted end
          where not b.has_versions or b.deleted is not null
        returning key, has_versions),
    later as (
      insert into @.version select key, ts, value from change where key not in (select key from placed where not has_versions)
        returning 1)
    select exists (select from placed) or exists (select from later) into has_written;
  end if;

  if 'l' = any(actions) then
    insert into @.mark select c.key, start + c.member from (select unnest(keys), unnest(actions), unnest(members)) c(key, action, member)
      where c.action = 'l' and verdicts[c.member] = 'o';
    has_written := has_written or found;
  end if;

  if 'h' = any(actions) then
    with given as (
      insert into @.hold
        select c.key, greatest(newest, (select ts + 1 from @.last_hold(c.key, oldest))), owners[c.member]
          from unnest(keys, actions, members) with ordinality c(key, action, member, place)
          where c.action = 'h' and (verdicts[c.member] = 'o' or c.place < culprits[c.member])
        returning owner)
    insert into @.holder select distinct owner, clock + 5000 from given on conflict do nothing;
  end if;
end $$;

-- Runs a batch in one turn. A member that is too late has the verdict `l`. The holds of the owners in `released` end before it, and
-- those in `ending` after it. Once a second, each process sends its living owners in `alive`. Any batch advances time.
--
-- The caller must `confirm` the turn before it uses any of the results: even a conflict may tell of a commit that can still be lost.
create function @.write(keys bytea[], tails bytea[], vals bytea[], actions "char"[], are_new bool[], sinces int8[], members int4[],
  owners int8[], began int8[], have_held bool[], released int8[], ending int8[], alive int8[], history int8,
  out verdicts "char"[], out culprits int4[], out start int8, out newest int8, out clock int8, out written int8)
language plpgsql
set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_bitmapscan = off set enable_memoize = off set jit = off as $$
declare
  last @.turn := @.take_turn(history);
  oldest int8 := @.oldest_start(last);
  large @.holder;
  applied record;
  is_logged bool;
begin
  clock := @.clock();
  if alive <> '{}' then
    update @.holder set until = clock + 5000 where owner = any(alive);
  end if;
  if released <> '{}' then
    delete from @.holder where owner = any(released);
  end if;

  -- While a large transaction holds the empty key, timestamps only count up, and so stay below the one that it has chosen.
  select * into large from @.holder_of('', oldest);
  if @.is_expired(large.until, clock) then
    delete from @.holder where owner = large.owner;
    large := null;
  end if;
  start := case when large.owner is null then greatest(last.ts, clock << 18) else last.ts end;

  verdicts := '{}';
  for member in 1 .. cardinality(owners) loop
    verdicts[member] := case when @.is_late(owners[member], began[member], have_held[member], oldest, clock) then 'l' else 'o' end;
  end loop;
  applied := @.apply(keys, tails, vals, actions, are_new, sinces, members, owners, start, last.ts, oldest, clock, verdicts);
  verdicts := applied.verdicts;
  culprits := applied.culprits;

  if ending <> '{}' then
    delete from @.holder where owner = any(ending);
  end if;
  is_logged := applied.has_written or start - last.ts >= 500::int8 << 18;
  newest := case when is_logged then start + cardinality(owners) else last.ts end;
  written := case when applied.has_written then newest else last.written end;
  if is_logged then
    insert into @.turn values (newest, written, last.floor, history);
  end if;
end $$;

-- Applies a portion of a large transaction at the timestamp `at`, without taking a turn. The transaction holds these keys, so no
-- other writer changes them or waits for their rows. Without a clock, it finds no holder expired.
create function @.write_portion(keys bytea[], tails bytea[], vals bytea[], actions "char"[], are_new bool[], sinces int8[],
  members int4[], who int8, began int8, at int8, out verdicts "char"[], out culprits int4[]) language plpgsql
set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_bitmapscan = off set enable_memoize = off set jit = off as $$
begin
  select a.verdicts, a.culprits into verdicts, culprits
    from @.apply(keys, tails, vals, actions, are_new, sinces, members, array[who], at - 1, null, began, null, '{o}') a;
end $$;

-- Makes the portions of a large transaction the newest state, and returns its timestamp.
create function @.finish(history int8, who int8, began int8, at int8) returns int8 language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
declare
  last @.turn := @.take_turn(history);
  newest int8 := greatest(at, @.clock() << 18);
begin
  if last.ts >= at or @.is_late(who, began, true, @.oldest_start(last), @.clock()) then
    raise serialization_failure using message = 'a large transaction took over 2 minutes, or has lost its locks';
  end if;
  delete from @.holder where owner = who;
  insert into @.turn values (newest, newest, last.floor, history);
  perform @.confirm(true);
  return newest;
end $$;

-- Keeps the state at a timestamp for half an hour, and returns whether it is still whole.
create function @.keep(history int8, at int8) returns bool language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
declare
  last @.turn := @.take_turn(history);
begin
  insert into @.pin select at, @.clock() + 1800000 where at between last.floor and last.ts
    on conflict (ts) do update set until = excluded.until;
  return found;
end $$;

-- Gives up the states that are older than `retention` milliseconds and have no pin, and the holders of lost processes. Returns the turn.
create function @.raise_floor(history int8, retention int8) returns @.turn language plpgsql
set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
declare
  -- This passes dead rows, so nobody may wait for it.
  expired int8[] := array(select owner from @.holder where @.is_expired(until, @.clock()));
  last @.turn := @.take_turn(history);
begin
  delete from @.holder where owner = any(expired) and @.is_expired(until, @.clock());
  delete from @.pin where until not between @.clock() and @.clock() + 3600000;
  last.floor := greatest(last.floor, least(last.ts - (retention << 18), (select min(ts) from @.pin)));
  last.ts := last.ts + 1;
  insert into @.turn values (last.*);
  perform @.confirm(true);
  return last;
end $$;

-- Collects the next `most` versions up to `floor`, and returns the last of them, or nulls at the end. Writers go on meanwhile.
--
-- A version goes once another up to the floor replaces it. The newest one of a key is folded into `base`. A key that is still being
-- written is left alone, or each collection would update its row.
create function @.collect(floor int8, most int8, inout last_ts int8, inout last_key bytea) language plpgsql
set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_bitmapscan = off set enable_hashjoin = off
set enable_mergejoin = off set enable_material = off set jit = off as $$
declare
  keys bytea[];
  stamps int8[];
begin
  perform pg_advisory_xact_lock(1114792297, '@.version'::regclass::oid::int4);
  select array_agg(key order by ts, key), array_agg(ts order by ts, key) into keys, stamps
    from (select key, ts from @.version where ts > 0 and ts between last_ts and floor and (ts, key) > (last_ts, last_key)
      order by ts, key limit most) portion;
  last_ts := stamps[most];
  last_key := keys[most];

  -- Nothing leads to the versions of a range that was destroyed.
  delete from @.version where ctid = any(array(
    select (select ctid from @.version where key = p.key and ts = p.ts) from unnest(keys, stamps) p(key, ts)
      where exists (select from @.version where key = p.key and ts > p.ts and ts <= floor offset 0)
        or not exists (select from @.base where key = p.key and ts <= p.ts and has_versions offset 0)));

  -- A row that a commit has locked is being written again. The next statements see all commits that have had the others.
  select array_agg(p.key), array_agg(p.ts) into keys, stamps from unnest(keys, stamps) p(key, ts)
    cross join lateral (select from @.version where key = p.key and ts = p.ts offset 0) kept
    cross join lateral (select from @.base where key = p.key and ts <= p.ts
      and (value is not null or not exists (select from @.version where key = p.key and ts > p.ts offset 0))
      for update skip locked) locked;

  with folded as (
    delete from @.version where ctid = any(array(
      select (select ctid from @.version where key = p.key and ts = p.ts) from unnest(keys, stamps) p(key, ts)
        where not exists (select from @.version where key = p.key and ts > p.ts offset 0)))
      returning key, ts, value),
  gone as (delete from @.base where key = any(array(select key from folded where value is null)))
  update @.base b set value = f.value, ts = f.ts, has_versions = false, deleted = null
    from folded f where b.key = f.key and f.value is not null;

  -- A replaced value may be what someone has asked to erase.
  update @.base set value = null where key = any(keys) and has_versions and value is not null;
end $$;

-- Writes the first turn. It follows the newest state of version 1, if there was one.
do $$
declare
  after int8 := coalesce(nullif(current_setting('braid.newest', true), '')::int8, 0);
  began int8 := greatest(after, @.clock() << 18) + 1;
begin
  insert into @.history values (began, after, (@.origin()).name, 0, 0);
  insert into @.turn values (began, after, after, began);
  perform @.confirm(true);
end $$;
