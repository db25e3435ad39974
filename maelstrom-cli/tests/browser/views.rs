//! Browser tests of URLs that link to a view, of live runs that keep the view, and of saving drawings.

use std::{fs, process::Stdio, thread, time::Duration};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;
use test_support::{sandbox, server::Server};

use crate::{
    fixtures,
    page::{Page, complaints, with_imports},
    webdriver::Driver,
};

pub(crate) fn an_address_leads_to_exactly_this_view(driver: &Driver) {
    let page = Page::open(driver, &fixtures::LOST_VALUE);
    let seen = || {
        let marks = "by(selection.tab).dataset.marks";
        (page.view(), page.text_of("inspector"), page.get::<String>(marks))
    };
    let mut views = vec![seen()];
    page.click(".story .link");
    views.push(seen());
    page.open_tab("latency");
    views.push(seen());
    page.run("selection.select({ kind: 'node', id: 'n1', time: 15e6 });", &json!([]));
    views.push(seen());
    let go = |to: &str, view: &str| {
        page.browser.run(to, &json!([])).unwrap();
        page.wait_for(&format!("selection.address() === {}", json!(view)));
        page.settle();
    };
    for view in views.iter().rev().skip(1) {
        go("history.back();", &view.0);
        assert_eq!(seen(), *view);
    }
    for view in &views[1..] {
        go("history.forward();", &view.0);
        assert_eq!(seen(), *view);
    }
    // Moving is in the address soon, but not in the history.
    page.run("time.show(16e6, 17e6);", &json!([]));
    page.wait_for("location.hash === selection.address()");
    views.push(seen());
    for view in &views {
        page.go(&view.0);
        assert_eq!(seen(), *view);
    }
}

/// A run of processes, which knows only the messages of clients for each operation.
pub(crate) fn a_live_run_keeps_its_view_when_it_reloads(driver: &Driver) {
    let sandbox = sandbox!();
    fs::create_dir(sandbox.path().join("store")).unwrap();
    let server = Server::start(&sandbox);
    sandbox.node("$text");
    let args = "test -w echo --bin node --node-count 1 --rate 10 --time-limit 120";
    let mut run =
        sandbox.command(args.split(' ')).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    while server.get("/echo/latest/report.html").0 != 200 {
        thread::yield_now();
    }
    let browser = driver.open().unwrap();
    browser.go(&format!("http://{}/echo/latest/report.html", server.address)).unwrap();
    let value = |expression: &str| browser.run(&with_imports(&format!("return {expression};")), &json!([]));
    // A page that reloads does not answer.
    let wait_for = |condition: &str| {
        while value(condition).ok() != Some(true.into()) {
            thread::sleep(Duration::from_millis(20));
        }
    };
    let is_ready = "document.body?.dataset.ready === 'yes'";
    wait_for(&format!("{is_ready} && report.operations.length > 2 && (window.isOld = true)"));
    // Wait for a fresh reload, so that the page does not reload again before the view is in the address.
    wait_for(&format!("!window.isOld && {is_ready}"));
    let view =
        "selection.open('latency'); selection.select({ kind: 'operation', id: report.operations[1].index });
        time.show(1e5, 3e5); window.isOld = true; return [selection.address(), by('inspector').textContent];";
    let before = browser.run(&with_imports(view), &json!([])).unwrap();
    assert!(before[1].as_str().unwrap().contains("Caused 2 messages"), "{before}");
    wait_for(&format!("!window.isOld && {is_ready}"));
    assert_eq!(value("[selection.address(), by('inspector').textContent]").unwrap(), before);
    assert_eq!(complaints(&browser), []);
    kill_process(Pid::from_child(&run), Signal::TERM).unwrap();
    run.wait().unwrap();
}

pub(crate) fn drawings_are_saved_as_svg_and_png(driver: &Driver) {
    let page = Page::open(driver, &fixtures::LOST_VALUE);
    for tab in ["diagram", "latency", "throughput", "propagation"] {
        page.open_tab(tab);
        let (name, png) = page.save("png");
        assert_eq!(name, format!("broadcast-{tab}.png"));
        assert!(png.starts_with(b"\x89PNG\r\n"));
        let size = [16, 20].map(|at| u32::from_be_bytes(png[at..at + 4].try_into().unwrap()));
        assert_eq!(size, page.get::<[u32; 2]>(&format!("[by('{tab}').width, by('{tab}').height]")));
        let (name, svg) = page.save("svg");
        assert_eq!(name, format!("broadcast-{tab}.svg"));
        // The browser draws the file as the page did, but for the edges of shapes.
        let script = "const [tab, svg] = arguments;
            const { width, height } = by(tab);
            const pixels = (source) => {
                const context = Object.assign(document.createElement('canvas'), { width, height }).getContext('2d');
                context.fillStyle = colours().back;
                context.fillRect(0, 0, width, height);
                context.drawImage(source, 0, 0);
                return context.getImageData(0, 0, width, height).data;
            };
            const image = new Image();
            image.src = URL.createObjectURL(new Blob([svg], { type: 'image/svg+xml' }));
            await image.decode();
            const drawn = pixels(by(tab));
            const saved = pixels(image);
            return drawn.filter((value, k) => Math.abs(value - saved[k]) > 64).length / drawn.length;";
        let svg = String::from_utf8(svg).unwrap();
        let difference = page.browser.run(&with_imports(script), &json!([tab, svg])).unwrap();
        assert!(difference.as_f64().unwrap() < 0.001, "{tab}: {difference}");
    }
}
