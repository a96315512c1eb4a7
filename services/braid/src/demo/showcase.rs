//! A small repository for the pages: tables, pictures, a protected branch with checks, and a pull request to review.

use braid_gateway::{BoundService, add_samples};
use braid_metadata::{BeginUpload, ReviewRequests, Service};
use braid_types::{Code, Error, ObjectPath, RepositoryName, content_type};
use braid_wire::{
    CommitBranch, CreateBranch, CreatePullRequest, CreateRepository, CreateTag, Merge, MergeStrategy,
    SetBranchProtection, SetChecks, UploadTarget,
};

/// The name, the continent and the greatest depth in metres.
const LAKES: [(&str, &str, u32); 8] = [
    ("Baikal", "Asia", 1642),
    ("Tanganyika", "Africa", 1470),
    ("Caspian Sea", "Asia", 1025),
    ("Malawi", "Africa", 706),
    ("Issyk-Kul", "Asia", 668),
    ("Great Slave", "North America", 614),
    ("Crater", "North America", 594),
    ("Matano", "Asia", 590),
];

/// A depth that the first version has wrong, and its value there.
const TYPO: (&str, &str) = ("1470", "1740");

const CHECKS: &str = "checks:
  - {name: schemas, branches: [main], type: parquet_schema}
  - {name: images-only-grow, branches: [main], type: append_only, paths: [images/]}
  - {name: reviewed, branches: [main], type: approvals, count: 1}
";

struct Showcase<'a> {
    service: &'a BoundService,
    name: RepositoryName,
}

/// Creates the repository `lakes`, unless an earlier run has.
pub(super) async fn create(service: &BoundService) -> Result<(), Error> {
    let create = CreateRepository { name: "lakes".parse()?, storage_namespace: None, default_branch: None };
    let repository = match service.call(Service::create_repository, create).await {
        Err(error) if error.code() == Code::RepositoryExists => return Ok(()),
        created => created?,
    };
    add_samples(service, &repository).await?;
    let showcase = Showcase { service, name: repository.name };
    showcase.first_version().await?;
    showcase.proposal().await?;
    showcase.guard_main().await
}

impl Showcase<'_> {
    async fn first_version(&self) -> Result<(), Error> {
        self.branch("ranking").await?;
        self.put("ranking", "ranking/deepest.csv", table(5, false).replace(TYPO.0, TYPO.1)).await?;
        self.commit("ranking", "Rank the five deepest lakes").await?;
        self.put("ranking", "ranking/deepest.svg", chart(5)).await?;
        self.commit("ranking", "Draw the ranking").await?;
        self.put(
            "main",
            "data/units.json",
            r#"{"area_km2":"square kilometres","greatest_depth_m":"metres"}"#.to_owned(),
        )
        .await?;
        self.commit("main", "Describe the units").await?;
        let merge = Merge {
            repository: self.name.clone(),
            source: "ranking".parse()?,
            destination: "main".parse()?,
            strategy: MergeStrategy::Refuse,
            message: None,
            metadata: [].into(),
            squash: false,
            allow_empty: false,
            choices: Vec::new(),
        };
        self.service.call(Service::merge, merge).await?;
        let tag =
            CreateTag { repository: self.name.clone(), name: "v1".parse()?, reference: "main".parse()? };
        self.service.call(Service::create_tag, tag).await.map(drop)
    }

    async fn proposal(&self) -> Result<(), Error> {
        self.branch("top-eight").await?;
        self.put("top-eight", "ranking/deepest.csv", table(8, true)).await?;
        self.put("top-eight", "ranking/deepest.svg", chart(8)).await?;
        self.commit("top-eight", "Rank eight lakes, with their continents").await?;
        let pull = CreatePullRequest {
            repository: self.name.clone(),
            title: "Rank eight lakes, with their continents".to_owned(),
            description:
                "Adds three lakes and the column `continent`, and corrects a depth. `main` needs **one approval** before a merge."
                    .to_owned(),
            source: "top-eight".parse()?,
            destination: "main".parse()?,
        };
        self.service.call(Service::create_pull_request, pull).await.map(drop)
    }

    async fn guard_main(&self) -> Result<(), Error> {
        let mut checks = SetChecks::new(self.name.clone());
        (checks.replace_document, checks.document) = (true, CHECKS.to_owned());
        self.service.call(Service::set_checks, checks).await?;
        let protect = SetBranchProtection {
            repository: self.name.clone(),
            patterns: vec!["main".to_owned()],
            if_revision: None,
        };
        self.service.call(Service::set_branch_protection, protect).await.map(drop)
    }

    async fn branch(&self, name: &str) -> Result<(), Error> {
        let branch = CreateBranch {
            repository: self.name.clone(),
            name: name.parse()?,
            source: "main".parse()?,
            hidden: false,
        };
        self.service.call(Service::create_branch, branch).await.map(drop)
    }

    async fn put(&self, branch: &str, path: &str, text: String) -> Result<(), Error> {
        let content_type = content_type::by_path(path).unwrap_or_default().to_owned();
        let target = UploadTarget { path: ObjectPath::new(path)?, content_type, size: None };
        self.service
            .put(BeginUpload { repository: self.name.clone(), branch: branch.parse()?, target }, text.into())
            .await
            .map(drop)
    }

    async fn commit(&self, branch: &str, message: &str) -> Result<(), Error> {
        self.service
            .call(Service::commit, CommitBranch::new(self.name.clone(), branch.parse()?, message))
            .await
            .map(drop)
    }
}

fn table(lakes: usize, has_continents: bool) -> String {
    let line = |name: &str, depth: &str, continent: &str| match has_continents {
        true => format!("{name},{depth},{continent}\n"),
        false => format!("{name},{depth}\n"),
    };
    let rows =
        LAKES[..lakes].iter().map(|(name, continent, depth)| line(name, &depth.to_string(), continent));
    [line("lake", "depth_m", "continent")].into_iter().chain(rows).collect()
}

fn chart(lakes: usize) -> String {
    let bars = LAKES[..lakes].iter().zip((20..).step_by(24)).map(|((name, _, depth), y)| {
        format!(
            r##"<text x="100" y="{}" text-anchor="end">{name}</text><rect x="110" y="{y}" width="{}" height="16" rx="3" fill="#0b6e75"/>"##,
            y + 13,
            depth / 6
        )
    });
    format!(
        r##"<svg xmlns="http://www.w3.org/2000/svg" width="400" height="224" font-family="sans-serif" font-size="13"><rect width="400" height="224" fill="#fff"/>{}</svg>"##,
        bars.collect::<String>()
    )
}
