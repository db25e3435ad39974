//! How a host bounds and watches its node.

trials![];
