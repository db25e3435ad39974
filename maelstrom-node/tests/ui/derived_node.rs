#[derive(Default, maelstrom::Node)]
struct Echo;

impl Echo {
    fn echo(&self) {}
}

fn main() {
    Echo.echo();
}
