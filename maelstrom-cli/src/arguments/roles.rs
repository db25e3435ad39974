//! The nodes of a test with their roles and programs, checked.

use std::io;

use maelstrom_workbench::{
    __private::input::{excerpt, listed},
    cluster::{Layout, role_of},
    process::{NodeProgram, Programs},
};

use super::{
    ArgErrors, NodeCommand, RoleOptions,
    nodes::MAX_NODES,
    role_options::{ForRole, NewRole, parse_role, parse_spares, parse_upgrade},
};

/// What the cluster of a test is made of.
#[derive(Clone)]
pub(crate) struct Roles {
    /// The names of all nodes. Spare ones follow the others of their role.
    pub(crate) nodes: Vec<String>,
    /// The roles of `--bin` come first. There is at least one, unless there were errors.
    all: Vec<Role>,
    with_clients: Vec<String>,
    ordered_links: bool,
}

#[derive(Clone)]
struct Role {
    name: String,
    is_of_bin: bool,
    spare_nodes: Vec<String>,
    /// The versions of the role's program, oldest first.
    versions: Vec<NodeCommand>,
}

impl Roles {
    /// Parses the options. `bin` is the program of `--bin` with the names of its nodes.
    pub(crate) fn new(
        bin: Option<(NodeCommand, Vec<String>)>,
        options: &RoleOptions,
        errors: &mut ArgErrors,
    ) -> Self {
        let mut roles = Self {
            nodes: Vec::new(),
            all: Vec::new(),
            with_clients: Vec::new(),
            ordered_links: options.ordered_links,
        };
        if let Some((command, nodes)) = bin {
            roles.add_bin(&command, nodes, options.is_given());
        }

        let added = options.role.iter().map(|text| parse_role(text).and_then(|role| roles.add_role(role)));
        // The other options would only miss a role that has an error.
        if added.filter_map(|added| errors.check("--role", added)).count() < options.role.len() {
            return roles;
        }

        for text in &options.upgrade_to {
            errors.check("--upgrade-to", parse_upgrade(text).and_then(|version| roles.add_version(&version)));
        }
        for text in &options.spare_nodes {
            errors.check("--spare-nodes", parse_spares(text).and_then(|spares| roles.add_spares(&spares)));
        }
        errors.check("--clients-at", roles.set_clients(&options.clients_at));
        roles
    }

    /// Returns the programs with their absolute paths.
    pub(crate) fn programs(&self) -> io::Result<Programs> {
        self.programs_with(|command| Ok(command.at(command.find()?)))
    }

    /// Returns the layout, whether or not the programs exist.
    pub(crate) fn layout(&self) -> Layout {
        let programs = self.programs_with(|command| Ok(command.at(command.path.clone())));
        programs.map_or_default(|programs| programs.layout())
    }

    /// Returns the nodes of `--only-nodes`, in their order in the cluster.
    pub(super) fn only(&self, list: &str) -> Result<Vec<String>, String> {
        let names: Vec<&str> = list.split(',').map(str::trim).collect();

        if let Some(unknown) = names.iter().find(|name| self.nodes.iter().all(|node| node != *name)) {
            return Err(format!(
                "there is no node `{}`; there are {}",
                excerpt(unknown),
                listed(&self.nodes)
            ));
        }
        Ok(self.nodes.iter().filter(|node| names.contains(&node.as_str())).cloned().collect())
    }

    fn programs_with(
        &self,
        program: impl Fn(&NodeCommand) -> io::Result<NodeProgram>,
    ) -> io::Result<Programs> {
        let (first, others) = self.all.split_first().ok_or(io::ErrorKind::InvalidInput)?;

        let mut programs = Programs::new(&first.name, program(&first.versions[0])?);
        for role in others {
            programs = programs.role(&role.name, program(&role.versions[0])?);
        }

        for role in &self.all {
            for version in &role.versions[1..] {
                programs = programs.upgrade(&role.name, program(version)?);
            }
            programs = programs.spare_nodes(&role.spare_nodes);
        }

        let programs = self.with_clients.iter().fold(programs, |programs, role| programs.clients_at(role));
        Ok(if self.ordered_links { programs.ordered_links() } else { programs })
    }

