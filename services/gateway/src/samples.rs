//! Sample data for a repository to try things on.

use braid_boxed::boxed;
use braid_metadata::{BeginUpload, Service};
use braid_types::{Error, ObjectPath};
use braid_wire::{CommitBranch, Repository, UploadTarget};
use bytes::Bytes;

use crate::bound_service::BoundService;

/// The commit message that lakeFS uses for its samples.
const MESSAGE: &str = "Add sample data";

/// A file of the sample.
struct Sample {
    path: &'static str,
    content_type: &'static str,
    data: &'static [u8],
}

/// The samples, at the paths that lakeFS's tutorials read.
const SAMPLES: [Sample; 5] = [
    Sample { path: "README.md", content_type: "text/markdown", data: include_bytes!("samples/README.md") },
    Sample { path: "data/lakes.csv", content_type: "text/csv", data: include_bytes!("samples/lakes.csv") },
    Sample {
        path: "images/deepest-lakes.png",
        content_type: "image/png",
        data: include_bytes!("samples/images/deepest-lakes.png"),
    },
    Sample {
        path: "images/lakes-by-country.png",
        content_type: "image/png",
        data: include_bytes!("samples/images/lakes-by-country.png"),
    },
    Sample {
        path: "lakes.parquet",
        content_type: "application/vnd.apache.parquet",
        data: include_bytes!("samples/lakes.parquet"),
    },
];

/// Puts the samples onto the default branch of a fresh repository, and commits them.
#[boxed]
pub async fn add_samples(service: &BoundService, repository: &Repository) -> Result<(), Error> {
    for sample in &SAMPLES {
        let target = UploadTarget {
            path: ObjectPath::new(sample.path)?,
            content_type: sample.content_type.to_owned(),
            size: None,
        };
        let (repository, branch) = (repository.name.clone(), repository.default_branch.clone());
        service.put(BeginUpload { repository, branch, target }, Bytes::from_static(sample.data)).await?;
    }
    let commit = CommitBranch {
        repository: repository.name.clone(),
        branch: repository.default_branch.clone(),
        message: MESSAGE.to_owned(),
        metadata: [].into(),
        allow_empty: false,
        date: None,
    };
    service.call(Service::commit, commit).await?;
    Ok(())
}
