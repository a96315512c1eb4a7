//! `braid config`: checks configuration files and shows a server's effective options.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use braid_cli::GlobalOptions;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, Subcommand};

use crate::Braid;
use crate::config_file::{ConfigFile, SERVERS, complete};
use crate::kv_uri::without_password;

/// Checks the configuration file of servers, or shows the effective options.
#[derive(Debug, Args)]
pub struct Config {
    #[command(subcommand)]
    command: ConfigCommand,
}

#[derive(Debug, Subcommand)]
enum ConfigCommand {
    /// Check a configuration file: names and values of all options
    Check {
        /// The file
        #[arg(value_name = "FILE", default_value = "braid.toml")]
        file: PathBuf,
    },
    /// Show the options of a server, and the source of each
    Show {
        /// Kind of server
        #[arg(value_name = "SERVER", value_parser = SERVERS)]
        server: String,
    },
}

impl Config {
    pub(crate) async fn run(self, options: &GlobalOptions) -> anyhow::Result<ExitCode> {
        let root = Braid::definition();
        match self.command {
            ConfigCommand::Check { file: path } => {
                let file = ConfigFile::find(Some(&path), &root)?.expect("a file that is named is read");
                for server in SERVERS {
                    file.of(&root, server).try_for_each(|setting| file.check(&root, server, setting))?;
                }
                options_of(&root, file.server_with_store(), Some(&path))?;
                println!("'{}' is valid.", file.name);
            }
            ConfigCommand::Show { server } => show(&root, &server, options.config.as_deref())?,
        }
        Ok(ExitCode::SUCCESS)
    }
}

/// Returns the options that a server would get from the file and the environment.
fn options_of(root: &Command, server: &str, config: Option<&Path>) -> anyhow::Result<ArgMatches> {
    let mut line = vec!["braid".into(), server.into()];
    line.extend(config.iter().flat_map(|config| ["--config".into(), config.into()]));
    let mut matches = root.clone().ignore_errors(true).try_get_matches_from(complete(line, root)?)?;
    Ok(matches.remove_subcommand().expect("the server's command is there").1)
}

fn show(root: &Command, server: &str, config: Option<&Path>) -> anyhow::Result<()> {
    let file = ConfigFile::find(config, root)?;
    let matches = options_of(root, server, config)?;
    let command = root.find_subcommand(server).expect("servers are commands");
    for option in command.get_opts() {
        let (Some(name), id) = (option.get_long(), option.get_id().as_str()) else { continue };
        let Some(values) = matches.try_get_raw(id).ok().flatten() else {
            continue;
        };
        let values: Vec<_> = values.map(|value| without_password(&value.to_string_lossy())).collect();
        let from = match matches.value_source(id) {
            Some(ValueSource::EnvVariable) => {
                option.get_env().unwrap_or_default().to_string_lossy().into_owned()
            }
            Some(ValueSource::CommandLine) => {
                let file = file.as_ref().expect("nothing else was added to the line");
                let setting = file.of(root, server).find(|setting| setting.name == name);
                setting.map_or_else(String::new, |setting| format!("{}:{}", file.name, setting.line))
            }
            _ => "default".to_owned(),
        };
        println!("{:<50} # {from}", format!("{name} = {:?}", values.join(",")));
    }
    Ok(())
}
