//! The folders and addresses of a test's services over the direct transport. Each service is set up when its first host needs it.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    fs,
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    rc::Rc,
};

use crate::{
    slow_link::Link,
    support::{HOST_PROGRAM, command, free_port},
};

pub(crate) struct Folders {
    /// The way to the members that get their addresses from now on.
    pub(crate) link: Cell<Option<Link>>,
    directory: PathBuf,
    machine_of: fn(&str) -> Ipv4Addr,
    /// By service and id.
    addresses: RefCell<BTreeMap<(String, String), Addresses>>,
}

#[derive(Clone, Copy)]
pub(crate) struct Addresses {
    /// Where the others connect to.
    pub(crate) listed: SocketAddr,
    pub(crate) own: SocketAddr,
    pub(crate) http: SocketAddr,
}

impl Folders {
    pub(crate) fn on_loopback(directory: &Path) -> Rc<Self> {
        Self::on_machines(directory, |_| Ipv4Addr::LOCALHOST)
    }

    pub(crate) fn on_machines(directory: &Path, machine_of: fn(&str) -> Ipv4Addr) -> Rc<Self> {
        let directory = directory.join("setup");
        fs::create_dir(&directory).unwrap();

        Rc::new(Self { link: Cell::default(), directory, machine_of, addresses: RefCell::default() })
    }

    /// Returns a folder within the directory of `setup`. Clients and operators use theirs in place.
    pub(crate) fn original(&self, service: &str, name: &str) -> PathBuf {
        self.directory.join(service).join(name)
    }

    pub(crate) fn addresses(&self, service: &str, id: &str) -> Addresses {
        let choose = || {
            let [own, http] = [free_port(), free_port()].map(|port| ((self.machine_of)(id), port).into());
            Addresses { listed: self.link.get().map_or(own, |link| link.to_address(own)), own, http }
        };
        *self.addresses.borrow_mut().entry((service.to_owned(), id.to_owned())).or_insert_with(choose)
    }

    /// Makes a host's copy of its folder, which lists only these ids. Clients and operators also keep the members that they had.
    pub(crate) fn install(&self, service: &str, id: &str, node_ids: &str, copy: &Path) {
        let former =
            fs::read_to_string(self.original(service, "operator").join("members")).unwrap_or_default();
        let entries = self.entries(service, node_ids);
        let all: BTreeSet<&str> = former.lines().chain(entries.iter().map(String::as_str)).collect();

        if all.len() > former.lines().count() {
            self.run(if former.is_empty() { "setup" } else { "set-addresses" }, service, all);
        }

        self.copy(service, id, copy);
        fs::write(copy.join("members"), entries.join("\n")).unwrap();
    }

    pub(crate) fn copy(&self, service: &str, id: &str, copy: &Path) {
        fs::create_dir_all(copy).unwrap();

        // A host may be starting, and must not find half of a file.
        for file in fs::read_dir(self.original(service, id)).unwrap().map(Result::unwrap) {
            fs::copy(file.path(), copy.join("draft")).unwrap();
            fs::rename(copy.join("draft"), copy.join(file.file_name())).unwrap();
        }
    }

    /// Returns an `ID=MACHINE:PORT` for each id.
    pub(crate) fn entries(&self, service: &str, node_ids: &str) -> Vec<String> {
        node_ids.split(',').map(|id| format!("{id}={}", self.addresses(service, id).listed)).collect()
    }

    /// Runs a command on the directory of `setup`.
    pub(crate) fn run<'a>(&self, name: &str, service: &str, arguments: impl IntoIterator<Item = &'a str>) {
        let mut command = command(HOST_PROGRAM);
        let output = command.arg(name).arg(self.directory.join(service)).args(arguments).output().unwrap();

        assert!(output.status.success(), "{output:?}");
    }
}
