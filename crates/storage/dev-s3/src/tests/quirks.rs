//! Tags, versions, and the behaviour of other stores.

use aws_sdk_s3::types::{
    BucketVersioningStatus, CompletedMultipartUpload, CompletedPart, Tag, Tagging, TaggingDirective,
};

use super::*;
use crate::Quirk;

/// Runs a trial without and with a quirk.
async fn without_and_with<T>(quirk: Quirk, trial: impl AsyncFn(&Running) -> T) -> [T; 2] {
    let plain = start(Settings::instant()).await;
    let odd = start(Settings { quirks: [quirk].into(), ..Settings::instant() }).await;
    [trial(&plain).await, trial(&odd).await]
}

impl Running {
    async fn tags(&self, key: &str) -> String {
        let found = self.client.get_object_tagging().bucket(LAKE).key(key).send().await.unwrap();
        let head = self.client.head_object().bucket(LAKE).key(key).send().await.unwrap();
        assert_eq!(head.tag_count().unwrap_or(0) as usize, found.tag_set.len());
        found.tag_set.iter().map(|tag| format!("{}={};", tag.key, tag.value)).collect()
    }

    async fn begin(&self, key: &str) -> String {
        let upload = self.client.create_multipart_upload().bucket(LAKE).key(key).tagging("in=parts");
        upload.send().await.unwrap().upload_id.unwrap()
    }

    /// Writes an object in one part, unless there is one. Returns whether it did.
    async fn create_in_parts(&self, key: &str) -> bool {
        let id = self.begin(key).await;
        let part = self.client.upload_part().bucket(LAKE).key(key).upload_id(&id).part_number(1);
        let etag = part.body(content("part")).send().await.unwrap().e_tag;
        let part = CompletedPart::builder().part_number(1).set_e_tag(etag).build();
        let completion = self.client.complete_multipart_upload().bucket(LAKE).key(key).upload_id(id);
        let parts = CompletedMultipartUpload::builder().parts(part).build();
        completion.multipart_upload(parts).if_none_match("*").send().await.is_ok()
    }
}

#[tokio::test]
async fn tags_belong_to_one_write_of_an_object() {
    let running = start(Settings::instant()).await;
    let put = |tags| running.client.put_object().bucket(LAKE).key("a").tagging(tags).send();
    put("keep=a%20day&x=").await.unwrap();
    assert_eq!(refusal(put("x=1&x=2").await), said(400, "InvalidTag"));
    assert_eq!(running.tags("a").await, "keep=a day;x=;");
    running.put(LAKE, "a", "again").await;
    assert_eq!(running.tags("a").await, "");

    let tag = Tag::builder().key("k").value("v").build().unwrap();
    let tagging = running.client.put_object_tagging().bucket(LAKE);
    let tagging = tagging.tagging(Tagging::builder().tag_set(tag).build().unwrap());
    assert_eq!(refusal(tagging.clone().key("absent").send().await), said(404, "NoSuchKey"));
    tagging.key("a").send().await.unwrap();
    assert_eq!([running.tags("a").await, running.get(LAKE, "a").await], ["k=v;", "again"]);
    running.client.delete_object_tagging().bucket(LAKE).key("a").send().await.unwrap();
    assert_eq!([running.tags("a").await, running.get(LAKE, "a").await], ["", "again"]);

    assert!(running.create_in_parts("b").await);
    assert_eq!(running.tags("b").await, "in=parts;");
}

#[tokio::test]
async fn a_copy_inherits_tags_unless_a_directive_is_honoured() {
    let copies = without_and_with(Quirk::IgnoresCopyDirectives, async |running| {
        running.client.put_object().bucket(LAKE).key("a").tagging("old=1").send().await.unwrap();
        let copy = running.client.copy_object().bucket(LAKE).copy_source("lake/a");
        copy.clone().key("b").send().await.unwrap();
        copy.key("c").tagging_directive(TaggingDirective::Replace).tagging("new=1").send().await.unwrap();
        running.tags("b").await + &running.tags("c").await
    });
    assert_eq!(copies.await, ["old=1;new=1;", "old=1;old=1;"]);
}

#[tokio::test]
async fn conditions_of_copies_and_completions_can_be_ignored() {
    let copies = without_and_with(Quirk::IgnoresCopyConditions, async |running| {
        running.put(LAKE, "a", "1").await;
        let copy = running.client.copy_object().bucket(LAKE).key("b").copy_source("lake/a");
        let part = running.client.upload_part_copy().bucket(LAKE).key("c").copy_source("lake/a");
        let part = part.upload_id(running.begin("c").await).part_number(1);
        [
            copy.copy_source_if_match("\"other\"").send().await.is_ok(),
            part.copy_source_if_match("\"other\"").send().await.is_ok(),
        ]
    });
    assert_eq!(copies.await, [[false; 2], [true; 2]]);
    for quirk in [Quirk::IgnoresConditions, Quirk::IgnoresCompletionConditions] {
        let replaces = without_and_with(quirk, async |running| {
            running.put(LAKE, "a", "1").await;
            running.create_in_parts("a").await
        });
        assert_eq!(replaces.await, [false, true]);
    }
}

