//! Exports that users trigger who may see only their own table.

use braid_client::Client;
use tempfile::TempDir;

use super::binary::Ended;
use super::server::{Key, Server};
use crate::lake::{commit, create_branch, create_lake, write};

/// It runs before a merge, so that the merge tells its result.
const ACTION: &str = "
name: export
on: {pre-merge: {branches: [main]}}
hooks: [{id: only, type: lua, properties: {script_path: export.lua}}]";

/// Exports a table at the commit that the merge makes, and returns the keys that were written.
const EXPORT: &str = "
    local function export(name)
      local event = {repository_id = 'lake', branch_id = 'main', commit_id = action.prepared_commit_id}
      local keys = {}
      local options = {export_base_uri = 's3://out', writer = function(_, key) keys[#keys + 1] = key end}
      require('lakefs/catalogexport/symlink_exporter').export_s3({}, '_lakefs_tables/' .. name .. '.yaml', event, options)
      return table.concat(keys, ' ')
    end
";

/// A lake with the tables `finance/` and `staff/`, and a branch on which the first has a new partition.
struct Lake {
    server: Server,
    admin: Client,
    /// The key of a reader of `main` alone.
    reader: Key,
    /// The key of a writer of `finance/`.
    team: Key,
    _data: TempDir,
}

impl Lake {
    async fn with_script(script: &str) -> Self {
        let data = tempfile::tempdir().unwrap();
        let (server, key) = Server::first(data.path()).await;
        let admin = key.client(&server);
        create_lake(&admin).await;
        for name in ["finance", "staff"] {
            let descriptor = format!("{{name: {name}, type: hive, path: {name}, partition_columns: [day]}}");
            write(&admin, "main", &format!("_lakefs_tables/{name}.yaml"), &descriptor).await;
            write(&admin, "main", &format!("{name}/day=1/a"), "1").await;
        }
        write(&admin, "main", "_lakefs_actions/export.yaml", ACTION).await;
        write(&admin, "main", "export.lua", &format!("{EXPORT}{script}")).await;
        commit(&admin, "main").await.unwrap();
        create_branch(&admin, "side", "main").await;
        write(&admin, "side", "finance/day=2/a", "2").await;
        commit(&admin, "side").await.unwrap();

        let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
        let user = |name: &str, grant: &str| {
            run(&format!("user create {name} --role none")).ok();
            run(&format!("grant {grant} --repo lake --user {name}")).ok();
            let made = run(&format!("user key create {name} -o json")).json();
            let text = |field: &str| made[0][field].as_str().unwrap().to_owned();
            Key { id: text("access_key_id"), secret: text("secret_access_key") }
        };
        let (team, reader) = (user("team", "writer --path finance/"), user("reader", "reader --ref main"));
        Self { server, admin, reader, team, _data: data }
    }

    /// Returns what a user is shown of the newest run of hooks.
    fn newest_run(&self, user: &Key) -> String {
        let runs = user.run(&self.server, &["check", "list", "lake", "-o", "json"]).json();
        let run = format!("braid://lake/{}", runs[0]["id"].as_str().unwrap());
        user.run(&self.server, &["check", "show", &run, "-o", "json"]).stdout
    }

    fn merge(&self) -> Ended {
        self.team.run(&self.server, &["merge", "braid://lake/side", "main"])
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_team_of_a_table_exports_it_without_access_to_descriptors_or_other_tables() {
    let script = "
        local lakefs, extractor = require('lakefs'), require('lakefs/catalogexport/table_extractor')
        assert(#extractor.list_table_descriptor_entries(lakefs, 'lake', 'main') == 2)
        local find = require('lakefs/catalogexport/delta_exporter').changed_table_defs
        local changed = find({'finance', 'staff'}, '_lakefs_tables', 'lake', 'main', 'side')
        assert(table.concat(changed, ' ') == 'finance')
        assert(string.match(export('finance'), '/finance/day=2/symlink.txt$'))";
    Box::pin(Lake::with_script(script)).await.merge().ok();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hook_that_reads_descriptors_reaches_nothing_else_that_its_user_may_not() {
    let script = "
        local lakefs = require('lakefs')
        assert(lakefs.get_object('lake', 'main', '_lakefs_tables/staff.yaml') == 200)
        assert(lakefs.get_object('lake', 'main', 'staff/day=1/a') ~= 200)
        assert(lakefs.get_object('lake', 'main', '_lakefs_tables/../staff/day=1/a') ~= 200)
        assert(lakefs.list_objects('lake', 'main', '', 'staff/') ~= 200)
        assert(not pcall(export, 'staff'))";
    Box::pin(Lake::with_script(script)).await.merge().ok();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_user_is_not_told_what_a_hook_has_read_for_its_authors() {
    let script =
        "error(select(2, require('lakefs').get_object('lake', 'main', '_lakefs_tables/staff.yaml')))";
    let lake = Box::pin(Lake::with_script(script)).await;
    let refused = lake.merge();
    assert!(refused.stderr.contains("data that the user may not read"), "{refused:?}");
    assert!(!refused.stderr.contains("partition_columns"), "{refused:?}");
    let error = crate::lake::merge(&lake.admin, "side", "main").await.unwrap_err();
    assert!(error.message().contains("partition_columns"), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_a_hook_has_read_on_another_ref_is_shown_only_to_its_user_and_to_readers_of_that_ref() {
    let script =
        "error('found ' .. select(2, require('lakefs').get_object('lake', 'side', 'finance/day=2/a')))";
    let lake = Box::pin(Lake::with_script(script)).await;
    lake.merge();
    assert!(lake.newest_run(&lake.team).contains("found 2"));
    let shown = lake.newest_run(&lake.reader);
    assert!(shown.contains("what else the check read") && !shown.contains("found 2"), "{shown}");
}
