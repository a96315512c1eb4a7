//! The path of a hook file, and a helper that turns hooks on or off.

use braid_catalog::extend::HookMode;
use braid_catalog::testing::lake::*;
use easy_ext::ext;

use crate::checks::settings::store_check_settings;

pub const HOOK: &str = "_lakefs_actions/check.yaml";

#[ext(LakeWithHooks)]
pub impl Lake {
    async fn set_hooks(&self, hooks: HookMode) {
        store_check_settings(&self.catalog, &repo(), (Some(hooks), None), None, &self.by()).await.unwrap();
    }
}
