//! The methods of the contract.

use prost::Message;
use prost_types::FileDescriptorSet;

use crate::proto::FILE_DESCRIPTOR_SET;

/// Returns the paths of all methods, such as `/braid.v1.ObjectService/StatObject`.
///
/// # Panics
/// Never: the descriptor set is generated at build time.
pub fn methods() -> Vec<String> {
    let described = FileDescriptorSet::decode(FILE_DESCRIPTOR_SET).expect("the contract is described");
    let mut paths = Vec::new();
    for file in &described.file {
        for service in &file.service {
            let of_service = |method: &str| format!("/{}.{}/{method}", file.package(), service.name());
            paths.extend(service.method.iter().map(|method| of_service(method.name())));
        }
    }
    paths
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn methods_are_named_as_they_are_called() {
        let methods = methods();
        assert!(methods.len() > 100);
        for path in ["/braid.v1.ObjectService/StatObject", "/braid.v1.WorkerService/ReadFile"] {
            assert!(methods.iter().any(|method| method == path), "{path}: {methods:?}");
        }
    }
}
