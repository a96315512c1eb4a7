//! Comparisons of the service with the model.

use braid_client::{Blame, ListItem, Log, StreamObjects};
use braid_objects::ObjectStore;
use braid_types::{Code, CommitId, Error};
use futures::TryStreamExt;

use super::states::{SOURCES, State};
use super::{DAY, Model, PATHS, PLACES};
use crate::support::*;

impl Model {
    /// Lists a ref, and reads every byte of it, except for sources that were deleted. Returns the number of objects read.
    async fn check(&self, name: &str, at: &str, expected: &State) -> Result<u64, Error> {
        let all = StreamObjects {
            repository: repository(name),
            reference: reference(at),
            prefix: prefix(""),
            delimiter: None,
            after: None,
        };
        let address = |item| match item {
            ListItem::Object(object) => (object.path.to_string(), object.entry.address),
            ListItem::CommonPrefix(prefix) => panic!("'{prefix}' without a delimiter"),
        };
        let listed: Vec<_> = self.client.stream_objects(all).map_ok(address).try_collect().await?;
        let addresses: Vec<_> =
            expected.iter().map(|(path, item)| (path.clone(), item.address.clone())).collect();
        assert_eq!(listed, addresses, "{name}/{at}");
        let mut read = 0;
        for item in expected
            .values()
            .filter(|item| !item.address.starts_with(SOURCES) || self.sources.contains(&item.address))
        {
            let bytes = self.node.installation.objects.get(&item.address["s3://".len()..], None).await;
            assert_eq!(bytes.unwrap_or_else(|error| panic!("{name}/{at}: {error}")), item.text);
            read += 1;
        }
        Ok(read)
    }

    pub(super) async fn check_branches(&self) {
        for ((name, on), state) in &self.branches {
            self.check(name, on, state).await.unwrap();
        }
    }

    /// A commit is whole, or else refused as expired and older than the rules' one day.
    pub(super) async fn check_commits(&mut self) {
        let (mut read, mut expired) = (0, 0);
        for ((name, id), made) in &self.commits {
            match self.check(name, &id.to_hex(), &made.state).await {
                Ok(objects) => read += objects,
                Err(error) => {
                    assert!(
                        error.code() == Code::DataNotFound && self.now().since(made.at) >= DAY,
                        "{error}"
                    );
                    expired += 1;
                }
            }
        }
        self.note("objects read in commits", read);
        self.note("reads refused as expired", expired);
    }

    /// Returns the logs of paths and of a directory, and the blame, of each branch of a repository.
    pub(super) async fn history(&self, name: &str) -> Result<Vec<Vec<CommitId>>, Error> {
        let mut answers = Vec::new();
        for (_, on) in PLACES.into_iter().filter(|place| place.0 == name) {
            let blame = Blame { repository: repository(name), reference: reference(on), prefix: prefix("") };
            answers.push(self.client.blame(blame).map_ok(|line| line.commit_id).try_collect().await?);
            for first_parent in [false, true] {
                let log = Log {
                    first_parent,
                    repository: repository(name),
                    reference: reference(on),
                    limit: None,
                    since: None,
                    stop_at: None,
                    after: None,
                    paths: Vec::new(),
                    prefixes: Vec::new(),
                };
                let of_path = Log { paths: vec![path(PATHS[0])], ..log.clone() };
                for log in [of_path, Log { prefixes: vec![prefix("d/")], ..log }] {
                    answers.push(self.client.log(log).map_ok(|found| found.id).try_collect().await?);
                }
            }
        }
        Ok(answers)
    }
}
