use std::fs;

use clap::CommandFactory;
use tempfile::TempDir;

use super::*;

/// Returns a folder with the working copy `copy`, which follows `source` and has `a.csv`, `labels/` and `images/x.png`.
fn folder(source: &str) -> TempDir {
    let above = tempfile::tempdir().unwrap();
    let copy = above.path().join("copy");
    for inner in ["images", "labels"] {
        fs::create_dir_all(copy.join(inner)).unwrap();
    }
    let link = format!("src: lakefs://{source}\nat_head: {}\n", "a".repeat(64));
    for (name, text) in [(".lakefs_ref.yaml", link.as_str()), ("a.csv", ""), ("images/x.png", "")] {
        fs::write(copy.join(name), text).unwrap();
    }
    above
}

/// Returns the completed line with `@` for `braid://lake`, the name of a command that has no line, `-`, or the error.
fn completed(current: &Path, line: &str) -> String {
    let line: Vec<OsString> = ["braid"].into_iter().chain(line.split(' ')).map(OsString::from).collect();
    match complete(&line, &Cli::command(), current) {
        Ok(Some(Completed::Line(line))) => {
            Cli::try_parse_from(&line).unwrap_or_else(|error| panic!("{line:?}: {error}"));
            let words: Vec<_> = line[1..].iter().map(|word| word.to_str().unwrap()).collect();
            words.join(" ").replace("braid://lake", "@")
        }
        Ok(Some(Completed::Parsed(name, _))) => name.to_owned(),
        Ok(None) => "-".to_owned(),
        Err(error) => error.to_string(),
    }
}

#[track_caller]
fn check(source: &str, current: &str, cases: &[(&str, &str)]) {
    let above = folder(source);
    for (typed, expected) in cases {
        assert_eq!(completed(&above.path().join(current), typed), *expected, "{typed}");
    }
}

#[test]
fn commands_get_the_repository_and_the_branch() {
    let cases = [
        ("branch", "branch list @"),
        ("-o json branch --deleted", "branch list -o json --deleted @"),
        ("tag", "tag list @"),
        ("pr list --status all", "pr list --status all @"),
        ("show", "show @/dev"),
        ("show HEAD~2", "show @/dev~2"),
        ("show HEADING", "show @/HEADING"),
        ("branch create fix", "branch create @/fix dev"),
        ("branch create fix --from v1", "branch create --from v1 @/fix"),
        ("branch delete -y one braid://lake/two", "branch delete -y @/one @/two"),
        ("tag create v1", "tag create @/v1 dev"),
        ("tag create v1 HEAD~1", "tag create @/v1 dev~1"),
        ("revert HEAD", "revert @/dev dev"),
        ("cherry-pick main other", "cherry-pick @/main other"),
        ("pr create -t list", "braid pr create"),
        ("pr create main -t x", "pr create -t x @/dev main"),
        ("pr create one two -t x", "pr create -t x @/one two"),
        ("pr merge 1 --squash", "pr merge --squash @/1"),
    ];
    check("lake/dev/", "copy", &cases);
}

#[test]
fn every_command_in_a_list_of_the_rules_can_be_completed() {
    let above = folder("lake/dev/");
    let lists = [
        (&rules::OF_THE_REPOSITORY[..], ""),
        (&rules::OF_A_REF, ""),
        (&rules::OF_A_DIRECTORY, ""),
        (&rules::OF_AN_OBJECT, " a.csv"),
        (&rules::ONTO_A_BRANCH, " v1"),
        (&rules::OF_A_NAME, " v1"),
    ];
    for (commands, argument) in lists {
        for command in commands {
            let line = completed(&above.path().join("copy"), &format!("{command}{argument}"));
            assert!(line.starts_with(&format!("{command} @")), "{command}: {line}");
        }
    }
}

#[test]
fn a_merge_brings_the_named_ref_into_the_folders_branch() {
    let cases = [
        ("merge other", "merge @/other dev"),
        ("merge -m main other", "merge -m main @/other dev"),
        ("merge -qmmain other", "merge -qmmain @/other dev"),
        ("merge other main", "merge @/other main"),
        ("merge other -m", "-"),
        ("merge", "-"),
    ];
    check("lake/dev/", "copy", &cases);
}

