//! Options that every command takes.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

/// Options that every command takes, before or after its name.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Global options")]
pub struct GlobalOptions {
    /// Server: http://host:port or https://host:port; separate the nodes of a cluster by commas
    /// [env: BRAID_ENDPOINT] [default: http://127.0.0.1:8001]
    #[arg(long, global = true, value_name = "URL,…")]
    pub endpoint: Option<String>,

    /// Access key id [env: BRAID_ACCESS_KEY_ID]; the secret comes from BRAID_SECRET_ACCESS_KEY or a file
    #[arg(long, global = true, value_name = "ID")]
    pub access_key_id: Option<String>,

    /// File with the access key's secret
    #[arg(long, global = true, value_name = "FILE")]
    pub secret_access_key_file: Option<PathBuf>,

    /// File with a bearer token, in place of an access key [env: BRAID_TOKEN_FILE, or the token in BRAID_TOKEN]
    #[arg(long, global = true, value_name = "FILE")]
    pub token_file: Option<PathBuf>,

    /// PEM file with a client certificate, in place of an access key [env: BRAID_CLIENT_CERT]
    #[arg(long, global = true, value_name = "FILE")]
    pub client_cert: Option<PathBuf>,

    /// PEM file with its private key [env: BRAID_CLIENT_KEY]
    #[arg(long, global = true, value_name = "FILE")]
    pub client_key: Option<PathBuf>,

    /// PEM file with additional CA certificates to trust [env: BRAID_CA_FILE]
    #[arg(long, global = true, value_name = "FILE")]
    pub ca_file: Option<PathBuf>,

    /// Configuration file [env: BRAID_CONFIG] [default: $XDG_CONFIG_HOME/braid/config.toml or
    /// ~/.config/braid/config.toml]; of a server [env: BRAID_SERVER_CONFIG] [default: ./braid.toml]
    #[arg(long, global = true, value_name = "FILE")]
    pub config: Option<PathBuf>,

    /// Format of results and errors. A terminal gets headings and short commit ids; with BRAID_FORCE_TERMINAL=1, a pipe gets them too
    #[arg(long, short, global = true, value_enum, default_value_t, value_name = "FORMAT")]
    pub output: OutputFormat,

    /// Print only results and errors, no notes and summaries
    #[arg(long, short, global = true)]
    pub quiet: bool,

    /// Hide progress bars
    #[arg(long, global = true)]
    pub no_progress: bool,
}

/// Format of results and errors.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum OutputFormat {
    /// For people
    #[default]
    Text,
    /// For scripts: one JSON document, or one per line for lists
    Json,
}
