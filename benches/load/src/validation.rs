//! Checks of the options of a run against each other.

use anyhow::ensure;

use crate::arguments::Run;
use crate::target::Api;
use crate::workload::Workload;

/// Rejects ambiguous targets and workloads that cannot run.
pub(crate) fn check(arguments: &Run) -> anyhow::Result<()> {
    let names: Vec<&str> =
        arguments.target_options.targets.iter().map(|target| target.name.as_str()).collect();
    for (place, name) in names.iter().enumerate() {
        ensure!(
            !names[..place].contains(name),
            "two targets are named '{name}': give each a name, as in a=URL"
        );
    }
    let keys = arguments.target_options.keys.iter().map(|flag| flag.target.as_str());
    let processes = arguments.processes.iter().map(|flag| flag.target.as_str());
    let namespaces = arguments.target_options.namespaces.iter().map(|(name, _)| name.as_str());
    for name in keys.chain(processes).chain(namespaces) {
        ensure!(names.contains(&name), "there is no target '{name}', only {}", names.join(" and "));
    }
    let has_grpc = arguments.target_options.targets.iter().any(|target| target.api == Api::Grpc);
    ensure!(
        has_grpc || arguments.connections.is_none(),
        "--connections needs a grpc:// target: by REST and S3, each client has its own connection"
    );
    for workload in &arguments.workloads {
        for target in &arguments.target_options.targets {
            ensure!(
                workload.suits(target.api),
                "'{}' cannot be measured on {}: not supported by the S3 API",
                workload.name(),
                target.url()
            );
        }
        ensure!(
            *workload != Workload::Import || arguments.import_from.is_some(),
            "'import' needs --import-from, a folder in a bucket that all targets can read"
        );
    }
    check_effects(arguments)
}

/// Rejects options that would have no effect.
fn check_effects(arguments: &Run) -> anyhow::Result<()> {
    let used = |uses: fn(Workload) -> bool| arguments.workloads.iter().copied().any(uses);
    let has_s3 = arguments.target_options.targets.iter().any(|target| target.api == Api::S3);
    for (option, is_given, is_used) in [
        ("--at", arguments.at.is_some(), used(Workload::uses_at)),
        ("--branches", arguments.branches.is_some(), used(Workload::uses_branches)),
        ("--calls", arguments.calls.is_some(), used(Workload::uses_calls)),
    ] {
        ensure!(!is_given || is_used, "{option} applies to none of these workloads");
        ensure!(!is_given || !has_s3, "{option} does not apply to an S3 target, whose URL names the ref");
    }
    Ok(())
}

/// Rejects more branches than the clients of all generators can use.
pub(crate) fn check_branches(arguments: &Run, generators: usize) -> anyhow::Result<()> {
    let branches = arguments.branches.map_or(1, usize::from);
    for workload in arguments.workloads.iter().filter(|workload| workload.uses_branches()) {
        let clients = arguments.clients.unwrap_or(workload.clients()) * generators;
        ensure!(
            branches <= clients,
            "--branches is {branches}, but '{}' has only {clients} clients",
            workload.name()
        );
    }
    Ok(())
}
