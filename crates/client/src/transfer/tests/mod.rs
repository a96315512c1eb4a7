mod cached;
mod download;
mod store;
mod upload;
