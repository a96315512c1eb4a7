//! A boxed function behaves as the `async fn` that it is written as.

use std::fmt::Debug;
use std::sync::mpsc::{Sender, channel};

use braid_boxed::boxed;
use futures::executor::block_on;
use futures::future::BoxFuture;

/// Reports its name when it is dropped.
struct Guard(&'static str, Sender<&'static str>);

impl Drop for Guard {
    fn drop(&mut self) {
        self.1.send(self.0).ok();
    }
}

impl Guard {
    async fn plain(self, _unused: Self, _: Self, (used, _): (Self, Self)) {
        used.1.send("body").ok();
    }

    #[boxed]
    async fn boxed(self, _unused: Self, _: Self, (used, _): (Self, Self)) {
        used.1.send("body").ok();
    }
}

#[test]
fn arguments_are_dropped_after_the_body_in_the_usual_order() {
    let (sender, events) = channel();
    let guard = |name| Guard(name, sender.clone());
    block_on(guard("self").plain(guard("a"), guard("b"), (guard("c"), guard("d"))));
    let usual: Vec<_> = events.try_iter().collect();

    let future: BoxFuture<'static, ()> =
        guard("self").boxed(guard("a"), guard("b"), (guard("c"), guard("d")));
    assert_eq!(events.try_iter().count(), 0, "nothing happens before the first poll");
    block_on(future);
    assert_eq!(events.try_iter().collect::<Vec<_>>(), usual);
}

#[boxed]
trait Words: Sync {
    async fn first<'a>(&'a self, seen: &mut Vec<&str>, skip: fn(&str) -> bool) -> Option<&'a str>;

    async fn shown(&self, mut fallback: u8) -> Box<dyn Debug> {
        if let Some(word) = self.first(&mut Vec::new(), str::is_empty).await {
            return Box::new(word.to_owned());
        }
        fallback += 1;
        Box::new(fallback)
    }
}

#[boxed]
impl Words for String {
    async fn first<'a>(&'a self, seen: &mut Vec<&str>, skip: fn(&str) -> bool) -> Option<&'a str> {
        seen.push("asked");
        self.split(' ').find(|word| !skip(word))
    }
}

#[test]
fn trait_objects_borrow_and_coerce_their_results() {
    let (words, mut seen): (&dyn Words, _) = (&" one two".to_owned(), Vec::new());
    let first = block_on(words.first(&mut seen, str::is_empty));
    assert_eq!((seen, first), (vec!["asked"], Some("one")));
    assert_eq!(format!("{:?} {:?}", block_on(words.shown(1)), block_on(String::new().shown(1))), "\"one\" 2");
}
