//! The network between the programs of a test that runs over both transports.

use std::{
    path::{Path, PathBuf},
    rc::Rc,
};

use crate::{
    folders::Folders,
    service::Service,
    support::{CONFIGURATION, Server, empty_directory, rare_pings, write_script},
};

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Transport {
    Nats,
    Direct,
}

pub(crate) struct Network {
    /// An empty directory for the files of the test.
    pub(crate) directory: PathBuf,
    kind: Kind,
}

enum Kind {
    Nats(Server),
    Direct(Rc<Folders>),
}

impl Transport {
    pub(crate) fn empty_directory(self, test: &str) -> PathBuf {
        match self {
            Self::Nats => empty_directory(test),
            Self::Direct => empty_directory(&format!("direct-{test}")),
        }
    }
}

impl Network {
    pub(crate) fn start(transport: Transport, test: &str) -> Self {
        Self::with_configuration(transport, test, CONFIGURATION)
    }

    pub(crate) fn with_rare_pings(transport: Transport, test: &str) -> Self {
        Self::with_configuration(transport, test, &rare_pings())
    }

    /// The configuration is that of the NATS server, if there is one.
    pub(crate) fn with_configuration(transport: Transport, test: &str, configuration: &str) -> Self {
        Self::in_directory(transport, &transport.empty_directory(test), configuration)
    }

    pub(crate) fn in_directory(transport: Transport, directory: &Path, configuration: &str) -> Self {
        let kind = match transport {
            Transport::Nats => Kind::Nats(Server::in_directory(directory.to_owned(), configuration)),
            Transport::Direct => Kind::Direct(Folders::on_loopback(directory)),
        };
        Self { directory: directory.to_owned(), kind }
    }

    pub(crate) fn script(&self, text: &str) -> PathBuf {
        write_script(&self.directory, text)
    }

    pub(crate) fn stop_any_server(&mut self) {
        if let Kind::Nats(server) = &mut self.kind {
            server.program = None;
        }
    }

    pub(crate) fn restart_any_server(&mut self) {
        if let Kind::Nats(server) = &mut self.kind {
            server.restart();
        }
    }
}

impl From<&Network> for Service {
    fn from(network: &Network) -> Self {
        match &network.kind {
            Kind::Nats(server) => server.into(),
            Kind::Direct(folders) => Self::direct(Rc::clone(folders), &network.directory),
        }
    }
}

impl From<&Server> for Service {
    fn from(server: &Server) -> Self {
        Self::new(&server.url, &server.directory)
    }
}
