//! Writing the content of files. The first step checks what it can, and the second decides.

use std::io;

use axum::body::{Body, HttpBody};
use axum::response::IntoResponse;
use braid_metadata::{FileAddress, FilesRequests, Rewrite, Service, WriteFile, rewrite_file, write_file};
use braid_objects::Source;
use braid_types::{Code, Error};
use futures::TryStreamExt;
use http::StatusCode;

use super::error::Exception;
use super::location::Location;
use super::status::{FILE_MODE, MODIFIED};
use super::{Answer, Call, boolean};

fn source(body: Body) -> Source {
    let length = body.size_hint().exact();
    Source::new(body.into_data_stream().map_err(io::Error::other), length)
}

/// Data that cannot be written is no bad argument, which Hadoop would throw unchecked.
fn failed_write(error: Error) -> Exception {
    if error.code() == Code::InvalidArgument { Exception::io(error.message()) } else { error.into() }
}

impl Call {
    pub(super) async fn create(&self, body: Body) -> Answer {
        let flags = self.query.flags(
            "createflag",
            &["CREATE", "OVERWRITE", "SYNC_BLOCK", "LAZY_PERSIST", "NO_LOCAL_WRITE", "NEW_BLOCK"],
        )?;
        let request = WriteFile {
            at: self.location.to_make()?,
            overwrite: flags.contains(&"OVERWRITE") || self.query.switch("overwrite")?.unwrap_or(false),
            parents: self.query.switch("createparent")?.unwrap_or(true),
            attributes: self.new_attributes(FILE_MODE)?,
        };
        if !self.is_second_step()? {
            if flags.contains(&"OVERWRITE") && !flags.contains(&"CREATE") {
                self.status().await?;
            }
            self.service.call(Service::check_write_file, request).await?;
            return self.redirect(self.second_step(&[])?);
        }
        write_file(&self.service.service, &self.service.caller, request, source(body))
            .await
            .map_err(failed_write)?;
        Ok(StatusCode::CREATED.into_response())
    }

    pub(super) async fn append(&self, body: Body) -> Answer {
        let at = self.location.on_branch()?;
        if !self.is_second_step()? {
            self.service.call(Service::check_file_access, at).await?;
            self.service.call(Service::read_object, self.location.object()?).await?.refuse_erased()?;
            return self.redirect(self.second_step(&[])?);
        }
        self.rewrite(at, Rewrite::Append(source(body))).await.map_err(failed_write)?;
        Ok(().into_response())
    }

    pub(super) async fn concat(&self) -> Answer {
        let at = self.location.on_branch()?;
        let parts =
            self.query.required("sources")?.split(',').map(|path| Location::of_path(path)?.beside(&at));
        let parts = parts.collect::<Result<_, Exception>>()?;
        self.rewrite(at, Rewrite::Concat(parts)).await?;
        Ok(().into_response())
    }

    pub(super) async fn truncate(&self) -> Answer {
        self.query.required("newlength")?;
        let length = self.query.number("newlength")?.unwrap_or_default();
        self.rewrite(self.location.on_branch()?, Rewrite::Truncate(length)).await?;
        Ok(boolean(true))
    }

    async fn rewrite(&self, at: FileAddress, how: Rewrite) -> Result<(), Error> {
        let rewritten = rewrite_file(&self.service.service, &self.service.caller, at, how, MODIFIED).await;
        rewritten.map_err(|error| match error.code() {
            Code::PreconditionFailed if !error.may_have_happened() => self.location.error(
                error.code(),
                &format!("was changed by another writer, and this change was not made: {error}"),
            ),
            _ => error,
        })
    }
}
