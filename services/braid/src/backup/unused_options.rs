//! Options that the parser accepts, but that a `braid backup` command would ignore.
//!
//! Only the command line counts: variables may be meant for a server or for other commands.

use braid_cli::OutputFormat;
use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, Id};

use crate::options::S3Options;

/// The global options that say how to reach a server.
const SERVER_OPTIONS: [&str; 8] = [
    "endpoint",
    "access_key_id",
    "secret_access_key_file",
    "token_file",
    "client_cert",
    "client_key",
    "ca_file",
    "config",
];

/// Refuses the S3 options of a command that calls a server, and the server's options of one that does not.
pub(crate) fn refuse_unused_options(line: &ArgMatches) -> Result<(), clap::Error> {
    let Some((action, given)) = line.subcommand_matches("backup").and_then(ArgMatches::subcommand) else {
        return Ok(());
    };
    let refusal = match action {
        "list" if !given.contains_id("storage") => {
            let s3 = S3Options::augment_args(Command::new("s3"));
            let option = first_given(given, s3.get_arguments().map(clap::Arg::get_id).map(Id::as_str));
            option.map(|option| {
                format!(
                    "{option} needs the URI of a folder of backups; without one, the server lists its own"
                )
            })
        }
        "list" | "verify" => without_server(given),
        "restore" => {
            // Released versions accept these, and a script for a disaster must not begin to fail.
            let is_json = given.get_one::<OutputFormat>("output") == Some(&OutputFormat::Json);
            let json = is_json.then(|| "--output json has no effect: a restore prints text".to_owned());
            for warning in without_server(given).into_iter().chain(json) {
                eprintln!("warning: {warning}");
            }
            None
        }
        _ => None,
    };
    refusal.map_or(Ok(()), |refusal| Err(clap::Error::raw(ErrorKind::ArgumentConflict, refusal + "\n")))
}

fn without_server(given: &ArgMatches) -> Option<String> {
    let option = first_given(given, SERVER_OPTIONS)?;
    Some(format!(
        "{option} has no effect: this command uses no server, and reaches the bucket by the --s3 options"
    ))
}

/// Returns the first of these options that is on the command line, as it is written there.
fn first_given<'a>(given: &ArgMatches, ids: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let id = ids.into_iter().find(|id| given.value_source(id) == Some(ValueSource::CommandLine))?;
    Some(format!("--{}", id.replace('_', "-")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Braid;

    #[test]
    fn an_option_that_a_backup_command_would_ignore_is_refused() {
        for (line, refused) in [
            ("backup list --s3-endpoint http://s3.example", Some("--s3-endpoint needs")),
            ("backup list --s3-requester-pays", Some("--s3-requester-pays needs")),
            ("backup list s3://lake/b --endpoint http://node.example", Some("--endpoint has no effect")),
            ("--ca-file ca.pem backup verify s3://lake/b", Some("--ca-file has no effect")),
            ("backup list --endpoint http://node.example", None),
            ("backup list s3://lake/b --s3-region north -o json", None),
            ("backup verify s3://lake/b --s3-region north", None),
            ("backup restore s3://lake/b --data copy --endpoint http://node.example", None),
            ("backup", None),
        ] {
            let words = std::iter::once("braid").chain(line.split(' '));
            let matches = Braid::definition().try_get_matches_from(words).unwrap();
            let error = refuse_unused_options(&matches).err().map(|error| error.to_string());
            assert_eq!(error.is_some(), refused.is_some(), "{line}: {error:?}");
            assert!(error.unwrap_or_default().contains(refused.unwrap_or_default()), "{line}");
        }
    }
}
