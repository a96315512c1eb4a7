//! The table of requests: the handler of each, and how it is run.

use std::collections::BTreeMap;

use braid_preview::Table;
use braid_service::extend::Permissions;
use braid_service::{Batches, call, requests};
use braid_tables::{Namespace, TableSummary};
use braid_wire as wire;
use bytes::Bytes;

use crate::access::TableGrant;
use crate::messages::{
    CommitTables, CreateTable, DropNamespace, DropTable, GetNamespace, GetTable, ListTables, LoadedTable,
    OpenTableFile, RenameTable, WriteNamespace,
};
use crate::object::TableObject;
use crate::rows::{self, ReadRows};
use crate::{commits, creation, namespaces, reads, usage};

requests! {
    trait TablesRequests;

    commit_tables(request: CommitTables) -> Vec<LoadedTable> = commits::commit_tables,
        change(call!("grpc.table.commit_tables", request.repository()).long().cpu_bound());
    drop_table(request: DropTable) -> () = commits::drop_table,
        change(call!("grpc.table.drop_table", request.repository()));
    rename_table(request: RenameTable) -> () = commits::rename_table,
        change(call!("grpc.table.rename_table", request.repository()));

    create_table(request: CreateTable) -> LoadedTable = creation::create_table,
        change(call!("grpc.table.create_table", request.repository()).long().cpu_bound());

    list_namespaces(request: ListTables) -> Vec<Namespace> = namespaces::list_namespaces,
        read(call!("grpc.table.list_namespaces", request.at.warehouse.repository).scan());
    get_namespace(request: GetNamespace) -> BTreeMap<String, String> = namespaces::get_namespace,
        read(call!("grpc.table.get_namespace", request.warehouse.repository));
    create_namespace(request: WriteNamespace) -> () = namespaces::create_namespace,
        change(call!("grpc.table.create_namespace", request.at.warehouse.repository));
    update_namespace(request: WriteNamespace) -> Vec<String> = namespaces::update_namespace,
        change(call!("grpc.table.update_namespace", request.at.warehouse.repository));
    drop_namespace(request: DropNamespace) -> () = namespaces::drop_namespace,
        change(call!("grpc.table.drop_namespace", request.0.warehouse.repository));

    list_tables(request: ListTables) -> Vec<TableSummary> = reads::list_tables,
        read(call!("grpc.table.list_tables", request.at.warehouse.repository).scan());
    get_table(request: GetTable) -> TableSummary = reads::get_table,
        read(call!("grpc.table.get_table", request.warehouse.repository));
    load_table(request: GetTable) -> LoadedTable = reads::load_table,
        read(call!("grpc.table.load_table", request.warehouse.repository));
    open_table_file(request: OpenTableFile) -> TableObject = reads::open_table_file;
    check_table_deletes(request: (TableGrant, Vec<String>)) -> () = reads::check_table_deletes;

    diff_rows(request: wire::DiffRows) -> Batches<wire::RowDiffProgress> = rows::handlers::diff_rows,
        stream_messages(call!(DIFF_ROWS, request.repository));
    read_rows(request: ReadRows) -> Table = rows::handlers::read_rows,
        read(call!("grpc.row.read_rows", request.repository).unrepeated().cpu_bound());
    read_pdf(request: wire::StatObject) -> Bytes = rows::handlers::read_pdf,
        read(call!("grpc.row.read_pdf", request.repository).unrepeated().cpu_bound());

    get_usage(request: wire::GetUsage) -> wire::Usage = usage::get_usage,
        read(call!(GET_USAGE, request.repository).scan());
    stream_usage(request: wire::StreamUsage) -> Batches<wire::PrefixUsage> = usage::stream_usage,
        stream(call!(STREAM_USAGE, request.repository).scan());
}
