mod cached;
mod copies;
mod download;
mod store;
mod upload;
