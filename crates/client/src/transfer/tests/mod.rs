mod cached;
mod copies;
mod download;
mod erased;
mod file;
mod store;
mod upload;
