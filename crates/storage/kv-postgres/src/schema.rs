//! Creating, checking and migrating the schema, and the settings of the server.

use crate::{connection::Connection, database::Database, failure::Failure};
use braid_kv::KvError;
use braid_types::Random;
use std::time::Duration;
use tokio_postgres::types::Type;

const CREATE: &str = include_str!("schema/create.sql");
const FROM_VERSION_1: &str = include_str!("schema/from_version_1.sql");
const SCHEMA: &str = include_str!("schema/schema.sql");
pub(crate) const VERSION: u32 = 2;
const OLDEST_SERVER: i32 = 14;

/// The migration deletes the marks of the keys that were deleted in the last minutes, of which there may be millions.
const MIGRATION_TIME: Duration = Duration::from_secs(600);

/// What the database has under the name of the schema.
enum SchemaState {
    Nothing,
    Schema,
    Store,
}

/// Returns whether the schema has Braid's tables.
pub(crate) async fn exists(database: &Database, connection: &Connection) -> Result<bool, KvError> {
    Ok(matches!(inspect(database, connection).await?, SchemaState::Store))
}

/// Creates the store if it does not exist.
pub(crate) async fn create(
    database: &Database,
    connection: &Connection,
    random: &dyn Random,
) -> Result<(), KvError> {
    let creation = match inspect(database, connection).await? {
        SchemaState::Store => return Ok(()),
        SchemaState::Schema => "",
        SchemaState::Nothing => "create schema @;",
    };
    let (schema, id) = (&database.schema, hex::encode(random.bytes::<16>()));
    let statements = format!("{creation}\n{CREATE}\n{SCHEMA}\ninsert into @.head values ({VERSION}, '{id}')")
        .replace('@', schema);
    if let Err(Failure { error, .. }) = connection.write("upkeep", &statements).await
        // Another process may have been first.
        && !exists(database, connection).await?
    {
        let KvError::Cluster { cause } = error else { return Err(error) };
        let (name, user) = (&database.uri.schema, &database.uri.user);
        return Err(KvError::Cluster {
            cause: format!(
                "cannot create Braid's tables in the schema '{name}': {cause}; have an administrator run `create schema {schema} \
                 authorization \"{user}\"`, or choose another with 'schema=NAME'"
            ),
        });
    }
    Ok(())
}

/// Fails if a migration could not begin now. Release 0.6 can go on afterwards, even in a database that publishes all tables.
pub(crate) async fn check_migration(database: &Database) -> Result<(), KvError> {
    let statements = "set local lock_timeout = '500ms'; lock table @.answer, @.latest, @.past, @.pin, @.hold, @.holder; \
        alter table @.head replica identity full";
    change_version_1(database, statements).await
}

/// Raises version 1 in one transaction, so that a process which is killed leaves one version or the other.
pub(crate) async fn migrate(database: &Database) -> Result<(), KvError> {
    change_version_1(database, &format!("{FROM_VERSION_1}\n{SCHEMA}\nupdate @.head set version = {VERSION}"))
        .await
}

/// Runs statements in a writer's turn, unless another process has raised the schema.
async fn change_version_1(database: &Database, statements: &str) -> Result<(), KvError> {
    let connection = database.connect().await?.waiting_up_to(MIGRATION_TIME);
    if !database.is_outdated() {
        return Ok(());
    }
    let statements = format!("select @.take_turn(); {statements}").replace('@', &database.schema);
    let changed = connection.write("upkeep", &statements).await;
    database.follow(&connection).await?;
    database.drop_connections();
    match changed {
        Err(Failure { error, .. }) if database.is_outdated() => {
            let what = format!("cannot change the tables in the schema '{}'", database.uri.schema);
            Err(match error {
                KvError::Unavailable { cause } => KvError::Unavailable {
                    cause: format!(
                        "{what}, which must wait for pg_dump and other long transactions on them: {cause}"
                    ),
                },
                KvError::Cluster { cause } => {
                    KvError::Cluster { cause: format!("{what}, which Braid's user must own: {cause}") }
                }
                other => other,
            })
        }
        _ => Ok(()),
    }
}