#[test]
fn paths_begin_at_the_current_folder() {
    let cases = [
        ("ls", "ls @/dev/data/images/"),
        ("ls -rn 5 ..", "ls -rn 5 @/dev/data/"),
        ("ls ../labels", "ls @/dev/data/labels/"),
        ("cat x.png", "cat @/dev/data/images/x.png"),
        ("find size>1", "find @/dev/data/images/ size>1"),
        ("log", "log @/dev -- data/"),
        ("log --prefix other/", "log --prefix data/images/other/ @/dev --"),
        ("log x.png ../a.csv", "log @/dev -- data/images/x.png data/a.csv"),
        ("log v1 gone.png", "log @/v1 -- data/images/gone.png"),
        ("log -- gone", "log @/dev -- data/images/gone"),
    ];
    check("lake/dev/data/", "copy/images", &cases);
    let at_the_top = [
        ("ls", "ls @/dev/"),
        ("log .", "log @/dev"),
        ("log v1.0", "log @/v1.0"),
        ("log labels", "log @/dev -- labels/"),
        ("log labels --", "log @/labels"),
    ];
    check("lake/dev/", "copy", &at_the_top);
}

#[test]
fn paths_of_options_begin_at_the_current_folder() {
    let cases = [
        ("merge exp --only models", "merge --only data/images/models @/exp dev"),
        ("merge exp --only=. -m a/b", "merge --only=data/images/ -m a/b @/exp dev"),
        ("log --path x.png --path ../a.csv", "log --path data/images/x.png --path data/a.csv @/dev --"),
        ("log --prefix ../labels --prefix=", "log --prefix data/labels --prefix=data/images/ @/dev --"),
        ("diff v1 --prefix x", "diff --prefix data/images/x --two-dot @/v1 dev"),
        ("pr merge 1 --take theirs:m/", "pr merge --take theirs:data/images/m/ @/1"),
        ("revert v1 --take=ours:../l*/**", "revert --take=ours:data/l*/** @/dev v1"),
        ("merge exp --key ../*.csv=id,day", "merge --key data/*.csv=id,day @/exp dev"),
        ("pr merge 1 --take-row ours:data/a.csv#row=1", "pr merge --take-row ours:data/a.csv#row=1 @/1"),
        ("branch list --prefix fix", "branch list --prefix fix @"),
    ];
    check("lake/dev/data/", "copy/images", &cases);
    let escaped = [
        ("merge exp --take ours:**/*.csv", r"merge --take ours:a\*\?/**/*.csv @/exp dev"),
        ("merge exp --take ours:a.csv", r"merge --take ours:a\*\?/a.csv @/exp dev"),
        ("merge exp --only a.csv", "merge --only a*?/a.csv @/exp dev"),
    ];
    check("lake/dev/a*?/", "copy", &escaped);
    check("lake/dev/", "copy", &[("merge exp --take ours:.", "merge --take ours:** @/exp dev")]);
}

/// The options of completed commands whose values are no paths in a repository. `take-row` has its path as the list of
/// conflicts prints it, so that the printed option works in every folder.
const WITHOUT_PATHS: &str = "branch commit days delete delimiter description encoding examples expect-head expect-source from hard \
    idle key limit max-bytes max-seconds message meta parent since skip-lines sort stop-at take-row title";

