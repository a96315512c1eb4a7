//! Bytes that the server has copied are erased with their source, and are not copied afterwards.

use aws_sdk_s3::error::ProvideErrorMetadata;
use aws_sdk_s3::types::{CompletedMultipartUpload, CompletedPart};
use braid_client::{PrepareAppend, PrepareCopy};
use serde_json::json;

use super::{BOTH, Lake, assert_erased, assert_names, body, json_body};
use crate::lake::{branch, lake as repository, path, read, reference, write};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn copies_and_parts_in_other_repositories_go_with_their_source() {
    let lake = Lake::start().await;
    for line in ["repo create stored", "repo create inline", "repo options inline --inline-limit"] {
        lake.run(line).ok();
    }
    let s3 = lake.s3();
    let copy = |name: &str, to: &str| {
        s3.copy_object().copy_source(format!("lake/main/{name}")).bucket(to).key(format!("main/copy-{name}"))
    };
    for name in BOTH.into_iter().chain(["kept.csv"]) {
        copy(name, "stored").send().await.unwrap();
        copy(name, "inline").send().await.unwrap();
        let key = format!("main/part-{name}");
        let id =
            s3.create_multipart_upload().bucket("stored").key(&key).send().await.unwrap().upload_id.unwrap();
        let part = s3.upload_part_copy().bucket("stored").key(&key).upload_id(&id).part_number(1);
        let etag = part
            .copy_source(format!("lake/main/{name}"))
            .send()
            .await
            .unwrap()
            .copy_part_result
            .unwrap()
            .e_tag;
        let parts = CompletedMultipartUpload::builder()
            .parts(CompletedPart::builder().part_number(1).set_e_tag(etag).build());
        let complete = s3.complete_multipart_upload().bucket("stored").key(key).upload_id(id);
        complete.multipart_upload(parts.build()).send().await.unwrap();
    }
    let receipt = lake.erase(&BOTH).await;
    for (bucket, kind) in [("stored", "copy"), ("inline", "copy"), ("stored", "part")] {
        let get = |name: &str| {
            lake.request(&format!("GET /api/v1/repositories/{bucket}/refs/main/objects?path={kind}-{name}"))
        };
        body(get("kept.csv"), 200).await;
        for name in BOTH {
            assert_names(&body(get(name), 410).await, &receipt);
        }
    }
    for name in BOTH {
        for bucket in ["lake", "stored", "inline"] {
            assert_names(copy(name, bucket).send().await.unwrap_err().message().unwrap(), &receipt);
        }
        lake.run(&format!("cp @main/{name} @main/new")).refused(1, &[&receipt]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copied_part_is_neither_completed_nor_copied_again() {
    let lake = Lake::start().await;
    let mut uploads = Vec::new();
    for _ in 0..2 {
        let begun = json_body(lake.request("POST REST/branches/main/staging/pmpu?path=new"), 201).await;
        uploads.push(format!("PUT REST/branches/main/staging/pmpu/{}", begun["upload_id"].as_str().unwrap()));
    }
    let source = json!({"copy_source": {"repository": "lake", "ref": "main", "path": "large.csv", "range": "bytes=0-7"}});
    let copy =
        |upload: &str| lake.request(&format!("{upload}/parts/1/copy?path=new")).body(source.to_string());
    let copied = copy(&uploads[0]).send().await.unwrap();
    let parts = json!({"parts": [{"part_number": 1, "etag": copied.headers()["etag"].to_str().unwrap()}]});
    let receipt = lake.erase(&BOTH).await;
    for request in
        [lake.request(&format!("{}?path=new", uploads[0])).body(parts.to_string()), copy(&uploads[1])]
    {
        assert_names(&body(request, 410).await, &receipt);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn appended_joined_and_truncated_files_go_with_their_source() {
    let lake = Lake::start().await;
    let post = |line: String| body(lake.request(&format!("POST HDFS/{line}")).body("more"), 200);
    let append = async |name: &str| {
        let tail = lake.upload(name, "more").await;
        lake.grpc.prepare_append(PrepareAppend::new(repository(), branch("main"), tail)).await
    };
    let duplicate = async |name: &str| {
        let to = path(&format!("duplicated-{name}"));
        lake.grpc
            .prepare_copy(PrepareCopy::new(repository(), reference("main"), path(name), branch("main"), to))
            .await
    };
    for name in BOTH {
        for kind in ["appended", "prepared", "cut", "emptied", "part"] {
            let copy = lake.request(&format!("POST REST/branches/main/objects/copy?dest_path={kind}-{name}"));
            body(copy.body(json!({"src_path": name}).to_string()), 201).await;
        }
        write(&lake.grpc, "main", &format!("joined-{name}"), "start").await;
        post(format!("joined-{name}?op=CONCAT&sources=/lake/main/part-{name}")).await;
        post(format!("appended-{name}?op=APPEND&data=true")).await;
        post(format!("cut-{name}?op=TRUNCATE&newlength=7")).await;
        post(format!("emptied-{name}?op=TRUNCATE&newlength=0")).await;
        post(format!("emptied-{name}?op=APPEND&data=true")).await;
        let link = append(&format!("prepared-{name}")).await.unwrap();
        lake.grpc.link_upload(&repository(), &branch("main"), link).await.unwrap();
        lake.grpc.link_upload(&repository(), &branch("main"), duplicate(name).await.unwrap()).await.unwrap();
    }
    let receipt = lake.erase(&BOTH).await;
    for name in BOTH {
        for kind in ["appended", "prepared", "cut", "joined", "duplicated"] {
            let get = lake.request(&format!("GET REST/refs/main/objects?path={kind}-{name}"));
            assert_names(&body(get, 410).await, &receipt);
        }
        assert_eq!(read(&lake.grpc, "main", &format!("emptied-{name}")).await, "more");
        assert_erased(&append(name).await.unwrap_err(), &receipt);
        assert_erased(&duplicate(name).await.unwrap_err(), &receipt);
    }
}
