mod cached;
mod copies;
mod download;
mod erased;
mod file;
mod limited;
mod store;
mod upload;
