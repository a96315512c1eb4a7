//! Parsing of S3 listings.

/// A page.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Listing {
    /// The keys in order, without the target's prefix.
    pub(super) paths: Vec<String>,
    pub(super) more: bool,
}

/// Extracts a page. The lake's keys contain nothing that XML escapes, so no XML parser is needed.
pub(super) fn read(text: &str, place: &str) -> Listing {
    let keys = between(text, "<Key>", "</Key>");
    let directories = between(text, "<CommonPrefixes><Prefix>", "</Prefix>");
    let path = |key: &str| key.strip_prefix(place).unwrap_or(key).to_owned();
    let mut paths: Vec<String> = keys.chain(directories).map(path).collect();
    paths.sort_unstable();
    Listing { paths, more: text.contains("<IsTruncated>true</IsTruncated>") }
}

fn between<'a>(text: &'a str, start: &'a str, end: &'a str) -> impl Iterator<Item = &'a str> {
    text.split(start).skip(1).filter_map(move |rest| rest.split(end).next())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_and_directories_are_read_in_their_order() {
        let text = "<ListBucketResult><Name>b</Name><Prefix>main/</Prefix><IsTruncated>true</IsTruncated>\
            <Contents><Key>main/a</Key><Size>5</Size></Contents><Contents><Key>main/c</Key></Contents>\
            <CommonPrefixes><Prefix>main/b/</Prefix></CommonPrefixes></ListBucketResult>";
        let paths = ["a", "b/", "c"].map(str::to_owned).to_vec();
        assert_eq!(read(text, "main/"), Listing { paths, more: true });
        assert_eq!(read("<ListBucketResult/>", ""), Listing::default());
    }
}
