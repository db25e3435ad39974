//! The limits of a sweep, which are checked before any of its runs is planned.

use std::ops::Range;

use crate::arguments::Test;

/// The maximum number of runs in a shard, and in a table. Their results are kept in memory.
pub(super) const MAX_RUNS: usize = 1_000_000;
/// The number of combinations of node counts, rates and latencies.
const MAX_ROWS: usize = 1_000;

/// Checks the product of the lists and the seeds.
pub(super) fn check(Test { options, .. }: &Test, seeds: &Range<u64>, shards: usize) -> Result<(), String> {
    let lists = [options.node_count.as_deref().unwrap_or_default(), &options.rate, &options.latency];
    let rows = lists.iter().map(|list| list.split(',').count()).fold(1, usize::saturating_mul);
    if rows > MAX_ROWS {
        return Err(format!(
            "--node-count, --rate and --latency have {rows} combinations, more than the limit of {MAX_ROWS}"
        ));
    }

    let runs = rows.saturating_mul(seeds.clone().count());
    if runs.div_ceil(shards) > MAX_RUNS {
        return Err(format!(
            "{rows} combinations of options make {runs} runs, more than the limit of {MAX_RUNS} at a time; \
             divide them with `--shard 1/{}`",
            runs.div_ceil(MAX_RUNS)
        ));
    }
    Ok(())
}
