//! [`Process`]: the engine of a node of any version.

use std::time::Duration;

use maelstrom::engine::{Engine, EngineOptions, Output};

use super::{
    case::{Addition, Case},
    change::{Version, View},
    nodes::{OneField, Readable, TwoFields},
    types::{NewState, OldState},
};

/// A running node of any version. All times are measured from the start of the process.
pub(super) trait Process {
    fn handle(&mut self, now: Duration, input: Input<'_>, output: &mut Output);
    fn next_timer(&self) -> Option<Duration>;
    fn view(&self) -> View;
    fn new_state(&self) -> Option<&NewState>;
}

#[derive(Clone, Copy)]
pub(super) enum Input<'l> {
    Line(&'l str),
    Timer,
    Shutdown,
}

pub(super) fn spawn(case: &Case, version: Version, options: EngineOptions) -> Box<dyn Process> {
    if version == Version::New {
        Box::new(Engine::<TwoFields<NewState>>::new(case.tuning, options))
    } else if case.additions.contains(&Addition::GossipedField) {
        Box::new(Engine::<OneField>::new(case.tuning, options))
    } else {
        Box::new(Engine::<TwoFields<OldState>>::new(case.tuning, options))
    }
}

impl<N: Readable> Process for Engine<N> {
    fn handle(&mut self, now: Duration, input: Input<'_>, output: &mut Output) {
        match input {
            Input::Line(line) => self.receive_str(now, line),
            Input::Timer => self.advance(now),
            Input::Shutdown => self.shutdown(now),
        }
        self.take_output(output);
    }

    fn next_timer(&self) -> Option<Duration> {
        self.deadline()
    }

    fn view(&self) -> View {
        self.state().expect("it has answered `init`").view()
    }

    fn new_state(&self) -> Option<&NewState> {
        self.state()?.new_state()
    }
}
