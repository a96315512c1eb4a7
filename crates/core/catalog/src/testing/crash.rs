//! Crashes between any two store calls: nothing is lost, and the next process continues.

use crate::testing::lake::*;

/// `main` with committed, sealed and staged content.
pub async fn used() -> (Lake, Content) {
    used_lake(Lake::new().await).await
}

pub async fn used_lake(lake: Lake) -> (Lake, Content) {
    let committed: Vec<_> = (0..30).map(|number| put(&format!("{number:02}"), "0")).collect();
    lake.stage("main", &committed).await.unwrap();
    lake.commit("main").await;
    lake.put("main", "sealed", "1").await;
    lake.seal("main").await;
    lake.stage("main", &[put("05", "1"), delete("06"), put("staged", "1")]).await.unwrap();
    let expected = lake.content("main").await;
    (lake, expected)
}

/// A structural change and its expected effect on the branch.
pub struct Structural {
    pub change: Change,
    pub expected: Content,
}

#[derive(Clone, Copy, Debug)]
pub enum Change {
    Move,
    Erase,
    Reset,
}

impl Structural {
    pub async fn new(lake: &Lake, change: Change) -> Self {
        let mut expected = lake.content("main").await;
        let committed = lake.content("main@").await;
        let under: Vec<String> = expected.keys().filter(|path| path.starts_with("d/")).cloned().collect();
        for path in under {
            let value = expected.remove(&path).unwrap();
            if let Change::Move = change {
                expected.insert(format!("e{}", &path[1..]), value);
            }
        }
        if let Change::Reset = change {
            expected.extend(committed.into_iter().filter(|(path, _)| path.starts_with("d/")));
        }
        Self { change, expected }
    }
}
