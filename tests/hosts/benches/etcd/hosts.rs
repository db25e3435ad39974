//! Code that the clusters of both transports share. Their members are `n0`, `n1` and `n2`.

use serde_json::Value;

use crate::support::{Program, command, until};

/// Founds the cluster as an operator with these variables, and returns the number of its leader.
pub(crate) async fn init(program: &str, variables: &[(&str, &str)]) -> usize {
    let operate = |arguments: &[&str]| {
        let output = command(program).args(arguments).envs(variables.iter().copied()).output().unwrap();
        output.status.success().then_some(output.stdout)
    };
    operate(&["init"]).unwrap();

    let status = until("the service is healthy", async || operate(&["status", "--json"])).await;
    let status: Value = serde_json::from_slice(&status).unwrap();
    status["leader"].as_str().unwrap()[1..].parse().unwrap()
}

/// Returns the process ids of these hosts and their nodes.
pub(crate) fn processes(hosts: &[Program]) -> Vec<String> {
    hosts.iter().flat_map(|host| [host.0.id().to_string(), host.child()]).collect()
}
