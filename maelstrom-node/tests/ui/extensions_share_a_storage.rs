use maelstrom::Part;

#[derive(Default)]
struct Server;

#[maelstrom::node]
impl Server {
    #[rpc]
    fn lock() {}
}

#[derive(Default)]
struct Both {
    server: Part<Server>,
    other: Part<Server>,
}

#[maelstrom::node(extends(server: Server, other: Server as "other."))]
impl Both {}

#[derive(Default)]
struct Again {
    server: Part<Both>,
}

#[maelstrom::node(extends(server: Both))]
impl Again {}

fn main() {}