#[tokio::test]
async fn a_listing_can_leave_its_prefix_or_end_at_it() {
    let list = async |running: &Running, after: Option<&str>| {
        for key in ["a", "b", "b1"] {
            running.put(LAKE, key, "1").await;
        }
        let list = running.client.list_objects_v2().bucket(LAKE).prefix("b").max_keys(1);
        let page = list.set_start_after(after.map(str::to_owned)).send().await.unwrap();
        format!("{} {}", page.contents()[0].key().unwrap(), page.is_truncated.unwrap())
    };
    let early = without_and_with(Quirk::ListsBeyondPrefix, async |running| list(running, Some("0")).await);
    assert_eq!(early.await, ["b true", "a true"]);
    let first = without_and_with(Quirk::EndsListingAtPrefix, async |running| list(running, None).await);
    assert_eq!(first.await, ["b true", "b false"]);
}

#[tokio::test]
async fn an_empty_range_and_an_ended_upload_can_get_other_responses() {
    let ranges = without_and_with(Quirk::ServesEmptyRanges, async |running| {
        running.put(LAKE, "a", "").await;
        running.client.get_object().bucket(LAKE).key("a").range("bytes=0-0").send().await.is_ok()
    });
    assert_eq!(ranges.await, [false, true]);
    let codes = without_and_with(Quirk::MisnamesEndedUploads, async |running| {
        let id = running.begin("a").await;
        running.client.abort_multipart_upload().bucket(LAKE).key("a").upload_id(&id).send().await.unwrap();
        refusal(running.client.list_parts().bucket(LAKE).key("a").upload_id(id).send().await).1
    });
    assert_eq!(codes.await, ["NoSuchUpload", "NoSuchKey"]);
}

#[tokio::test]
async fn a_versioned_bucket_lists_what_was_replaced_and_deleted() {
    let running = start(Settings { quirks: [Quirk::KeepsVersions].into(), ..Settings::instant() }).await;
    let client = &running.client;
    let versioning = client.get_bucket_versioning().bucket(LAKE).send().await.unwrap();
    assert_eq!(versioning.status, Some(BucketVersioningStatus::Enabled));
    for (key, body) in [("a", "1"), ("d/a", "1"), ("d/a", "22"), ("e", "1")] {
        running.put(LAKE, key, body).await;
    }
    assert_eq!(
        client.delete_object().bucket(LAKE).key("d/a").send().await.unwrap().delete_marker,
        Some(true)
    );
    assert!(running.create_in_parts("d/a").await, "a delete marker is no object");
    client.copy_object().bucket(LAKE).key("d/b").copy_source("lake/a").send().await.unwrap();

    let mut lines = Vec::new();
    let mut request = client.list_object_versions().bucket(LAKE).prefix("d/").max_keys(1);
    loop {
        let page = request.clone().send().await.unwrap();
        lines.extend(page.delete_markers().iter().map(|marker| format!("{} deleted", marker.key().unwrap())));
        lines.extend(page.versions().iter().map(|version| {
            format!("{} {} {}", version.key().unwrap(), version.size.unwrap(), version.is_latest.unwrap())
        }));
        if page.is_truncated == Some(false) {
            break;
        }
        request =
            request.set_key_marker(page.next_key_marker).set_version_id_marker(page.next_version_id_marker);
    }
    assert_eq!(lines, ["d/a 4 true", "d/a deleted", "d/a 2 false", "d/a 1 false", "d/b 1 true"]);
}

#[tokio::test]
async fn a_version_is_read_and_deleted_by_its_id_and_the_one_before_returns() {
    let running = start(Settings { quirks: [Quirk::KeepsVersions].into(), ..Settings::instant() }).await;
    for body in ["1", "22"] {
        running.put(LAKE, "a", body).await;
    }
    let delete = running.client.delete_object().bucket(LAKE).key("a");
    let get = running.client.get_object().bucket(LAKE).key("a");
    let marker = delete.clone().send().await.unwrap().version_id;
    let listed = running.client.list_object_versions().bucket(LAKE).send().await.unwrap();
    let newest = listed.versions()[0].version_id.clone();
    let get_newest = get.clone().set_version_id(newest.clone());
    assert_eq!(get_newest.clone().send().await.unwrap().content_length, Some(2));
    for (id, length) in [(marker, 2), (newest, 1)] {
        delete.clone().set_version_id(id).send().await.unwrap();
        assert_eq!(get.clone().send().await.unwrap().content_length, Some(length));
    }
    assert!(get_newest.send().await.is_err());
}