#[test]
fn every_option_of_a_completed_command_is_known_to_have_paths_or_not() {
    let (above, root) = (folder("lake/dev/data/"), Cli::command());
    let here = Here::of(&Call::default(), &above.path().join("copy")).unwrap().unwrap();
    let complete = |line: String| {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        let (_, call) = meaning(&Call::read(&words, &root)?, &here).ok()??;
        Some(call)
    };
    let (mut commands, mut unknown, mut with_paths) = (vec![("braid".to_owned(), &root)], Vec::new(), 0);
    while let Some((name, command)) = commands.pop() {
        commands
            .extend(command.get_subcommands().map(|below| (format!("{name} {}", below.get_name()), below)));
        let lines = [" v1", " v1 v2", ""].map(|words| format!("{name}{words}"));
        let Some(line) = lines.into_iter().find(|line| complete(line.clone()).is_some()) else { continue };
        let takes_text = |option: &&clap::Arg| {
            option.get_action().takes_values() && option.get_possible_values().is_empty()
        };
        for option in command.get_arguments().filter(takes_text) {
            let Some(long) = option.get_long() else { continue };
            if path_options::form(&name["braid ".len()..], long).is_some() {
                assert!(option.get_all_aliases().is_none(), "an alias of --{long} would not be completed");
                let call = complete(format!("{line} --{long} ours:x=id")).unwrap();
                assert!(call.value(long).unwrap().contains("data/"), "{name} --{long}");
                with_paths += 1;
            } else if !WITHOUT_PATHS.split(' ').any(|known| known == long) {
                unknown.push(format!("{name} --{long}"));
            }
        }
    }
    unknown.sort();
    let of_names = ["braid branch list --prefix", "braid tag list --prefix"];
    assert_eq!(unknown, of_names, "add a new option to `path_options::form` or to WITHOUT_PATHS");
    assert!(with_paths >= 10, "only {with_paths} options were tried");
}

#[test]
fn a_diff_is_local_unless_it_names_a_ref() {
    let cases = [
        ("diff", "braid diff"),
        ("diff HEAD a.csv --key id", "braid diff"),
        ("diff v1", "diff --two-dot @/v1 dev"),
        ("diff v1 a.csv --key id", "braid diff"),
        ("diff v1 a.csv --key id --rows", "diff --key id --rows --two-dot @/v1/a.csv dev"),
        ("diff v1 a.csv --summary", "diff --summary --prefix=a.csv --two-dot @/v1 dev"),
        ("diff main other images", "diff --prefix=images/ @/main other"),
        ("diff v1..v2", "diff --two-dot @/v1 v2"),
        ("diff main...", "diff @/main dev"),
        ("diff v1 a.csv images", "error: a diff of refs takes one path, or --prefix\n"),
    ];
    check("lake/dev/", "copy", &cases);
    check("lake/dev/data/", "copy", &[("diff v1", "diff --prefix=data/ --two-dot @/v1 dev")]);
    check("lake/dev/", "", &[("diff copy/a.csv", "braid diff"), ("diff", "-"), ("log", "-")]);
}

#[test]
fn what_could_be_meant_otherwise_is_not_completed() {
    let lines = [
        "merge braid://lake/other",
        "tag create braid://lake/v1",
        "ls s3://bucket/",
        "branch reset --yes",
        "repo delete",
        "put a.csv",
    ];
    check("lake/dev/", "copy", &lines.map(|line| (line, "-")));
}

#[test]
fn mistakes_are_named() {
    let above = folder("lake/dev/");
    let copy = above.path().join("copy");
    for (line, said) in [
        ("ls ..", "is outside the working copy"),
        ("cat ", "a path must not be empty"),
        ("diff --digest --path a.csv", "`braid diff braid://lake/dev --digest`"),
        ("diff --prefix images/", "`braid diff PATH`"),
        ("merge other --only ../x", "is outside the working copy"),
        ("merge other --only /images", "after an address such as braid://lake/dev, they start at the top"),
        ("merge other --only=", "a path must not be empty"),
        ("merge other --take ours:", "a path must not be empty"),
        ("merge other --take ours:*/../a", "can match nothing"),
        ("rm a.csv", "'a.csv' is braid://lake/dev/a.csv"),
        ("get images", "'images' is braid://lake/dev/images/"),
        ("branch reset a.csv", "`braid reset a.csv`"),
        ("checkout -- images/x.png", "`braid reset images/x.png`"),
        ("checkout -b feature/x", "try 'feature-x'"),
        ("diff --summary --examples 1", "cannot be used with"),
        ("tag v1", "`braid tag create v1` creates a tag"),
        ("pr create", "--title"),
    ] {
        assert!(completed(&copy, line).contains(said), "{line}: {}", completed(&copy, line));
    }
    assert_eq!(completed(&copy, "find path:a"), "find @/dev/ path:a");
    assert!(completed(&copy.join("images"), "find path:a").contains("`braid find FOLDER QUERY`"));
    fs::write(copy.join(".lakefs_ref.yaml"), "").unwrap();
    assert!(completed(&copy, "log").contains("it has no 'src'"));
}
