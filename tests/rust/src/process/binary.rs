//! The `braid` binary, and short runs of it.

use std::ffi::OsStr;
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;
use tempfile::TempDir;

/// The exit status and output of a run of the binary.
#[derive(Debug)]
pub(super) struct Ended {
    pub(super) code: Option<i32>,
    pub(super) stdout: String,
    pub(super) stderr: String,
}

impl Ended {
    /// Asserts success and returns the output.
    #[track_caller]
    pub(super) fn ok(self) -> String {
        assert_eq!(self.code, Some(0), "{self:?}");
        self.stdout
    }

    /// Parses the output as one JSON document per line.
    #[track_caller]
    pub(super) fn json(self) -> Vec<Value> {
        self.ok().lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    /// Asserts that the run ended with this exit code and these messages.
    #[track_caller]
    pub(super) fn refused(&self, code: i32, said: &[&str]) {
        assert_eq!(self.code, Some(code), "{self:?}");
        for text in said {
            assert!(self.stderr.contains(text), "it should say '{text}': {self:?}");
        }
    }
}

/// Runs the binary to completion, without the settings of the user running the tests.
pub(super) fn run<S: AsRef<OsStr>>(arguments: &[S], environment: &[(&str, &str)]) -> Ended {
    let home = tempfile::tempdir().unwrap();
    let output = command(&home).args(arguments).envs(environment.iter().copied()).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    Ended { code: output.status.code(), stdout: text(output.stdout), stderr: text(output.stderr) }
}

/// Returns a command for the binary with an empty environment and instance credential lookup disabled.
pub(super) fn command(home: &TempDir) -> Command {
    command_of(path(), home)
}

/// Like `command`, for another build of the binary.
pub(super) fn command_of(program: &Path, home: &TempDir) -> Command {
    let mut command = Command::new(program);
    command
        .env_clear()
        .env("HOME", home.path())
        .env("AWS_EC2_METADATA_DISABLED", "true")
        .stdin(Stdio::null());
    command
}

/// Returns the path of the binary.
pub(super) fn path() -> &'static Path {
    Path::new(env!("CARGO_BIN_EXE_braid-under-test"))
}
