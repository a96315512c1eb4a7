//! The styles, scripts and the icon. They are in the program, and their addresses change with their content.

use std::sync::LazyLock;

use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::header::{CACHE_CONTROL, CONTENT_TYPE};
use sha2::{Digest, Sha256};

use crate::format::slot;
use crate::link::Link;

pub(crate) struct Asset {
    pub(crate) link: String,
    /// Its hash, as the attribute `integrity` and the content security policy name it.
    pub(crate) integrity: String,
    content_type: &'static str,
    content: &'static str,
}

macro_rules! asset {
    ($name:literal, $content_type:literal) => {
        LazyLock::new(|| Asset::new($name, $content_type, include_str!(concat!("../assets/", $name))))
    };
}

pub(crate) static STYLE: LazyLock<Asset> = asset!("pages.css", "text/css; charset=utf-8");
pub(crate) static SCRIPT: LazyLock<Asset> = asset!("pages.js", "text/javascript; charset=utf-8");
pub(crate) static DRAFTS: LazyLock<Asset> = asset!("drafts.js", "text/javascript; charset=utf-8");
pub(crate) static ICON: LazyLock<Asset> = asset!("icon.svg", "image/svg+xml");

/// The modules of the upload page, each after those that it imports. The policy lets no import fetch anything, so the page
/// loads each by a tag. They have one version, so that a relative import names what a tag has loaded.
pub(crate) static UPLOAD: LazyLock<[Asset; 4]> = LazyLock::new(|| {
    let modules = [
        ("steps.js", include_str!("../assets/steps.js")),
        ("transfer.js", include_str!("../assets/transfer.js")),
        ("upload.js", include_str!("../assets/upload.js")),
        ("choose.js", include_str!("../assets/choose.js")),
    ];
    let version = slot(&modules.map(|(_, content)| content).concat());
    modules.map(|(name, content)| Asset {
        link: Link::top(&format!("assets/{version}/{name}")).to_string(),
        ..Asset::new(name, "text/javascript; charset=utf-8", content)
    })
});

impl Asset {
    fn new(name: &str, content_type: &'static str, content: &'static str) -> Self {
        let link = Link::top(&format!("assets/{}/{name}", slot(content))).to_string();
        Self {
            link,
            integrity: format!("sha256-{}", STANDARD.encode(Sha256::digest(content))),
            content_type,
            content,
        }
    }
}

/// Returns the asset at a path. During an upgrade, a page of another version gets that of this one, but does not keep it.
pub(crate) fn at(path: &str) -> Option<Response> {
    let (_, name) = path.strip_prefix("/ui/assets/")?.split_once('/')?;
    let asset = [&*STYLE, &*SCRIPT, &*DRAFTS, &*ICON]
        .into_iter()
        .chain(UPLOAD.iter())
        .find(|asset| asset.link.rsplit('/').next() == Some(name))?;
    let kept = if asset.link == path { "public, max-age=31536000, immutable" } else { "no-store" };
    Some(([(CONTENT_TYPE, asset.content_type), (CACHE_CONTROL, kept)], asset.content).into_response())
}

/// Returns the content security policy of a page that may also send requests to `store`. Scripts are named by hash, because
/// users' objects have this origin too.
pub(crate) fn policy(store: &str) -> String {
    let uploads = UPLOAD.each_ref().map(|module| module.integrity.as_str()).join("' '");
    format!(
        "default-src 'none'; script-src '{}' '{}' '{uploads}'; style-src 'self'; img-src 'self' data:; frame-src 'self'; \
         connect-src 'self' {store}; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
        SCRIPT.integrity, DRAFTS.integrity
    )
}
