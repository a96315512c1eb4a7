mod cached;
mod copies;
mod download;
mod file;
mod store;
mod upload;
