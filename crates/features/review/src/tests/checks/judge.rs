//! A helper for tests of checks that sets up several side branches.

use braid_catalog::testing::lake::*;
use easy_ext::ext;

use crate::testing::checks::judge::LakeWithJudge;

#[ext(LakeWithJudgeTests)]
pub(crate) impl Lake {
    async fn named_sides(&self, names: impl IntoIterator<Item = String>) -> Vec<String> {
        let names: Vec<_> = names.into_iter().collect();
        for name in &names {
            self.side(name, name).await;
        }
        names
    }
}
