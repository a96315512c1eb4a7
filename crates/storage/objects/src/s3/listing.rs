//! Pages of listings.

use aws_smithy_types::DateTime;
use aws_smithy_types::date_time::Format;
use tracing::Instrument;

use super::bucket::{S3Bucket, bare};
use super::decode_name;
use super::encoding::is_encoded;
use super::error::refusal;
use super::response::into_bytes;
use super::sender::{Sender, operation_span};
use super::xml::{Scanner, child_text};
use crate::presign::{Payload, Unsigned};
use crate::{ObjectError, ObjectMeta};

/// One request of `ListObjectsV2`.
#[derive(Debug, Clone, Copy)]
pub(super) struct PageRequest<'r> {
    pub(super) prefix: &'r str,
    pub(super) after: Option<&'r str>,
    pub(super) limit: Option<usize>,
    pub(super) token: Option<&'r str>,
}

/// One response to `ListObjectsV2`.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct ListedPage {
    pub(super) objects: Vec<ObjectMeta>,
    pub(super) is_truncated: bool,
    pub(super) next_token: Option<String>,
    /// Some stores ignore the request to encode keys.
    has_encoded_keys: bool,
}

impl S3Bucket {
    /// Reads a page, with retries.
    pub(super) async fn read_page(&self, request: PageRequest<'_>) -> Result<ListedPage, ObjectError> {
        let sender = &self.route().await.sender;
        let page = sender.with_retries(request.prefix, || self.read_page_once(sender, request));
        let mut page = page.instrument(operation_span!("ListObjectsV2")).await?;
        if page.has_encoded_keys {
            for object in page.objects.iter_mut().filter(|object| is_encoded(&object.key)) {
                object.key = decode_name(&object.key).ok_or_else(|| ObjectError::InvalidKey {
                    key: object.key.clone(),
                    rule: "a listed key must be percent-encoded UTF-8".to_owned(),
                })?;
            }
        }
        Ok(page)
    }

    async fn read_page_once(
        &self,
        sender: &Sender,
        request: PageRequest<'_>,
    ) -> Result<ListedPage, ObjectError> {
        let PageRequest { prefix, after, limit, token } = request;
        let limit = limit.map(|limit| limit.to_string());
        let parameters = [
            ("list-type", Some("2")),
            ("encoding-type", Some("url")),
            ("prefix", Some(prefix).filter(|prefix| !prefix.is_empty())),
            ("start-after", after),
            ("max-keys", limit.as_deref()),
            ("continuation-token", token),
        ];
        let parameters = parameters.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
        let request = Unsigned { method: "GET", key: "", parameters, headers: Vec::new() };
        let response = sender.send(&self.bucket, &request, &Payload::empty()).await;
        let mut response = response.map_err(|error| error.renamed(prefix))?;
        let body = into_bytes(prefix, &mut response).await?;
        let document = str::from_utf8(&body).unwrap_or_default();
        parse(document).ok_or_else(|| match child_text(document, "Code") {
            Some(_) => refusal(prefix, &response, &body),
            None => {
                ObjectError::Unknown { key: prefix.to_owned(), reason: "the listing is malformed".to_owned() }
            }
        })
    }
}

/// Returns the token with which to ask for the next page, given the one that was sent and the one that was `returned`.
pub(super) fn following_token(
    prefix: &str,
    sent: Option<&str>,
    returned: Option<String>,
) -> Result<String, ObjectError> {
    returned.filter(|token| !token.is_empty() && Some(token.as_str()) != sent).ok_or_else(|| {
        ObjectError::Io {
            key: prefix.to_owned(),
            reason: "a listing has more, but does not say where".to_owned(),
        }
    })
}

/// Refuses a page that was to begin `after` a position, and whose `next` page would not begin later. Its reader would never end.
pub(crate) fn check_advance<T: Ord + Copy>(
    prefix: &str,
    after: Option<T>,
    next: Option<T>,
) -> Result<(), ObjectError> {
    if next.is_none() || next > after {
        return Ok(());
    }
    let reason = "the store's listing of it does not advance from page to page".to_owned();
    Err(ObjectError::Damaged { key: prefix.to_owned(), reason, offset: None })
}

