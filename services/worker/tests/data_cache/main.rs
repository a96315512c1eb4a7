//! Workers that cache data, on loopback, with a node that follows them.

#[cfg(test)]
mod cluster;
#[cfg(test)]
mod erasing;
#[cfg(test)]
mod grants;
#[cfg(test)]
mod keeping;
#[cfg(test)]
#[cfg(test)]
mod protocol;
#[cfg(test)]
mod support;