    /// Adds the nodes of `--bin` and their roles. With `--nodes a,b` one program has several roles, which are all added only if
    /// other options can name them.
    fn add_bin(&mut self, command: &NodeCommand, nodes: Vec<String>, are_roles_named: bool) {
        let named = if are_roles_named { nodes.len() } else { 1 };

        for name in nodes.iter().take(named).map(|node| role_of(node)) {
            if self.all.iter().all(|role| role.name != name) {
                self.all.push(Role { is_of_bin: true, ..Role::new(name, command.clone()) });
            }
        }
        self.nodes = nodes;
    }

    fn add_role(&mut self, NewRole { name, count, command }: NewRole<'_>) -> Result<(), String> {
        match self.all.iter().find(|role| role.name == name) {
            Some(role) if role.is_of_bin => return Err(format!("`{name}` is the role of nodes of --bin")),
            Some(_) => return Err(format!("`{name}` is given twice; --upgrade-to adds a version")),
            None => self.check_capacity(count)?,
        }

        self.nodes.extend((0..count).map(|number| format!("{name}{number}")));
        self.all.push(Role::new(name.to_owned(), command));
        Ok(())
    }

    fn add_version(&mut self, version: &ForRole<'_, NodeCommand>) -> Result<(), String> {
        for role in self.meant_by(version.role)? {
            self.all[role].versions.push(version.value.clone());
        }
        Ok(())
    }

    fn add_spares(&mut self, spares: &ForRole<'_, usize>) -> Result<(), String> {
        let [role] = self.meant_by(spares.role)?[..] else {
            return Err("the nodes of --bin have several roles: write `ROLE=N`".to_owned());
        };
        self.check_capacity(spares.value)?;

        let role = &mut self.all[role];
        if !role.spare_nodes.is_empty() {
            return Err(format!("it is given twice for the role `{}`", role.name));
        }

        // The default names begin with n1, and those of `--nodes` can have any numbers.
        let is_of_role = |node: &&String| role_of(node) == role.name;
        let numbers =
            self.nodes.iter().filter(is_of_role).filter_map(|node| node[role.name.len()..].parse().ok());
        let first = numbers.max().map_or(0, |last: u64| u128::from(last) + 1);
        role.spare_nodes =
            (first..).take(spares.value).map(|number| format!("{}{number}", role.name)).collect();

        let end = self.nodes.iter().rposition(|node| role_of(node) == role.name).map_or(0, |last| last + 1);
        self.nodes.splice(end..end, role.spare_nodes.iter().cloned());
        Ok(())
    }

    fn set_clients(&mut self, given: &[String]) -> Result<(), String> {
        let mut roles =
            if given.is_empty() && self.all.len() > 1 { self.meant_by(None)? } else { Vec::new() };
        for name in given {
            roles.extend(self.meant_by(Some(name.trim()))?);
        }

        self.with_clients = roles.into_iter().map(|role| self.all[role].name.clone()).collect();
        Ok(())
    }

    /// Returns the positions of the role with this name; without a name, of those of `--bin`, or else of the first.
    fn meant_by(&self, name: Option<&str>) -> Result<Vec<usize>, String> {
        let Some(name) = name else {
            let of_bin = self.all.iter().filter(|role| role.is_of_bin).count();
            return Ok((0..of_bin.max(1)).collect());
        };

        let names: Vec<&str> = self.all.iter().map(|role| &*role.name).collect();
        let position = names.iter().position(|known| *known == name);
        let unknown = || format!("there is no role `{}`; there are {}", excerpt(name), listed(&names));
        Ok(vec![position.ok_or_else(unknown)?])
    }

    fn check_capacity(&self, count: usize) -> Result<(), String> {
        if self.nodes.len() + count > MAX_NODES {
            return Err(format!("there are more nodes than the limit of {MAX_NODES}"));
        }
        Ok(())
    }
}

impl Role {
    fn new(name: String, first_version: NodeCommand) -> Self {
        Self { name, is_of_bin: false, spare_nodes: Vec::new(), versions: vec![first_version] }
    }
}