/// Returns `None` unless the document is a whole page.
fn parse(document: &str) -> Option<ListedPage> {
    let (mut scanner, root) = Scanner::at_root(document)?;
    if root.name() != "ListBucketResult" {
        return None;
    }
    let mut page = ListedPage::default();
    while let Some(field) = scanner.next_child()? {
        match field.name() {
            "Contents" => page.objects.push(object(&mut scanner)?),
            "IsTruncated" => page.is_truncated = scanner.text(&field)?.parse().ok()?,
            "NextContinuationToken" => page.next_token = Some(scanner.text(&field)?.into_owned()),
            "EncodingType" => page.has_encoded_keys = scanner.text(&field)? == "url",
            _ => scanner.skip(&field)?,
        }
    }
    Some(page)
}

fn object(scanner: &mut Scanner<'_>) -> Option<ObjectMeta> {
    let mut object = ObjectMeta {
        key: String::new(),
        size: 0,
        etag: String::new(),
        write_tag: None,
        last_modified: 0,
        content_type: None,
    };
    while let Some(field) = scanner.next_child()? {
        match field.name() {
            "Key" => object.key = scanner.text(&field)?.into_owned(),
            "Size" => object.size = scanner.text(&field)?.parse().ok()?,
            "ETag" => object.etag = bare(Some(&scanner.text(&field)?)),
            "LastModified" => {
                object.last_modified =
                    DateTime::from_str(&scanner.text(&field)?, Format::DateTimeWithOffset).ok()?.secs();
            }
            _ => scanner.skip(&field)?,
        }
    }
    Some(object)
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = r#"<?xml version="1.0" encoding="UTF-8"?>
        <ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">
          <Name>lake</Name><Prefix/><IsTruncated>true</IsTruncated><NextContinuationToken>a&amp;b</NextContinuationToken>
          <Contents>
            <Key> é &lt;&#x41;&#10;</Key><Owner><Key>not this</Key></Owner><Size>5</Size>
            <LastModified>2009-10-12T17:50:30.000Z</LastModified><ETag>&quot;fba9&#34;</ETag>
          </Contents>
          <CommonPrefixes><Prefix>a/</Prefix></CommonPrefixes>
        </ListBucketResult>"#;

    #[test]
    fn entities_are_resolved_and_other_elements_skipped() {
        let (key, etag) = (" é <A\n".to_owned(), "fba9".to_owned());
        let objects = vec![ObjectMeta {
            key,
            size: 5,
            etag,
            write_tag: None,
            last_modified: 1_255_369_830,
            content_type: None,
        }];
        let next_token = Some("a&b".to_owned());
        let page = ListedPage { objects, is_truncated: true, next_token, has_encoded_keys: false };
        assert_eq!(parse(PAGE), Some(page));
    }

    #[test]
    fn an_etag_loses_its_quotes_however_they_are_written() {
        for quote in ["", "\"", "&quot;", "&#34;", "&#x22;"] {
            let page = parse(&PAGE.replace("&quot;fba9&#34;", &format!("{quote}a&amp;b-2{quote}"))).unwrap();
            assert_eq!(page.objects[0].etag, "a&b-2", "{quote}");
        }
    }

    #[test]
    fn only_a_whole_page_is_taken() {
        for (length, _) in PAGE.char_indices() {
            assert_eq!(parse(&PAGE[..length]), None, "cut at {length}");
        }
        for (right, wrong) in [
            ("ListBucketResult", "Error"),
            (">5<", ">-5<"),
            ("&lt;", "<![CDATA[<]]>"),
            ("true", "yes"),
            ("</Contents>", "</Content>"),
            ("</Owner>", "</Other>"),
            ("5</Size>", "5</Sizes>"),
            ("5</Size>", "5</Key>"),
            ("5</Size>", "5<b/></Size>"),
        ] {
            assert_eq!(parse(&PAGE.replace(right, wrong)), None, "{wrong}");
        }
    }
}
