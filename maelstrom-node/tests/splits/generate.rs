//! The build script that generates the nodes of the test program `splits`.
//!
//! Each seed gives a node whose handlers call and schedule each other. The node is written once with all handlers in its own block, and
//! several times with the same handlers spread over modules. `SPLIT_NODES` sets the number of seeds.

use std::{env, fs, path::Path};

use fastrand::Rng;

const DEFAULT_NODES: u64 = 4;
const SPLITS_PER_NODE: usize = 3;

/// The places that a module can have, with the ways in which it imports from the node's module.
const MODULES: [Module; 5] = [
    Module { path: "glob", imports: "use super::*;" },
    Module { path: "named", imports: "use super::{Member, MemberEvent};" },
    Module { path: "outer::nested", imports: "use super::super::*;" },
    Module { path: "super::sibling", imports: "use super::node::*;" },
    // The first handler is always an event of this name.
    Module { path: "step_0", imports: "use super::*;" },
];

/// The intervals of timers are primes, so that no two timers are due at the same time in a test.
const INTERVALS_MS: [u64; 10] = [101, 103, 107, 109, 113, 127, 131, 137, 139, 149];

struct Module {
    path: &'static str,
    imports: &'static str,
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Request,
    AsyncRequest,
    Message,
    Event,
    Timer,
}

struct Handler {
    index: usize,
    kind: Kind,
    parameters: usize,
    /// The later handler that this handler calls or schedules.
    next: Option<usize>,
}

struct Node {
    handlers: Vec<Handler>,
    is_generic: bool,
    is_camel_case: bool,
}

fn main() {
    println!("cargo::rerun-if-changed=splits/generate.rs");
    println!("cargo::rerun-if-env-changed=SPLIT_NODES");

    let nodes = env::var("SPLIT_NODES").map_or(DEFAULT_NODES, |text| text.parse().expect("it is a number"));
    let tests: String = (0..nodes).map(test).collect();

    let folder = env::var_os("OUT_DIR").expect("cargo sets it");
    fs::write(Path::new(&folder).join("splits.rs"), tests).expect("the folder is writable");
}

/// Generates the module with the layouts of one node, and the test that compares them.
fn test(seed: u64) -> String {
    let mut rng = Rng::with_seed(seed);
    let node = Node::draw(seed, &mut rng);
    let count = node.handlers.len();

    let mut source = format!("mod seed_{seed} {{\n{}", node.layout("whole", &vec![None; count]));
    let mut splits = Vec::new();

    for split in 0..SPLITS_PER_NODE {
        let mut places: Vec<_> = (0..count).map(|_| rng.usize(..=MODULES.len()).checked_sub(1)).collect();

        // A node's own block can't have an event with the name of a module.
        places[0] = Some(rng.usize(..MODULES.len()));
        source += &node.layout(&format!("split_{split}"), &places);
        splits.push(format!("split_{split}::transcript()"));
    }

    let splits = splits.join(", ");
    format!(
        "{source}\n#[test]\nfn every_split_behaves_like_the_whole_node() {{ crate::compare({count}, &whole::transcript(), &[{splits}]); }}\n}}\n"
    )
}

impl Node {
    fn draw(seed: u64, rng: &mut Rng) -> Self {
        let count = rng.usize(7..=INTERVALS_MS.len());

        let mut kinds = vec![Kind::Request, Kind::AsyncRequest, Kind::Message, Kind::Event, Kind::Timer];
        while kinds.len() < count - 1 {
            kinds.push(kinds[rng.usize(..5)]);
        }
        rng.shuffle(&mut kinds);
        kinds.insert(0, Kind::Event);

        let handlers = kinds.iter().enumerate().map(|(index, &kind)| {
            let parameters = if kind == Kind::Timer { 0 } else { rng.usize(..3) };
            let later: Vec<_> = (index + 1..count).filter(|&later| kinds[later] != Kind::Timer).collect();
            Handler { index, kind, parameters, next: rng.choice(later) }
        });
        Self { handlers: handlers.collect(), is_generic: seed % 2 == 1, is_camel_case: seed % 4 >= 2 }
    }

