//! The error messages of a host that must not run. None advises a step that destroys data, since any
//! directory may hold the last copy.

use maelstrom::Error;

use super::{HostConfig, directory::replacement_mark};
use crate::{
    rules::{Refusal, identity::Identity},
    transport::names::UNNAMED,
};

impl HostConfig {
    pub(super) fn explain(&self, refusal: &Refusal) -> Error {
        let (id, data) = (&self.id, self.data.display());

        Error::precondition_failed(match refusal {
            Refusal::OtherService(service) => {
                let (owner, flags) = match service {
                    Some(name) => (
                        format!("`{name}`"),
                        format!("`--service {name}`, which `maelstrom-host` takes at `setup`"),
                    ),
                    None => (
                        "without a name".to_owned(),
                        format!(
                            "`maelstrom-host setup --service {UNNAMED}`, or over NATS no `--service` and no MAELSTROM_SERVICE"
                        ),
                    ),
                };
                format!(
                    "{data} belongs to the service {owner}: start this host in another directory, or for that service ({flags}). \
                     To rename that service, stop all its hosts, and remove {} on each machine",
                    Identity::path(&self.data).display()
                )
            }
            Refusal::OtherNode(owner) => {
                format!(
                    "{data} belongs to {owner}, but this node is {id}: start this host as {owner}, or in another directory"
                )
            }
            Refusal::Replaced => format!(
                "the service was restored from a backup, and {data} has data of the cluster before that. To join, move that directory \
                 aside and keep it, since it may have later writes. To go back to the earlier cluster, stop the new one and remove {}",
                replacement_mark(&self.data).display()
            ),
            Refusal::OtherCluster(other) => format!(
                "{other} serves another cluster under this service's name, so {id} does not run: check that name and the directory. \
                 If {data} has the right data, stop the hosts of that other cluster first"
            ),
            Refusal::OtherProgram(other) => format!(
                "{} is the program of another service than {other} and most members run: start this host \
                 with the members' program",
                self.program.display()
            ),
            Refusal::SameId => {
                format!(
                    "another host already runs {id}: stop it, or start this one as another node or for another service"
                )
            }
        })
    }
}
