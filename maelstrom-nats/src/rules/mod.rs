//! What hosts and `status` conclude from the reports of all hosts. Nothing here does input or output, or reads a clock.
