//! Copies a protocol of the runtime for the test of the same name, with a switch for each of its mistakes.

use std::{env, fmt::Write, fs, path::Path};

pub(crate) struct Copy {
    name: &'static str,
    pub(crate) source: String,
    mistakes: usize,
}

impl Copy {
    /// Reads some modules of a folder of the runtime. Blanks separate their names.
    pub(crate) fn of(name: &'static str, modules: &str) -> Self {
        let folder = format!("../../maelstrom-node/src/{name}");
        println!("cargo::rerun-if-changed={folder}");

        let mut source = String::new();
        for module in modules.split(' ') {
            let text =
                fs::read_to_string(format!("{folder}/{module}.rs")).expect("the protocol has this file");
            writeln!(source, "pub(crate) mod {module} {{\n{text}}}").expect("a string has room");
        }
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
