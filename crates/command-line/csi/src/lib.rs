//! A read-only CSI driver: one process on each machine of a Kubernetes cluster mounts commits for the pods there.
//!
//! The kubelet *publishes* a volume before its pod starts, repeats that about once a minute with the pod's current credentials, and
//! *unpublishes* it when the pod is gone. The driver guarantees these things:
//!
//! * A volume shows one commit for its whole life, also after a restart of the driver or the machine.
//! * A volume is read with its pod's credentials alone. They are kept only in memory, and the driver has none of its own.
//! * A pod never sees its volume empty. While the driver is away, reads fail.

mod driver;
mod grpc;
mod proto;
mod publication;
mod records;
mod volumes;

pub use driver::{Driver, DriverConfig};
