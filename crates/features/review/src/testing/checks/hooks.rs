//! The path of a hook file, and a helper that turns hooks on or off.

use braid_catalog::extend::HookMode;
use braid_catalog::testing::lake::*;
use easy_ext::ext;

use crate::checks::settings::set_checks;

pub const HOOK: &str = "_lakefs_actions/check.yaml";

#[ext(LakeWithHooks)]
pub impl Lake {
    async fn set_hooks(&self, hooks: HookMode) {
        set_checks(&self.catalog, &repo(), (Some(hooks), None), None, &self.by()).await.unwrap();
    }
}
