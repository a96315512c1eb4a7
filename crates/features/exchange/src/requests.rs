//! The table of requests: the handler of each, and how it is run.

use braid_service::{Batches, call, requests};
use braid_wire as wire;

use crate::{dump, import};

requests! {
    trait ExchangeRequests;

    dump_refs(request: wire::DumpRefs) -> Batches<wire::DumpEvent> = dump::dump_refs,
        stream(call!(DUMP_REFS, request.repository));
    restore_refs(request: wire::RestoreRefs) -> Batches<wire::RestoreEvent> = dump::restore_refs;

    start_import(request: wire::StartImport) -> wire::Import = import::handlers::start_import;
    start_prefix_import(request: wire::StartImport) -> wire::Import = import::handlers::start_prefix_import;
    start_inventory_import(request: wire::StartInventoryImport) -> wire::Import = import::handlers::start_inventory_import;
    get_import(request: wire::GetImport) -> wire::Import = import::handlers::get_import,
        read(call!(GET_IMPORT, request.repository).acknowledging());
    list_imports(request: wire::ListImports) -> wire::Page<wire::Import> = import::handlers::list_imports,
        read(call!(LIST_IMPORTS, request.repository));
    cancel_import(request: wire::CancelImport) -> wire::Import = import::handlers::cancel_import,
        write(call!(CANCEL_IMPORT, request.repository));
}
