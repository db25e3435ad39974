//! An operator's slips, and the steps that `status` names.

trials![];
