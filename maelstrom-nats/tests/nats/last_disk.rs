//! Recovery from one disk.

trials![];
