-- Version 1 of the schema. `@` stands for its name.
--
-- A timestamp is the milliseconds since 1970, shifted by 18 bits, as in TiKV. Writers take turns under one advisory lock, which
-- PostgreSQL releases only once their commit is visible. So nothing can appear below `head.ts`, and a snapshot never changes.
--
-- The functions forbid all plans but index lookups: a plan is kept for the life of a connection, and may date from an empty table.

-- States from `floor` to `ts` can be read.
create table @.head (version int4 not null, id text not null, ts int8 not null, floor int8 not null) with (fillfactor = 10);

-- The newest version of each key.
create table @.latest (
  key bytea primary key,
  tail bytea,             -- the rest of a key that is too long for the index
  value bytea,            -- null if the key is absent
  ts int8 not null,       -- the last write, or 0
  touched int8 not null,  -- the last write or lock
  dead int8               -- for an absent key, `touched` rounded up to a minute, so that most locks change no index
) with (fillfactor = 80, autovacuum_vacuum_scale_factor = 0.05);
create index on @.latest (dead) where dead is not null;

-- Values that were current from `ts` until just before `until`.
create table @.past (key bytea, until int8, ts int8 not null, value bytea not null, primary key (key, until))
  with (autovacuum_vacuum_scale_factor = 0.05);
create index on @.past (until);

-- Compression would take most of the turn of a large transaction.
alter table @.latest alter value set storage external;
alter table @.past alter value set storage external;

-- States that `floor` must not pass. Here and in `holder`, `until` is in milliseconds.
create table @.pin (ts int8 primary key, until int8 not null);

-- A key is held for update while its owner is in `holder`. A crash or a fail-over empties both tables, and the holders then cannot
-- commit. Both change only in a writer's turn, except that a large transaction deletes its own rows.
create unlogged table @.holder (owner int8 primary key, until int8 not null);
create unlogged table @.hold (key bytea primary key, owner int8 not null) with (fillfactor = 80);

create function @.clock() returns int8 language sql as $$ select (date_part('epoch', clock_timestamp()) * 1000)::int8 $$;

-- Reads return this row first, and then rows with only a key and a value.
create view @.answer as
  select null::bytea as key, null::bytea as value, ts, floor, @.clock() as clock, pg_is_in_recovery() as is_standby from @.head;

create function @.old_value(wanted bytea, at int8) returns bytea language plpgsql stable as $$
begin
  return (select case when ts <= at then value end from @.past where key = wanted and until > at order by until limit 1);
end $$;

-- Returns the value of each key at its timestamp.
create function @.read(keys bytea[], stamps int8[]) returns setof @.answer language plpgsql stable
set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
  return query select * from @.answer;
  if keys <> '{}' then
    return query select null::bytea,
        (select case when l.ts <= w.at then l.value else @.old_value(l.key, w.at) end from @.latest l where l.key = w.key),
        null::int8, null::int8, null::int8, null::bool
      from unnest(keys, stamps) with ordinality w(key, at, place) order by w.place;
  end if;
end $$;

create function @.state(at int8, low bytea, high bytea, keys_only bool) returns table (key bytea, tail bytea, pair @.answer)
language sql stable as $$
  select l.key, l.tail, row(
      case when l.tail is null then l.key else substr(l.key, 1, 2000) || l.tail end,
      case when keys_only then '' when l.ts <= at then l.value else @.old_value(l.key, at) end,
      null, null, null, null)::@.answer
    from @.latest l
    where l.key >= low and l.key < high
      and case when l.ts <= at then l.value is not null else @.old_value(l.key, at) is not null end $$;

-- Returns pairs in the order of the index. With `low_tail`, the range has long keys with one beginning, which are sorted here.
create function @.scan(at int8, low bytea, high bytea, low_tail bytea, high_tail bytea, most int8, backward bool, keys_only bool)
returns setof @.answer language plpgsql stable
set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
  return query select * from @.answer;
  if low_tail is not null then
    return query select (s.pair).* from @.state(at, low, high, keys_only) s
      where s.tail >= low_tail and (high_tail is null or s.tail < high_tail)
      order by case when backward then s.tail end desc, s.tail limit most;
  elsif backward then
    return query select (s.pair).* from @.state(at, low, high, keys_only) s order by s.key desc limit most;
  else
    return query select (s.pair).* from @.state(at, low, high, keys_only) s order by s.key limit most;
  end if;
