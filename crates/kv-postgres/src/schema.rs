//! Creating and checking the schema, and the settings of the server.

use crate::{connection::Connection, database::Database, failure::Failure};
use braid_kv::KvError;
use braid_kv::backend::LOGICAL_BITS;
use braid_types::Random;
use tokio_postgres::types::Type;

const SQL: &str = include_str!("schema.sql");
const VERSION: u32 = 1;
const OLDEST_SERVER: i32 = 14;

/// What the database has under the name of the schema.
enum Found {
    Nothing,
    Schema,
    Store,
}

/// Returns the id of the store, which is created if it does not exist.
pub(crate) async fn open(
    database: &Database,
    connection: &Connection,
    random: &dyn Random,
) -> Result<String, KvError> {
    let creation = match inspect(database, connection).await? {
        Found::Store => return id_of(database, connection).await,
        Found::Schema => String::new(),
        Found::Nothing => format!("create schema {};", database.schema),
    };
    let (schema, id) = (&database.schema, hex::encode(random.bytes::<16>()));
    let tables = SQL.replace('@', schema);
    let statements = format!(
        "{creation}\n{tables}\ninsert into {schema}.head values ({VERSION}, '{id}', {schema}.clock() << {LOGICAL_BITS}, 0)"
    );
    if let Err(Failure { error, .. }) = connection.write("upkeep", &statements).await
        // Another process may have been first.
        && !matches!(inspect(database, connection).await?, Found::Store)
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
    id_of(database, connection).await
}

async fn inspect(database: &Database, connection: &Connection) -> Result<Found, KvError> {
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
        (_, true) => Found::Store,
        (true, false) => Found::Schema,
        (false, false) => Found::Nothing,
    })
}

async fn id_of(database: &Database, connection: &Connection) -> Result<String, KvError> {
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
        Some((VERSION, id)) => Ok(id),
        Some((found, _)) => Err(KvError::Cluster {
            cause: format!(
                "the schema '{}' has version {found}, and this release of Braid knows only version {VERSION}: use a newer release",
                database.uri.schema
            ),
        }),
        None => Err(unusable("its table 'head' has no version")),
    }
}

/// Returns the OIDs of the database and of a table. A standby has the same, but a clone by template or by dump rarely does.
pub(crate) async fn read_birthmark(database: &Database, connection: &Connection) -> Result<String, KvError> {
    let statement = "select format('%s/%s', d.oid, c.oid) from pg_database d, pg_class c join pg_namespace n on n.oid = c.relnamespace \
        where d.datname = current_database() and n.nspname = $1 and c.relname = 'latest'";
    let rows = connection
        .read("upkeep", statement, &[(&database.uri.schema, Type::NAME)])
        .await
        .map_err(|failure| failure.error)?;
    Ok(rows.first().ok_or_else(crate::reads::malformed)?.get(0))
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
