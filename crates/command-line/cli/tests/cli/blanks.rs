//! Empty values, as unset variables of a shell leave them. None may widen a grant, a rule or a change.

use braid_cli::{Cli, Exit};
use clap::Parser;

use super::lake::Lake;
use super::running::{braid, ran};

#[test]
fn a_blank_value_is_refused_where_it_would_mean_all() {
    for (line, value) in [
        ("grant admin --user ada --repo $", "lake"),
        ("grant writer --user ada --repo lake --ref $", "dev"),
        ("grant writer --user ada --ref braid://lake/$", "dev"),
        ("grant writer --user ada --repo lake --path $", "ml/"),
        ("revoke writer --user ada --repo lake --path $", "ml/"),
        ("user create ada --role admin --repo $", "lake"),
        ("token writer --repo $", "lake"),
        ("token writer --repo lake --ref $", "dev"),
        ("token hadoop --gateway http://127.0.0.1:1 --path $", "ml/"),
        ("token revoke --all --user $", "ada"),
        ("can-i CreateUser x --user $", "ada"),
        ("group bind ml --issuer corp --claim $", "ml"),
        ("group bind ml --issuer $ --claim ml", "corp"),
        ("webhook create braid://lake/main/ml/ hook http://127.0.0.1:1/ --prefix $", "ml/"),
        ("webhook create lake hook http://127.0.0.1:1/ --ref $", "main"),
        ("webhook create braid://lake/$/$ hook http://127.0.0.1:1/", "main"),
        ("erase lake $ --dry-run", "ml/"),
        ("erase lake --prefix $ --dry-run", "ml/"),
        ("erase lake --checksum $ --dry-run", "3f2a"),
        ("erase lake a --reason leak --plan $", "3f2a"),
        ("erase hold release lake $", "ml/"),
        ("repo protect lake $", "main"),
        ("gc rules lake --expire-idle $=14", "job-*"),
        ("gc rules lake --days 7 --branch $=1", "main"),
        ("check set lake --none --if-revision $", "3f2a"),
        ("attr set braid://lake/main/a color=red --if $", "size>1"),
        ("attr rm braid://lake/main/a color --if $", "size>1"),
        ("rm braid://lake/main/a --if-etag $", "3f2a"),
        ("commit braid://lake/main -m x -- $", "ml/"),
        ("merge braid://lake/dev main --take theirs:$", "ml/"),
        ("merge braid://lake/dev main --key $=id", "a.csv"),
        ("merge braid://lake/dev main --take-row theirs:$#row=1", "a.csv"),
        ("put data braid://lake/main/ --exclude * --include $", "ml/"),
        ("select --add $", "ml/"),
        ("branch create braid://lake/fix $", "v1"),
        ("branch reset braid://lake/main --hard $", "v1"),
    ] {
        let parse = |value: &str| {
            Cli::try_parse_from(format!("braid {line}").split(' ').map(|word| word.replace('$', value)))
        };
        assert!(parse(value).is_ok(), "{line}: {:?}", parse(value).err());
        assert!(parse("").is_err(), "{line}");
    }
}

#[test]
fn a_listing_still_takes_an_empty_prefix() {
    for line in
        ["repo list", "branch list lake", "tag list lake", "diff braid://lake/main", "watch braid://lake/"]
    {
        assert!(Cli::try_parse_from(format!("braid {line} --prefix ").split(' ')).is_ok(), "{line}");
    }
}

#[tokio::test]
async fn a_blank_condition_or_source_reaches_no_server() {
    let lake = Lake::start().await;
    for line in [
        r#"{"op": "delete", "address": "braid://lake/main/a", "if_etag": ""}"#,
        r#"{"op": "check", "address": "braid://lake/main/a", "if_etag": ""}"#,
        r#"{"op": "check", "address": "braid://lake/main/a", "if_matches": " "}"#,
        r#"{"op": "attr", "address": "braid://lake/main/a", "remove": ["k"], "if_matches": ""}"#,
    ] {
        let refused = braid(&lake, &["apply", "-"]).stdin(line).run().await;
        assert!(refused.exit == Exit::Usage && refused.stderr.contains("must not be empty"), "{refused:?}");
    }
    assert_eq!(ran(&lake, &["cp", "braid://lake/v1/", "braid://lake/main/"]).await.exit, Exit::Usage);
    assert_eq!(lake.calls(), 0);
}
