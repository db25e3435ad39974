use maelstrom::Part;

type Map = std::collections::BTreeMap<u8, u8>;

#[derive(Default)]
struct Server;

#[maelstrom::node]
impl Server {
    #[rpc]
    fn lock(
        #[field(alias = "ttl")] _lease: Option<u64>,
        #[field(rename = "by")] _owner: Option<u64>,
        #[field(with = maelstrom::pairs)] _ranges: Map,
    ) {}
}

#[derive(Default)]
struct WithoutAlias {
    server: Part<Server>,
}

#[maelstrom::node(parts(server: Server))]
impl WithoutAlias {
    #[rpc(overrides = server)]
    fn lock(_lease: Option<u64>) {}
}

#[derive(Default)]
struct OnlyAlias {
    server: Part<Server>,
}

#[maelstrom::node(parts(server: Server))]
impl OnlyAlias {
    #[rpc(overrides = server)]
    fn lock(_ttl: Option<u64>) {}
}

#[derive(Default)]
struct WithoutRename {
    server: Part<Server>,
}

#[maelstrom::node(parts(server: Server))]
impl WithoutRename {
    #[rpc(overrides = server)]
    fn lock(_owner: Option<u64>) {}
}

#[derive(Default)]
struct RightWithOthers {
    server: Part<Server>,
}

#[maelstrom::node(parts(server: Server))]
impl RightWithOthers {
    #[rpc(overrides = server)]
    fn lock(_limit: Option<u64>, _ranges: maelstrom::Pairs<Map>) {}
}

#[derive(Default)]
struct RightWithFewer {
    server: Part<Server>,
}

#[maelstrom::node(parts(server: Server))]
impl RightWithFewer {
    #[rpc(overrides = server)]
    fn lock(_by: Option<u64>) {}
}

fn main() {}
