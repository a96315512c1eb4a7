-- The two tables that a new store begins with. `from_version_1.sql` makes them from those of release 0.6, and `schema.sql` goes on
-- from either. `@` stands for the schema's name.

create table @.head (version int4 not null, id text primary key);

create table @.base (
  key bytea primary key,
  tail bytea,
  value bytea,
  ts int8 not null,
  has_versions bool not null default false,
  deleted int8
) with (fillfactor = 80, autovacuum_vacuum_scale_factor = 0.05);
-- Compression would take most of the turn of a large transaction.
alter table @.base alter value set storage external;
