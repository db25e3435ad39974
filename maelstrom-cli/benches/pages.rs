//! Measures the report of a large run: time to generate it, to open it, and to pan through it.
//!
//! `cargo bench -p maelstrom-cli --bench pages`; it needs chromium and chromedriver on the PATH. They render in
//! software, so a browser with a graphics card is faster.

#![allow(clippy::unwrap_used)]

use std::time::{Duration, Instant};

use maelstrom_workbench::run_report::{ReportData, RunInfo};
use serde_json::json;

use test_support::{
    fixtures,
    measure::is_smoke_run,
    webdriver::{Browser, Driver, Programs},
};

fn main() {
    let smoke = is_smoke_run();
    let (messages, page) = make(smoke);
    let driver = match Programs::find() {
        Ok(programs) => Driver::start(&programs).unwrap(),
        Err(missing) => return println!("\nThe rest is left out, as there is {missing}."),
    };
    let browser = driver.open().unwrap();
    open(&browser, &page);
    println!("\n| messages | of the run are shown | frames | median   | 95 %     |");
    println!("| -------- | -------------------- | ------ | -------- | -------- |");
    let duration = Duration::from_millis(if smoke { 100 } else { 3_000 });
    for percent in [50, 5] {
        let mut frames = frames(&browser, percent, duration);
        frames.sort_by(f64::total_cmp);
        let at = |percent: usize| frames[(frames.len() - 1) * percent / 100];
        let (count, median, most) = (frames.len(), at(50), at(95));
        println!("| {messages:8} | {percent:18} % | {count:6} | {median:5.1} ms | {most:5.1} ms |");
    }
}

/// Generates a report and prints how long that took. Returns the number of messages that it draws, and the page.
fn make(smoke: bool) -> (usize, String) {
    let start = Instant::now();
    let run = if smoke { fixtures::gossip(5, 1) } else { fixtures::gossip(25, 20) };
    println!("simulated in           {:8.1} ms", ms(start.elapsed()));
    let start = Instant::now();
    let data = ReportData::new(&run, RunInfo::new("broadcast"));
    let made = start.elapsed();
    let (messages, total) = (data.messages.len(), data.messages.total);
    let start = Instant::now();
    let page = data.page();
    println!("data                   {:8.1} ms", ms(made));
    println!("page                   {:8.1} ms", ms(start.elapsed()));
    println!("size                   {:8} kB, for {messages} of {total} messages", page.len() / 1_000);
    (messages, page)
}

/// Prints the time until the page is drawn completely for the first time.
fn open(browser: &Browser<'_>, page: &str) {
    browser.resize(1400, 1000).unwrap();
    let script = "new MutationObserver((_, observer) => {
            if (!document.body?.dataset.ready) return;
            observer.disconnect();
            window.readyAt = performance.now();
            requestAnimationFrame(() => requestAnimationFrame(() => { window.drawnAt = performance.now(); }));
        }).observe(document, { subtree: true, attributeFilter: ['data-ready'] });";
    browser.run_in_new_pages(script).unwrap();
    browser.go_to_page(page).unwrap();
    browser.wait_for("window.drawnAt").unwrap();
    println!("ready in the browser   {:8.1} ms", browser.value("readyAt").unwrap().as_f64().unwrap());
    println!("drawn in the browser   {:8.1} ms", browser.value("drawnAt").unwrap().as_f64().unwrap());
}

/// Returns the duration of each frame in ms while panning back and forth, with this percentage of the run visible.
fn frames(browser: &Browser<'_>, percent: u32, duration: Duration) -> Vec<f64> {
    let script = "const [percent, duration, done] = arguments;
        import('viewer/time.js').then(({ time }) => {
            const length = (time.last - time.first) * percent / 100, middle = (time.first + time.last) / 2;
            time.show(middle - length / 2, middle + length / 2);
            const frames = [];
            let start = null, last = null;
            const frame = (now) => {
                start ??= now;
                if (last != null) frames.push(now - last);
                last = now;
                if (now - start > duration && frames.length) return done(frames);
                time.pan(Math.sin((now - start) / 300) / 50);
                requestAnimationFrame(frame);
            };
            requestAnimationFrame(frame);
        });";
    let frames = browser.run_until_done(script, &json!([percent, ms(duration)])).unwrap();
    frames.as_array().unwrap().iter().filter_map(serde_json::Value::as_f64).collect()
}

fn ms(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e3
}