end $$;

-- Waits for the turn, and returns the newest timestamp. The first number of the lock spells "Brai".
create function @.take_turn() returns int8 language plpgsql as $$
begin
  perform pg_advisory_xact_lock(1114792297, '@.head'::regclass::oid::int4);
  return (select ts from @.head);
end $$;

create function @.owner_of(wanted bytea) returns setof int8 language sql stable as $$
  select owner from @.hold h where key = wanted and exists (select from @.holder where owner = h.owner offset 0) offset 0 $$;

-- Returns whether a transaction can no longer commit: it began over 2 minutes before `newest`, or has lost the keys that it held.
create function @.is_late(who int8, began int8, has_held bool, newest int8) returns bool language plpgsql stable as $$
begin
  if began < newest - (120000::int8 << 18) then return true; end if;
  if not has_held then return false; end if;
  return not exists (select from @.holder where owner = who);
end $$;

-- Checks and applies the steps of several members, of which no two have a key in common. The first seven arrays have an element
-- for each step. Its action is `p` put, `d` delete, `l` lock, or `h` hold.
--
-- A member takes part if its verdict is `o`. If it fails, that becomes `w` written, `e` exists, or `h` held by another, and
-- `culprits` has the step. It becomes `b` if the old values that must be kept have more than `room` bytes.
-- Member n commits at `base + n`. One that holds gets the keys before its culprit.
create function @.apply(keys bytea[], tails bytea[], vals bytea[], actions "char"[], are_new bool[], sinces int8[], members int4[],
  owners int8[], base int8, room int8, inout verdicts "char"[], out culprits int4[], out has_written bool) language plpgsql as $$
declare
  failure record;
begin
  culprits := array_fill(0, array[cardinality(owners)]);
  has_written := false;
  for failure in
    select * from (
      select c.member, c.place, l.size, case
          when h.owner <> owners[c.member] then 'h'
          when c.action = 'h' then null
          when l.touched > c.since then 'w'
          when c.is_new and l.size is not null then 'e'
          when c.action <> 'l' and l.size > 1000 then 'b'
        end as verdict
      from unnest(keys, actions, are_new, sinces, members) with ordinality c(key, action, is_new, since, member, place)
      left join lateral (select touched, octet_length(value) as size from @.latest where key = c.key offset 0) l on true
      left join lateral @.owner_of(c.key) h(owner) on true) checked
    where verdict is not null order by place
  loop
    if failure.verdict = 'b' and failure.size <= room then
      room := room - failure.size;
    elsif verdicts[failure.member] = 'o' then
      verdicts[failure.member] := failure.verdict;
      culprits[failure.member] := failure.place;
    end if;
  end loop;

  if actions && '{p,d,l}' then
    insert into @.past
      select c.key, base + c.member, l.ts, l.value
      from unnest(keys, actions, are_new, members) c(key, action, is_new, member)
      cross join lateral (select ts, value from @.latest where key = c.key and value is not null offset 0) l
      where c.action in ('p', 'd') and not c.is_new and verdicts[c.member] = 'o';
    insert into @.latest as l
      select c.key, c.tail, c.value, case when c.action = 'l' then 0 else base + c.member end, base + c.member,
        case when c.value is null then (base + c.member) | ((1::int8 << 34) - 1) end
      from unnest(keys, tails, vals, actions, members) c(key, tail, value, action, member)
      where c.action in ('p', 'd', 'l') and verdicts[c.member] = 'o'
      on conflict (key) do update set
        value = case when excluded.ts = 0 then l.value else excluded.value end,
        ts = greatest(l.ts, excluded.ts),
        touched = excluded.touched,
        dead = case when excluded.ts > 0 or l.value is null then excluded.dead end;
    has_written := found;
  end if;

  if 'h' = any(actions) then
    with given as (
      insert into @.hold
        select c.key, owners[c.member] from unnest(keys, actions, members) with ordinality c(key, action, member, place)
        where c.action = 'h' and (verdicts[c.member] = 'o' or c.place < culprits[c.member])
        on conflict (key) do update set owner = excluded.owner returning owner)
    insert into @.holder select distinct owner, (select @.clock()) + 5000 from given on conflict do nothing;
  end if;
