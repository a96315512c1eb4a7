//! Reading the tables of another program, with the same addresses, passwords and TLS as the store.

use crate::{connection::Connection, uri::PostgresUri};
use braid_boxed::boxed;
use braid_kv::KvError;
use std::time::Duration;
use tokio_postgres::types::{ToSql, Type};

/// The statement may read a whole table.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1800);

/// Runs one statement on a new connection to the primary, and returns its rows. Its parameters are `bytea[]`, and its columns `bytea`.
#[boxed]
pub async fn read_foreign_rows(
    uri: &PostgresUri,
    statement: &str,
    lists: &[Vec<Vec<u8>>],
) -> Result<Vec<Vec<Vec<u8>>>, KvError> {
    let mut opened = Err(KvError::Unavailable { cause: format!("{uri} names no host") });
    for server in &uri.servers {
        if opened.is_err() {
            opened = Connection::open(uri, server).await;
        }
    }
    let connection = opened?.waiting_up_to(ANSWER_TIMEOUT);
    let parameters: Vec<_> =
        lists.iter().map(|list| (list as &(dyn ToSql + Sync), Type::BYTEA_ARRAY)).collect();
    let rows = connection.read("read", statement, &parameters).await.map_err(|failure| failure.error)?;
    let columns = |row: &tokio_postgres::Row| (0..row.len()).map(|index| row.try_get(index)).collect();
    let rows: Result<_, tokio_postgres::Error> = rows.iter().map(columns).collect();
    rows.map_err(|error| KvError::Unavailable {
        cause: format!("PostgreSQL at {}: {error}", connection.server()),
    })
}
