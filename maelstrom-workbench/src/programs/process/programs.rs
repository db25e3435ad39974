//! The programs of a cluster: one for each role and version.

use std::{
    ffi::OsString,
    io,
    path::{Path, PathBuf},
    process::Command,
};

use crate::{
    base::layout::{Layout, role_of},
    harness::nemesis::{TimeJump, check_fitness},
    timed::config::ClusterOptions,
};

/// A node program with its arguments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeProgram {
    pub(super) path: PathBuf,
    pub(crate) arguments: Vec<OsString>,
    name: Option<String>,
}

/// What a cluster of programs is made of: its roles, their versions, its spare nodes and the kind of its links.
///
/// The names of the nodes are in [`ClusterOptions::nodes`](crate::cluster::ClusterOptions::nodes). A node's [role](role_of) is its name without the number.
///
/// ```
/// use maelstrom_workbench::{
///     cluster::ClusterOptions,
///     nemesis::Nemesis,
///     process::{NodeProgram, Programs},
/// };
///
/// let programs = Programs::new("proxy", NodeProgram::new("./proxy"))
///     .role("store", NodeProgram::new("./store").arguments(["--sync"]))
///     .upgrade("store", NodeProgram::new("./store-2"));
///
/// let mut options = ClusterOptions::new(["proxy0", "proxy1", "store0", "store1", "store2"]);
/// options.nemeses = vec![Nemesis::upgrades(), Nemesis::kills().role("proxy")];
/// // Four clients, two at each proxy.
/// options.concurrency = programs.layout().workers(&options.nodes, 4);
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Programs {
    /// The roles with their programs. There is at least one.
    roles: Vec<Role>,
    /// The layout as the user has set it, without the versions and without the default role for clients.
    given: Layout,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Role {
    name: String,
    /// The versions of the role's program, oldest first. There is at least one.
    versions: Vec<NodeProgram>,
}

impl NodeProgram {
    /// The program at this path, without arguments.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into(), arguments: Vec::new(), name: None }
    }

    /// Adds arguments.
    #[must_use]
    pub fn arguments<A: Into<OsString>>(mut self, arguments: impl IntoIterator<Item = A>) -> Self {
        self.arguments.extend(arguments.into_iter().map(Into::into));
        self
    }

    /// Sets its name in messages. The default is its path with its arguments.
    #[must_use]
    pub fn named(mut self, name: impl Into<String>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Returns its name in messages.
    pub fn name(&self) -> String {
        self.name.clone().unwrap_or_else(|| {
            let words = [self.path.as_os_str()].into_iter().chain(self.arguments.iter().map(AsRef::as_ref));
            words.map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ")
        })
    }

    /// Returns the path of the program.
    pub fn path(&self) -> &Path {
        &self.path
    }

    pub(crate) fn command(&self) -> Command {
        let mut command = super::launch::command(&self.path);
        command.args(&self.arguments);
        command
    }
}

impl Programs {
    /// Begins with the program of one role. Nodes of a role that gets no program run this one, too.
    pub fn new(role: &str, program: NodeProgram) -> Self {
        Self { roles: vec![Role::new(role, program)], given: Layout::default() }
    }

    /// Adds a role with its program.
    ///
    /// # Panics
    /// If there is such a role already.
    #[must_use]
    #[track_caller]
    pub fn role(mut self, role: &str, program: NodeProgram) -> Self {
        assert!(self.roles.iter().all(|known| known.name != role), "there is a role `{role}` already");
        self.roles.push(Role::new(role, program));
        self
    }

    /// Adds the next version of a role. An [upgraded](crate::nemesis::Nemesis::upgrades) node restarts as this program, with
    /// its storage.
    ///
    /// # Panics
    /// If there is no such role so far.
    #[must_use]
    #[track_caller]
    pub fn upgrade(mut self, role: &str, program: NodeProgram) -> Self {
        let Some(known) = self.roles.iter_mut().find(|known| known.name == role) else {
            panic!("there is no role `{role}` so far");
        };
        known.versions.push(program);
        self
    }

    /// Lets clients talk to the nodes of this role, and of those in further calls. By default they talk to the first role.
    #[must_use]
    pub fn clients_at(mut self, role: &str) -> Self {
        self.given.client_roles.insert(role.to_owned());
        self
    }

    /// Lets these of the cluster's nodes be absent until they [join](crate::nemesis::Nemesis::joins).
    #[must_use]
    pub fn spare_nodes<S: Into<String>>(mut self, names: impl IntoIterator<Item = S>) -> Self {
        self.given.spare_nodes.extend(names.into_iter().map(Into::into));
        self
    }

    /// Lets the messages of each link arrive in the order in which they were sent, as over TCP.
    #[must_use]
    pub fn ordered_links(mut self) -> Self {
        self.given.ordered_links = true;
        self
    }

    /// Returns what the cluster is made of, with the names of the programs as its versions.
    pub fn layout(&self) -> Layout {
        let names = |role: &Role| role.versions.iter().map(NodeProgram::name).collect();
        let versions = self.roles.iter().map(|role| (role.name.clone(), names(role)));

        let mut layout = Layout { versions: versions.collect(), ..self.given.clone() };
        if layout.client_roles.is_empty() && self.roles.len() > 1 {
            layout.client_roles.insert(self.roles[0].name.clone());
        }
        layout
    }

    /// One program for all nodes.
    pub(crate) fn only<A: Into<OsString>>(
        path: impl Into<PathBuf>,
        arguments: impl IntoIterator<Item = A>,
    ) -> Self {
        Self::new("n", NodeProgram::new(path).arguments(arguments))
    }

    /// Returns the programs of the node with this name, oldest first.
    pub(crate) fn versions_of(&self, node: &str) -> &[NodeProgram] {
        let role = role_of(node);
        &self.roles.iter().find(|known| known.name == role).unwrap_or(&self.roles[0]).versions
    }

    /// Whether there is more than one program, so that a message has to say which it means.
    pub(crate) fn are_several(&self) -> bool {
        self.roles.len() > 1 || self.roles[0].versions.len() > 1
    }

    /// Checks that a run has the nodes that these programs name, and that its faults can happen.
    pub(crate) fn check(&self, config: &ClusterOptions) -> io::Result<()> {
        Self::refuse_time_jumps(config)?;

        // Shrinking may have removed any node.
        if config.schedule.is_some() {
            return Ok(());
        }

        let invalid = |text| io::Error::new(io::ErrorKind::InvalidInput, text);
        let is_unused = |role: &&Role| config.nodes.iter().all(|node| role_of(node) != role.name);

        if let Some(role) = self.roles.iter().find(is_unused).filter(|_| self.are_several()) {
            return Err(invalid(format!("no node has the role `{0}`: name one `{0}0`", role.name)));
        }
        if let Some(spare) = self.given.spare_nodes.iter().find(|spare| !config.nodes.contains(spare)) {
            return Err(invalid(format!("the spare node {spare} is not among the nodes")));
        }
        let faults: Vec<_> = config.all_faults().copied().collect();
        check_fitness(&config.nodes, &self.layout(), &faults).map_err(|unfit| invalid(unfit.to_string()))
    }

    pub(crate) fn refuse_time_jumps(config: &ClusterOptions) -> io::Result<()> {
        if config.has_time_jumps() {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, TimeJump::NOT_FOR_PROGRAMS));
        }
        Ok(())
    }

    /// The program that [`new`](Self::new) got.
    pub(crate) fn first_mut(&mut self) -> &mut NodeProgram {
        &mut self.roles[0].versions[0]
    }

    /// Returns the same programs with the paths that a function finds for them. They keep their names.
    pub(super) fn with_paths(&self, find: impl Fn(&Path) -> io::Result<PathBuf>) -> io::Result<Self> {
        let mut found = self.clone();

        for program in found.roles.iter_mut().flat_map(|role| &mut role.versions) {
            program.name = Some(program.name());
            program.path = find(&program.path)?;
        }
        Ok(found)
    }
}

impl Role {
    fn new(name: &str, first_version: NodeProgram) -> Self {
        Self { name: name.to_owned(), versions: vec![first_version] }
    }
}