end $$;

-- Runs a batch in one turn. A member that is too late has the verdict `l`. The holds of the owners in `released` end before it, and
-- those in `ending` after it, unless they go on as large transactions.
--
-- Once a second, each process sends its living owners in `alive`. That also ends the holds of lost processes. Any batch advances time.
create function @.write(keys bytea[], tails bytea[], vals bytea[], actions "char"[], are_new bool[], sinces int8[], members int4[],
  owners int8[], began int8[], have_held bool[], released int8[], ending int8[], alive int8[],
  out verdicts "char"[], out culprits int4[], out base int8, out newest int8, out clock int8) language plpgsql
set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
declare
  applied record;
begin
  newest := @.take_turn();
  clock := @.clock();
  if alive is not null then
    update @.holder set until = clock + 5000 where owner = any(alive);
    delete from @.holder where until not between clock and clock + 10000;
  end if;
  if released <> '{}' then
    delete from @.holder where owner = any(released);
  end if;

  -- While a large transaction holds the empty key, timestamps only count up, and so stay below the one that it has chosen.
  base := case when exists (select from @.owner_of('')) then newest else greatest(newest, clock << 18) end;
  verdicts := '{}';
  for member in 1 .. cardinality(owners) loop
    verdicts[member] := case when @.is_late(owners[member], began[member], have_held[member], newest) then 'l' else 'o' end;
  end loop;
  applied := @.apply(keys, tails, vals, actions, are_new, sinces, members, owners, base, 8 << 20, verdicts);
  verdicts := applied.verdicts;
  culprits := applied.culprits;

  if ending <> '{}' then
    delete from @.holder where owner = any(ending) and verdicts[array_position(owners, owner)] <> 'b';
  end if;
  if applied.has_written or base - newest >= 500::int8 << 18 then
    newest := base + cardinality(owners);
    update @.head set ts = newest;
  end if;
end $$;

-- Applies a portion of a large transaction at the timestamp `at`, without taking a turn. The transaction holds these keys, so no
-- other writer changes them or waits for their rows.
create function @.write_portion(keys bytea[], tails bytea[], vals bytea[], actions "char"[], are_new bool[], sinces int8[],
  members int4[], who int8, at int8, out verdicts "char"[], out culprits int4[]) language plpgsql
set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
  select a.verdicts, a.culprits into verdicts, culprits
    from @.apply(keys, tails, vals, actions, are_new, sinces, members, array[who], at - 1, 1::int8 << 62, '{o}') a;
  delete from @.hold where key = any(keys) and owner = who;
end $$;

-- Makes the portions of a large transaction the newest state, and returns its timestamp.
create function @.finish(who int8, began int8, at int8) returns int8 language plpgsql set jit = off as $$
declare
  newest int8 := @.take_turn();
begin
  if newest >= at or @.is_late(who, began, true, newest) then
    raise serialization_failure using message = 'a large transaction took over 2 minutes, or has lost its locks';
  end if;
  delete from @.holder where owner = who;
  newest := greatest(at, @.clock() << 18);
  update @.head set ts = newest;
  return newest;
end $$;

-- Deletes some of the rows of holds that have ended, and returns their number.
create function @.forget_holds(most int8) returns int8 language plpgsql set jit = off as $$
declare
  gone int8;
begin
  perform @.take_turn();
  delete from @.hold where ctid = any(array(select ctid from @.hold where owner not in (select owner from @.holder) limit most));
  get diagnostics gone = row_count;
  return gone;
end $$;

-- Keeps the state at a timestamp for half an hour, and returns whether it is still whole.
create function @.keep(at int8) returns bool language plpgsql as $$
begin
  perform @.take_turn();
  insert into @.pin select at, @.clock() + 1800000 from @.head where at between floor and ts
    on conflict (ts) do update set until = excluded.until;
  return found;
end $$;

-- Gives up the states that are older than `retention` milliseconds and have no pin. Returns the new floor.
create function @.raise_floor(retention int8) returns int8 language plpgsql as $$
begin
  perform @.take_turn();
  delete from @.pin where until not between @.clock() and @.clock() + 3600000;
  update @.head set floor = greatest(floor, least(ts - (retention << 18), (select min(ts) from @.pin)));
  return (select floor from @.head);
end $$;