    /// Generates the node with each handler in the module at its index in `places`, or in the node's own block.
    fn layout(&self, name: &str, places: &[Option<usize>]) -> String {
        let (parameters, ty, concrete) = if self.is_generic {
            ("<T: Default + 'static>", "Member<T>", "Member<u8>")
        } else {
            ("", "Member", "Member")
        };
        let marker = if self.is_generic { "marker: std::marker::PhantomData<T>," } else { "" };
        let rename_all = if self.is_camel_case { "rename_all = \"camelCase\"," } else { "" };

        let block = |place: Option<usize>| {
            let handlers = self.handlers.iter().filter(|handler| places[handler.index] == place);
            let methods: String = handlers.map(|handler| self.method(handler)).collect();
            format!("impl{parameters} {ty} {{\n{methods}}}")
        };

        let (mut listed, mut children, mut siblings) = (Vec::new(), String::new(), String::new());
        for (place, Module { path, imports }) in MODULES.iter().enumerate() {
            if !places.contains(&Some(place)) {
                continue;
            }
            listed.push(*path);

            let content = format!("{imports}\n#[maelstrom::handlers({rename_all})]\n{}", block(Some(place)));
            let (place, module) = match path.split_once("::") {
                None => (&mut children, format!("mod {path} {{\n{content}\n}}\n")),
                Some(("super", name)) => (&mut siblings, format!("mod {name} {{\n{content}\n}}\n")),
                Some((outer, name)) => {
                    (&mut children, format!("mod {outer} {{ pub mod {name} {{\n{content}\n}} }}\n"))
                }
            };
            place.push_str(&module);
        }

        let (listed, own_block, driver) = (listed.join(", "), block(None), self.driver());
        format!(
            "mod {name} {{
                pub mod node {{
                    #[derive(Default)]
                    pub struct {ty} {{ pub runs: Vec<(usize, Vec<u64>)>, {marker} }}

                    #[maelstrom::node({rename_all} handlers({listed}))]
                    {own_block}

                    {children}
                }}
                {siblings}

                pub fn transcript() -> crate::Transcript {{
                    use node::MemberEvent;

                    let mut node = maelstrom::testing::TestNode::<node::{concrete}>::new(\"n1\", [\"n1\", \"n2\"]);
                    let mut replies = Vec::new();
                    {driver}
                    let messages = crate::deliver_all(&mut node);
                    crate::Transcript {{ replies, messages, runs: node.state().runs.clone() }}
                }}
            }}\n"
        )
    }

    fn method(&self, handler: &Handler) -> String {
        let Handler { index, kind, parameters, next } = *handler;
        let names: Vec<_> = (0..parameters).map(|number| format!("the_value_{number}")).collect();
        let declared = names.iter().map(|name| format!("{name}: u64, ")).collect::<Vec<_>>().concat();

        let record = format!("runs.push(({index}, vec![{}]))", names.join(", "));
        let trigger =
            next.map_or_else(|| "let _ = ctx;".to_owned(), |next| self.handlers[next].trigger(index));
        let inputs = format!("ctx: &maelstrom::Context<Self>, {declared}");

        let annotation = match kind {
            Kind::Request | Kind::AsyncRequest => "rpc(reply(the_answer))".to_owned(),
            Kind::Message => "message".to_owned(),
            Kind::Event => "event".to_owned(),
            Kind::Timer => format!("every({}ms)", INTERVALS_MS[index]),
        };
        let method = match kind {
            Kind::Request => format!(
                "fn step_{index}(&mut self, {inputs}) -> usize {{ self.{record}; {trigger} {index} }}"
            ),
            Kind::AsyncRequest => format!(
                "async fn step_{index}(node: &maelstrom::Handle<Self>, {inputs}) -> usize {{ node.with(|node| node.{record}); {trigger} {index} }}"
            ),
            _ => format!("fn step_{index}(&mut self, {inputs}) {{ self.{record}; {trigger} }}"),
        };
        format!("#[{annotation}]\n{method}\n")
    }

    /// Generates the statements with which a test reaches each handler from outside: by the typed client, or by injecting its event.
    fn driver(&self) -> String {
        let statements = self.handlers.iter().map(|handler| match handler.kind {
            Kind::Request | Kind::AsyncRequest => {
                format!("replies.push(node.run(async |client| client.{}.await.unwrap()));", handler.call(100))
            }
            Kind::Message => format!("node.run(async |client| client.{});", handler.call(100)),
            Kind::Event => format!("node.inject({});", handler.event(100)),
            Kind::Timer => String::new(),
        });
        statements.collect::<Vec<_>>().join("\n")
    }
}

impl Handler {
    /// Generates the statement with which the handler at index `caller` makes this handler run.
    fn trigger(&self, caller: usize) -> String {
        match self.kind {
            Kind::Request | Kind::AsyncRequest => {
                format!("maelstrom::send_detached(ctx.peer(\"n2\").{});", self.call(caller))
            }
            Kind::Message => format!("ctx.peers(ctx.others()).{};", self.call(caller)),
            Kind::Event | Kind::Timer => {
                format!("ctx.after(std::time::Duration::from_micros(10), {});", self.event(caller))
            }
        }
    }

    fn call(&self, first_value: usize) -> String {
        let arguments: Vec<_> =
            (0..self.parameters).map(|number| (first_value + number).to_string()).collect();
        format!("step_{}({})", self.index, arguments.join(", "))
    }

    fn event(&self, first_value: usize) -> String {
        let fields =
            (0..self.parameters).map(|number| format!("the_value_{number}: {}", first_value + number));
        let fields = fields.collect::<Vec<_>>().join(", ");

        let variant = format!("MemberEvent::Step{}", self.index);
        if fields.is_empty() { variant } else { format!("{variant} {{ {fields} }}") }
    }
}
