//! The secrets and hosts of hooks and checks.

use braid_types::{RepositoryName, Time};

use crate::field::record;
use crate::secret::Secret;

record! {
    /// A secret, a variable or a host that a repository gets. It has no value.
    SecretInfo = SecretInfo {
        /// Its name.
        name: String,
        /// `stored` in the repository, `bound` to it, `server-wide`, or `unbound` for a variable that only the hooks of administrators get.
        source: String,
    } with new and {
        /// Who has set a stored secret.
        user: Option<String>,
        /// When that was.
        set_at: Option<Time> as optional,
        /// It changes whenever a stored secret is set, and tells nothing about the value.
        revision: String,
    }
}

record! {
    /// What the hooks and checks of a repository can use.
    Secrets = Secrets {
        /// Its secrets and the server's variables, ordered by name.
        secrets: Vec<SecretInfo>,
        /// The allowed hosts, ordered by name.
        hosts: Vec<SecretInfo>,
    } with new
}

record! {
    /// Lists the secrets, variables and hosts that a repository gets.
    ListSecrets = ListSecretsRequest {
        /// The repository.
        repository: RepositoryName,
    } with new
}

record! {
    /// Stores a secret, or replaces its value.
    SetSecret = SetSecretRequest {
        /// The repository.
        repository: RepositoryName,
        /// Letters, digits and underscores. A hook names it as `{{ ENV.NAME }}`.
        name: String,
        /// Up to 48 KiB.
        value: Secret,
    } with new
}

record! {
    /// Deletes a secret.
    DeleteSecret = DeleteSecretRequest {
        /// The repository.
        repository: RepositoryName,
        /// The secret's name.
        name: String,
    } with new
}

record! {
    /// A variable or an allowed host of the server.
    ServerBinding = ServerBinding {
        /// Its name.
        name: String,
        /// Whether all repositories get it.
        server_wide: bool,
        /// If not, those that do. There may be none.
        repositories: Vec<String>,
        /// Whether the server that answers has it.
        configured: bool,
    } with new and {
        /// Whether it is a variable that is neither bound nor shared. Only hooks that administrators have written get it.
        unbound: bool,
    }
}

record! {
    /// The server's variables and allowed hosts.
    ServerBindings = ServerBindings {
        /// The variables, ordered by name.
        variables: Vec<ServerBinding>,
        /// The hosts, ordered by name.
        hosts: Vec<ServerBinding>,
    } with new
}

record! {
    /// Lists the server's variables and allowed hosts.
    #[derive(Default)]
    ListServerBindings = ListServerBindingsRequest {}
}

record! {
    /// Changes which repositories get one of the server's variables or allowed hosts.
    ChangeServerBinding = ChangeServerBindingRequest {
        /// `variable` or `host`.
        kind: String,
        /// Its name.
        name: String,
        /// `bind` and `unbind` add and remove one repository. `share` gives it to all repositories.
        action: String,
        /// The repository; `None` for `share`.
        repository: Option<RepositoryName>,
    } with new
}
