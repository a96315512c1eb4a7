"""What clients do to the table on one branch. Each step ends with a commit, and returns it."""

from dataclasses import replace

from .state import DAYS, Change, Kind, Row


class Writes:
    def __init__(self, branches, random):
        self.branches, self.table, self.random = branches, branches.table, random

    def commit(self, branch, *kinds, days=(), expiry=None, **fields):
        before = self.branches.state(branch)
        state = replace(before, **fields)
        state = replace(state, deleted=before.deleted | (before.rows - state.rows))
        if {Kind.COMPACT, Kind.DELETE} & set(kinds):
            cells = ((row, column) for row in state.rows for column in row.written)
            self.branches.erased |= {(row, column) for row, column in cells if column not in state.columns}
        changes = {Change(self.branches.next_step(), kind, frozenset(days), expiry) for kind in kinds}
        self.branches.lake.commit(branch)
        return self.branches.record(branch, state, changes)

    def new_rows(self, branch, day=None):
        """Returns a state that has only some new rows of one day."""
        state, first = self.branches.state(branch), 10 * self.branches.next_step()
        day, count = day or self.random.choice(DAYS), self.random.randint(2, 3)
        rows = (Row(n=n, key=n, day=day, written=tuple(state.columns)) for n in range(first, first + count))
        return replace(state, rows=frozenset(rows))

    def commit_rows(self, branch, new):
        rows = self.branches.state(branch).rows | new.rows
        return self.commit(branch, Kind.APPEND, days=[row.day for row in new.rows], rows=rows)

    def append(self, branch, day=None):
        """Finishes the write that is under way, or makes a whole one."""
        if branch in self.branches.unfinished:
            new, finish = self.branches.unfinished.pop(branch)
            finish()
        else:
            new = self.new_rows(branch, day)
            self.table.append(branch, self.branches.next_step(), new.arrow())
        return self.commit_rows(branch, new)

    def begin_write(self, branch):
        """Commits in the middle of a write, whose data file is not yet in the table."""
        new = self.new_rows(branch)
        self.branches.unfinished[branch] = new, self.table.begin_write(branch, new.arrow())
        return self.commit(branch)

    def some_row(self, branch, day):
        """Returns a row of this day, or of any."""
        return self.random.choice(sorted(row for row in self.branches.state(branch).rows if day in (None, row.day)))

    def update_row(self, branch, day=None):
        old = self.some_row(branch, day)
        return self.replace_row(branch, old, old.day)

    def move_row(self, branch, day=None, to=None):
        """Updates a row so that it changes its partition."""
        old = self.some_row(branch, day)
        return self.replace_row(branch, old, to or self.random.choice([other for other in DAYS if other != old.day]))

    def replace_row(self, branch, old, day):
        state, step = self.branches.state(branch), self.branches.next_step()
        new = old._replace(n=10 * step, day=day)
        self.table.update(branch, step, new, replace(state, rows={new}).arrow())
        return self.commit(branch, Kind.DELETE, days=[old.day, day], rows=state.rows - {old} | {new})

    def delete_row(self, branch, day=None):
        rows, row = self.branches.state(branch).rows, self.some_row(branch, day)
        self.table.delete(branch, self.branches.next_step(), f"day = '{row.day}' AND n = {row.n}")
        return self.commit(branch, Kind.DELETE, days=[row.day], rows=rows - {row})

    def split_off_day(self, branch, day):
        """Returns a day that has rows, and the rows of the other days."""
        rows = self.branches.state(branch).rows
        day = day or self.random.choice(sorted(rows)).day
        return day, frozenset(row for row in rows if row.day != day)

    def delete_day(self, branch, day=None):
        day, kept = self.split_off_day(branch, day)
        self.table.delete(branch, self.branches.next_step(), f"day = '{day}'")
        return self.commit(branch, Kind.DELETE, days=[day], rows=kept)

    def overwrite_day(self, branch, day=None):
        day, kept = self.split_off_day(branch, day)
        new = self.new_rows(branch, day)
        self.table.overwrite(branch, f"day = '{day}'", new.arrow())
        return self.commit(branch, Kind.DELETE, days=[day], rows=kept | new.rows)

    def change_schema(self, branch):
        columns, step = dict(self.branches.state(branch).columns), self.branches.next_step()
        how = self.random.choice(self.table.schema_changes) if columns else "add"
        column = step if how == "add" else self.random.choice(list(columns))
        old, columns[column] = columns.get(column), None if how == "drop" else f"c{step}"
        self.table.change_schema(branch, old, columns[column])
        kept = {column: name for column, name in columns.items() if name}
        return self.commit(branch, Kind.DROP_COLUMN if how == "drop" else Kind.EVOLVE, columns=kept)

    def repartition(self, branch):
        state = self.branches.state(branch)
        state = replace(state, is_partitioned=not state.is_partitioned)
        self.table.repartition(branch, state)
        return self.commit(branch, *self.table.repartitioning, is_partitioned=state.is_partitioned)

    def compact(self, branch):
        self.table.compact(branch)
        return self.commit(branch, Kind.COMPACT, days=DAYS)

    def checkpoint(self, branch):
        self.table.checkpoint(branch)
        return self.commit(branch, Kind.CHECKPOINT)

    def expire(self, branch):
        return self.commit(branch, Kind.EXPIRE, expiry=self.table.expire(branch))

    def expire_oldest(self, branch):
        return self.commit(branch, Kind.EXPIRE, expiry=self.table.expire(branch, keep=3))

    def vacuum(self, branch):
        self.table.vacuum(branch)
        return self.commit(branch, Kind.VACUUM)
