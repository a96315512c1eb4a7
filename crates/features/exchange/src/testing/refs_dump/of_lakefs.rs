//! A dump that lakeFS 1.84.0 wrote, and the trees of its commits.
//!
//! ```text
//! created ── first ────────── merge   main, v1
//!              └──── side ─────┘       side
//! ```

use braid_catalog::RefsManifest;
use braid_catalog::testing::lake::*;
use braid_types::MetarangeId;
use bytes::Bytes;

use crate::testing::refs_dump::{request, restored};

macro_rules! file {
    ($id:literal) => {
        ($id, include_bytes!(concat!("lakefs_1_84/", $id)))
    };
}

/// The files under `_lakefs/`.
pub const FILES: [(&str, &[u8]); 10] = [
    file!("0a5cb9e0f65f9b5fff6f8925d52f124a70c691e5263386b2c4aabd6a48a7f69f"),
    file!("0c80c0d3d4b754289cf7566aeceae56162e97b94006d00e481caa4676b4447dc"),
    file!("1d6c5d2a7806ca1b94d212d41f9b219899a6ce46e26aeeb9c1459d888799ce8c"),
    file!("3a46182027f01c497bd14c62b6df746e674ee1b6a3e56f41b6d8098661a4d98b"),
    file!("44b6793d4c63eacee182a5c15bcffc8cd915ec68535d26de24f7d748af37bc97"),
    file!("56797dc2d6671e3a42ae5a9cfd5f5ed956d5dd63bcb0f775875f45a6a7fdce6b"),
    file!("8b75b24dcd7066a3fae2dac661f874b9ce32f4de08e01febce959430956bec5d"),
    file!("a2c776251ee2405084638c7df153c87ee6d3b842f9e9b20e648a73eeb66f70ff"),
    file!("eedfbf167a8e9abecf706bf9de0480b1c1bc320e674f506f414120e4024f708d"),
    file!("f381a5c1a520a0d474f594e0c7ce8f219a538bee5c11d305c0883ea4683d3f22"),
];

/// The manifest that `lakectl refs-dump` printed.
pub fn manifest() -> RefsManifest {
    RefsManifest {
        commits: "1d6c5d2a7806ca1b94d212d41f9b219899a6ce46e26aeeb9c1459d888799ce8c".parse().unwrap(),
        branches: "8b75b24dcd7066a3fae2dac661f874b9ce32f4de08e01febce959430956bec5d".parse().unwrap(),
        tags: "44b6793d4c63eacee182a5c15bcffc8cd915ec68535d26de24f7d748af37bc97".parse().unwrap(),
    }
}

pub async fn opened() -> Lake {
    let lake = Lake::new().await;
    for (id, file) in FILES {
        let id: MetarangeId = id.parse().unwrap();
        lake.world.ranges.set(*id.as_bytes(), Bytes::from_static(file));
    }
    let restored = restored(&lake, request(Some(manifest()))).await.unwrap();
    assert_eq!((restored.counts.commits, restored.counts.branches, restored.counts.tags), (4, 2, 1));
    lake
}
