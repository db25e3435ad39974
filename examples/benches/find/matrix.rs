//! Measures what each search strategy contributes. Runs are independent, so the cost of any round follows from those of its strategies.

use std::{collections::BTreeSet, time::Duration};

use maelstrom_workbench::{__private::SingleStrategy, checker::Verdict};

use test_support::measure::own_cpu;

use crate::{bug::Bug, geometric_mean};

/// More finds would hardly change a decision.
const ENOUGH_FINDS: u32 = 10;

/// The runs of one strategy on one bug.
struct Cell {
    strategy: &'static str,
    runs_per_round: u32,
    runs: u32,
    finds: u32,
    time: Duration,
}

struct Row {
    bug: &'static str,
    cells: Vec<Cell>,
}

/// Gives each strategy up to `limit` of CPU time for each bug, and prints what a search costs with and without it.
pub(crate) fn print(title: &str, bugs: &[Bug], limit: Duration) {
    println!("\n{title}\n");
    println!("| bug | strategy | finds | runs | CPU time in ms |");
    println!("| --- | --- | ---: | ---: | ---: |");
    let rows: Vec<Row> = bugs.iter().map(|bug| Row::measure(bug, limit)).collect();

    println!("\n| round | cost against the present round, geometric mean | greatest | for |");
    println!("| --- | ---: | ---: | --- |");
    let cells = rows.iter().flat_map(|row| &row.cells);
    let strategies: BTreeSet<_> = cells.map(|cell| (cell.runs_per_round == 0, cell.strategy)).collect();

    for (is_retired, strategy) in strategies {
        let mut ratios = Vec::new();
        for row in rows.iter().filter(|row| row.cost(None).is_finite()) {
            ratios.push((row.cost(Some(strategy)) / row.cost(None), row.bug));
        }

        let Some((greatest, bug)) = ratios.iter().max_by(|a, b| a.0.total_cmp(&b.0)) else { continue };
        let finite: Vec<f64> = ratios.iter().map(|it| it.0).filter(|ratio| ratio.is_finite()).collect();
        let change = if is_retired { "with" } else { "without" };
        println!("| {change} `{strategy}` | {:.2} | {greatest:.1} | {bug} |", geometric_mean(&finite));
    }
}

impl Row {
    fn measure(bug: &Bug, limit: Duration) -> Self {
        let mut cells = Vec::new();

        for strategy in &bug.strategies {
            let cell = Cell::measure(strategy, limit);
            let Cell { strategy, finds, runs, time, .. } = cell;
            println!("| {} | {strategy} | {finds} | {runs} | {} |", bug.name, time.as_millis());
            cells.push(cell);
        }
        Self { bug: bug.name, cells }
    }

    /// Returns the seconds per find. The `toggled` strategy leaves the round, or gets one run if it has none.
    fn cost(&self, toggled: Option<&str>) -> f64 {
        let mut seconds = 0.0;
        let mut finds = 0.0;

        for cell in &self.cells {
            let is_toggled = toggled == Some(cell.strategy);
            let runs = if is_toggled { u32::from(cell.runs_per_round == 0) } else { cell.runs_per_round };

            let weight = f64::from(runs) / f64::from(cell.runs);
            seconds += weight * cell.time.as_secs_f64();
            finds += weight * f64::from(cell.finds);
        }
        seconds / finds
    }
}

impl Cell {
    fn measure(strategy: &SingleStrategy, limit: Duration) -> Self {
        let runs_per_round = strategy.runs_per_round.try_into().unwrap();
        let mut cell =
            Self { strategy: strategy.name, runs_per_round, runs: 0, finds: 0, time: Duration::ZERO };

        while cell.time < limit && cell.finds < ENOUGH_FINDS {
            let (time, verdict) = own_cpu(|| strategy.verdict(cell.runs.into()));
            cell.runs += 1;
            cell.finds += u32::from(verdict == Verdict::Invalid);
            cell.time += time;
        }
        cell
    }
}