async fn inspect(database: &Database, connection: &Connection) -> Result<SchemaState, KvError> {
    let statement = "select current_setting('server_version_num')::int4 / 10000, exists (select from pg_namespace where nspname = $1), \
        exists (select from pg_tables where schemaname = $1 and tablename = 'head')";
    let rows = connection
        .read("upkeep", statement, &[(&database.uri.schema, Type::NAME)])
        .await
        .map_err(|failure| failure.error)?;
    let row = rows.first().ok_or_else(crate::reads::malformed)?;
    let version: i32 = row.get(0);
    if version < OLDEST_SERVER {
        let cause = format!(
            "PostgreSQL at {} has version {version}, and Braid needs {OLDEST_SERVER} or newer",
            connection.server()
        );
        return Err(KvError::Cluster { cause });
    }
    Ok(match (row.get(1), row.get(2)) {
        (_, true) => SchemaState::Store,
        (true, false) => SchemaState::Schema,
        (false, false) => SchemaState::Nothing,
    })
}

/// Returns the version of the schema, and the id of the store.
pub(crate) async fn read_head(
    database: &Database,
    connection: &Connection,
) -> Result<(u32, String), KvError> {
    let unusable = |cause: &str| KvError::Cluster {
        cause: format!(
            "the schema '{}' is not Braid's, or not this user's: {cause}; choose another with 'schema=NAME'",
            database.uri.schema
        ),
    };
    let statement = format!("select version::int4, id::text from {}.head", database.schema);
    let rows = connection.read("upkeep", &statement, &[]).await.map_err(|failure| match failure.error {
        KvError::Cluster { cause } => unusable(&cause),
        other => other,
    })?;
    let [row] = &rows[..] else { return Err(unusable("its table 'head' does not have one row")) };
    match row.try_get(0).map(i32::cast_unsigned).ok().zip(row.try_get(1).ok()) {
        Some((version @ 1..=VERSION, id)) => Ok((version, id)),
        Some((found, _)) => Err(KvError::Cluster {
            cause: format!(
                "the schema '{}' has version {found}, and this release of Braid knows only versions up to {VERSION}: use a newer release",
                database.uri.schema
            ),
        }),
        None => Err(unusable("its table 'head' has no version")),
    }
}

/// Returns the identifier of the system, and the OIDs of the database and of a table. A standby has the same, but no clone by
/// template or by dump.
pub(crate) async fn read_birthmark(database: &Database, connection: &Connection) -> Result<String, KvError> {
    let read = async |statement, parameters| {
        let rows = connection.read("upkeep", statement, parameters).await.map_err(|failure| failure.error)?;
        rows.first().map(|row| row.get::<_, String>(0)).ok_or_else(crate::reads::malformed)
    };
    let system = match read("select system_identifier::text from pg_control_system()", &[]).await {
        // A managed service may forbid the function.
        Err(KvError::Cluster { .. }) => String::new(),
        system => system?,
    };
    let statement = "select format('%s/%s', d.oid, c.oid) from pg_database d, pg_class c join pg_namespace n on n.oid = c.relnamespace \
        where d.datname = current_database() and n.nspname = $1 and c.relname = 'head'";
    let parameters = [(&database.uri.schema as _, Type::NAME)];
    Ok(format!("{system}/{}", read(statement, &parameters).await?))
}

/// Returns a sentence for each setting of the server that can lose acknowledged commits.
pub(crate) async fn warnings(connection: &Connection) -> Result<Vec<String>, Failure> {
    const RISKS: [&str; 3] = [
        "PostgreSQL has fsync=off, so a crash of its machine can lose acknowledged commits and damage the database",
        "PostgreSQL has full_page_writes=off, so a crash of its machine can damage the database, unless its storage writes whole pages",
        "PostgreSQL has no synchronous standby (synchronous_standby_names is empty), so a lost disk or a fail-over loses acknowledged \
         commits, unless its storage is replicated",
    ];
    let statement = "select not current_setting('fsync')::bool, not current_setting('full_page_writes')::bool, \
        current_setting('synchronous_standby_names') = ''";
    let rows = connection.read("upkeep", statement, &[]).await?;
    let applies = |column: usize| rows.first().is_some_and(|row| row.get(column));
    Ok(RISKS
        .iter()
        .enumerate()
        .filter(|(column, _)| applies(*column))
        .map(|(_, risk)| (*risk).to_owned())
        .collect())
}
