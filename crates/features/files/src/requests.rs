//! The table of requests: the handler of each, and how it is run.

use braid_service::extend::Permissions;
use braid_service::{
    Batches, EditFile, FileAddress, ObjectData, ReadVersion, ReopenFile, WriteFile, call, requests,
};
use braid_wire as wire;

use crate::{content, handlers, uploads};

requests! {
    trait FilesRequests;

    check_write_file(request: WriteFile) -> () = content::check_write_file,
        read(call!("grpc.file_system.check_write_file", request.at.repository));
    reopen_file(request: ReopenFile) -> ObjectData = content::reopen_file,
        read(call!("grpc.file_system.reopen_file", request.0.repository).scan());
    read_version(request: ReadVersion) -> ObjectData = content::read_version,
        read(call!("grpc.file_system.read_version", request.0.repository));

    get_file_status(request: wire::GetFileStatus) -> wire::FileStatus = handlers::get_file_status,
        read(call!(GET_FILE_STATUS, request.repository));
    get_file_status_with_arrival(request: wire::GetFileStatus) -> wire::FileStatus = handlers::get_file_status_with_arrival,
        read(call!(GET_FILE_STATUS, request.repository));
    list_directory(request: wire::ListDirectory) -> Batches<wire::FileStatus> = handlers::list_directory,
        stream(call!(LIST_DIRECTORY, request.repository).scan());
    count_files(request: wire::CountFiles) -> wire::FileCounts = handlers::count_files,
        read(call!(COUNT_FILES, request.repository).scan());
    create_file(request: wire::CreateFile) -> wire::Object = handlers::create_file,
        write_self_confirming(call!(CREATE_FILE, request.repository));
    make_directory(request: wire::MakeDirectory) -> () = handlers::make_directory,
        write_self_confirming(call!(MAKE_DIRECTORY, request.repository));
    rename_path(request: wire::RenamePath) -> () = handlers::rename_path,
        write_self_confirming(call!(RENAME_PATH, request.repository));
    delete_path(request: wire::DeletePath) -> bool = handlers::delete_path,
        write_self_confirming(call!(DELETE_PATH, request.repository));
    edit_file(request: EditFile) -> () = handlers::edit_file,
        write_self_confirming(call!("grpc.file_system.edit_file", request.at.repository));
    check_file_access(request: FileAddress) -> () = handlers::check_file_access,
        read(call!("grpc.file_system.check_file_access", request.repository));

    apply_files(request: wire::ApplyFiles) -> Vec<wire::ApplyResult> = uploads::apply_files,
        write_self_confirming(call!(APPLY_FILES, request.repository()));
    prepare_append(request: wire::PrepareAppend) -> wire::Link = uploads::prepare_append;
    prepare_copy(request: wire::PrepareCopy) -> wire::Link = uploads::prepare_copy;
    presign_file(request: wire::PresignFile) -> wire::Download = uploads::presign_file,
        read(call!(PRESIGN_FILE, request.repository));
}
