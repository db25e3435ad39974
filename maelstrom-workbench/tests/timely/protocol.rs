//! A design combined with a test setting, independent of the type of its nodes.

use std::fmt;

use maelstrom::Node;
use maelstrom_workbench::{Report, Simulation, random::Streams};

use super::{
    designs::{DESIGNS, Design},
    setting::Setting,
};

pub(super) struct Protocol {
    design: &'static Design,
    setting: Setting,
    pub(super) test: Box<dyn Test>,
}

/// A simulation of any type of node.
pub(super) trait Test {
    fn explore(&self, runs: u64) -> Report;
    fn find(&self, runs: u64) -> Report;
}

impl Protocol {
    pub(super) fn draw(seed: u64) -> Self {
        let mut random = Streams::new(seed).stream("protocol");
        let design = &DESIGNS[random.index(DESIGNS.len())];
        let setting = Setting::draw(&design.needs, &mut random);

        Self { design, test: (design.test)(&setting), setting }
    }

    pub(super) fn features(&self) -> Vec<&'static str> {
        self.setting.features().chain([self.design.name]).collect()
    }
}

impl fmt::Display for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\n{:?}", self.design.name, self.setting)
    }
}

impl<N: Node> Test for Simulation<N> {
    fn explore(&self, runs: u64) -> Report {
        Simulation::explore(self, runs)
    }

    fn find(&self, runs: u64) -> Report {
        Simulation::find(self, runs)
    }
}
