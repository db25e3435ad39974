//! Mutation testing: copies the source of a protocol for a test, with a switch for each planted mistake.

use std::{env, fmt::Write, fs, path::Path};

pub(crate) struct Copy {
    name: &'static str,
    pub(crate) source: String,
    mistakes: usize,
}

impl Copy {
    /// Reads some modules of a folder. Blanks separate their names, and `lib` is a whole crate.
    pub(crate) fn of(name: &'static str, folder: &str, modules: &str) -> Self {
        println!("cargo::rerun-if-changed={folder}");

        let source = modules.split(' ').map(|module| inline_module(folder, module)).collect();
        Self { name, source, mistakes: 0 }
    }

    /// Lets the test's `copy::is_planted` choose between two expressions, by the index of their mistake.
    pub(crate) fn plant(&mut self, mistake: &str, right: &str, wrong: &str) {
        let index = self.mistakes;
        self.mistakes += 1;

        if self.source.matches(right).count() == 1 {
            let switch = format!("(if crate::copy::is_planted({index}) {{ {wrong} }} else {{ {right} }})");
            self.source = self.source.replace(right, &switch);
        } else {
            // A panic would keep the other test programs from being built.
            let error =
                format!("the mistake \"{mistake}\" needs `{right}` once in the source: update `mistakes.rs`");
            writeln!(self.source, "compile_error!({error:?});").expect("a string has room");
        }
    }

    pub(crate) fn write(self) {
        let directory = env::var_os("OUT_DIR").expect("Cargo sets it");
        let path = Path::new(&directory).join(format!("{}.rs", self.name));

        fs::write(path, self.source).expect("the directory is writable");
    }
}

/// Returns the source of a module, with the modules in its folder.
fn inline_module(parent: &str, name: &str) -> String {
    let path = format!("{parent}/{name}");
    let file = if Path::new(&path).is_dir() { format!("{path}/mod.rs") } else { format!("{path}.rs") };
    let text = fs::read_to_string(file).expect("the protocol has this file");

    let folder = if name == "lib" { parent } else { &path };
    let inline = |line: &str| match declared_module(line) {
        Some(child) => inline_module(folder, child),
        None => format!("{line}\n"),
    };
    let body: String = text.lines().map(inline).collect();

    format!("pub(crate) mod {name} {{\n{body}}}\n")
}

fn declared_module(line: &str) -> Option<&str> {
    line.trim_start_matches("pub(crate) ").strip_prefix("mod ")?.strip_suffix(';')
}
