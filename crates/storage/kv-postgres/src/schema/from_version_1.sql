-- Turns version 1 of the schema into the tables of `create.sql`. The newest values stay where they are, so the time does not depend
-- on their number. Earlier states end. `@` stands for the schema's name, and the caller holds the writers' lock.

-- Readers lock the view first, and `head` through it.
lock table @.answer, @.latest, @.past, @.pin, @.hold, @.holder;
select set_config('braid.newest', ts::text, true) from @.head;

drop function @.read, @.scan, @.state, @.old_value, @.write, @.write_portion, @.apply, @.finish, @.forget_holds, @.keep,
  @.raise_floor, @.is_late, @.owner_of, @.take_turn;
drop view @.answer;
drop function @.clock;
drop table @.past, @.pin, @.hold, @.holder;

alter table @.head drop ts, drop floor, add primary key (id), replica identity default, reset (fillfactor);

delete from @.latest where dead is not null;
alter table @.latest drop touched, drop dead, add has_versions bool not null default false, add deleted int8;
alter table @.latest rename to base;
alter table @.base rename constraint latest_pkey to base_pkey;
