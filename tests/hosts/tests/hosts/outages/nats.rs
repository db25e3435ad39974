//! Restarts and reloads of the servers of NATS.

use super::Faults;
use crate::{
    service::Service,
    support::{CONFIGURATION, Server, empty_directory, free_port},
};

const NODE_USER: &str = "password: $NODE_PASSWORD";

const FAULTS: [Fault; 11] = [
    Fault::RestartOne,
    Fault::RestartAll,
    Fault::Reload,
    Fault::StopAll,
    Fault::FreezeOne,
    Fault::DenyHosts(r#"subscribe: { deny: ["request.>", "direct.>"] }"#),
    Fault::DenyHosts(r#"subscribe: { deny: "direct.>" }"#),
    Fault::DenyHosts(r#"subscribe: { deny: "node.>" }"#),
    Fault::DenyHosts(r#"publish: { deny: "_R_.>" }"#),
    Fault::ChangePassword("$NODE_PASSWORD"),
    Fault::ChangePassword("$CLIENT_PASSWORD"),
];

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Fault {
    RestartOne,
    RestartAll,
    Reload,
    StopAll,
    FreezeOne,
    DenyHosts(&'static str),
    ChangePassword(&'static str),
}

/// The servers of NATS, each with its right configuration.
pub(super) struct Servers(Vec<(Server, String)>);

impl Servers {
    pub(super) fn start(name: &str, count: usize) -> Self {
        let directory = empty_directory(name);
        let ports: Vec<u16> = (0..count).map(|_| free_port()).collect();
        let routes: Vec<String> = ports.iter().map(|port| format!("nats://127.0.0.1:{port}")).collect();

        let start = |port| {
            let cluster =
                format!("cluster {{ name: test, listen: \"127.0.0.1:{port}\", routes: {routes:?} }}");
            let configuration = [CONFIGURATION, if count > 1 { &cluster } else { "" }].concat();

            (Server::in_directory(directory.clone(), &configuration), configuration)
        };
        Self(ports.iter().map(start).collect())
    }

    pub(super) fn service(&self) -> Service {
        let urls: Vec<&str> = self.0.iter().map(|(server, _)| &*server.url).collect();
        Service::new(&urls.join(","), &self.0[0].0.directory)
    }
}

impl Faults for Servers {
    type Fault = Fault;
    const ALL: &[Fault] = &FAULTS;
    const MIN_OUTAGES: usize = 5;

    fn lasts(fault: Fault) -> bool {
        !matches!(fault, Fault::RestartOne | Fault::RestartAll | Fault::Reload)
    }

    /// An operator has no client's credentials, so only that client can notice this.
    fn is_of_one_client(fault: Fault) -> bool {
        fault == Fault::ChangePassword("$CLIENT_PASSWORD")
    }

    fn begin(&mut self, fault: Fault, random: &mut fastrand::Rng) {
        let chosen = random.usize(..self.0.len());

        for (index, (server, right)) in self.0.iter_mut().enumerate() {
            match fault {
                Fault::RestartOne | Fault::FreezeOne if index != chosen => {}
                Fault::RestartOne | Fault::RestartAll => server.restart(),
                Fault::Reload => server.reload(right),
                Fault::StopAll => server.program = None,
                Fault::FreezeOne => server.program.as_ref().unwrap().signal("STOP"),
                Fault::DenyHosts(rule) => {
                    server.reload(
                        &right.replace(NODE_USER, &format!("{NODE_USER}, permissions: {{ {rule} }}")),
                    );
                }
                Fault::ChangePassword(variable) => server.reload(&right.replace(variable, "another")),
            }
        }
    }

    fn repair(&mut self, fault: Fault) {
        for (server, right) in &mut self.0 {
            match fault {
                Fault::StopAll => server.restart(),
                Fault::FreezeOne => server.program.as_ref().unwrap().signal("CONT"),
                _ => server.reload(right),
            }
        }
    }
}
