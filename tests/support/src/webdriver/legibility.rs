//! Checks that the drawings of a report can be read, from the texts that the browser has painted.

use std::{env, fs, path::Path};

use serde::Deserialize;
use serde_json::json;

use super::{Browser, Driver};

/// Notes the ink of each text that a canvas gets. Every painting of a drawing begins with `setTransform`.
/// Browsers are reused, so a page may get it several times.
const RECORDER: &str = "if (!window.isRecorded) {
    window.isRecorded = true;
    const { fillText, setTransform } = CanvasRenderingContext2D.prototype;
    CanvasRenderingContext2D.prototype.setTransform = function (...matrix) {
        this.canvas.painted = [];
        setTransform.apply(this, matrix);
    };
    CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
        const ink = this.measureText(text);
        this.canvas.painted?.push({
            text,
            left: x - ink.actualBoundingBoxLeft,
            right: x + ink.actualBoundingBoxRight,
            top: y - ink.actualBoundingBoxAscent,
            bottom: y + ink.actualBoundingBoxDescent,
        });
        fillText.call(this, text, x, y);
    };
}";

/// A text on a canvas, with its edges in pixels.
#[derive(Clone, Debug, Deserialize)]
pub struct Painted {
    pub text: String,
    pub left: f64,
    pub right: f64,
    pub top: f64,
    pub bottom: f64,
}

impl Painted {
    pub fn middle(&self) -> f64 {
        f64::midpoint(self.top, self.bottom)
    }

    fn overlaps(&self, other: &Self) -> bool {
        self.left < other.right
            && other.left < self.right
            && self.top < other.bottom
            && other.top < self.bottom
    }
}

/// A browser of 1280 × 800 pixels that knows the texts of its drawings.
pub struct Screen<'d> {
    pub browser: Browser<'d>,
}

impl<'d> Screen<'d> {
    pub fn new(driver: &'d Driver) -> Self {
        let browser = driver.open().unwrap();
        browser.resize(1280, 800).unwrap();
        browser.prefer("light").unwrap();
        browser.run_in_new_pages(RECORDER).unwrap();
        Self { browser }
    }

    /// Opens a page from disk.
    pub fn of_page(driver: &'d Driver, html: &str) -> Self {
        let screen = Self::new(driver);
        screen.browser.go_to_page(html).unwrap();
        screen.wait_until_drawn();
        screen
    }

    /// Opens a page from disk, at its diagram.
    pub fn of_diagram(driver: &'d Driver, html: &str) -> Self {
        let screen = Self::of_page(driver, html);
        screen.run("document.querySelector('[data-tab=diagram]').click();");
        screen
    }

    pub fn wait_until_drawn(&self) {
        self.browser.wait_for("document.body?.dataset.ready === 'yes'").unwrap();
        self.browser.wait_for_frames(3).unwrap();
    }

    /// Runs statements, in which `time` is the visible time, and waits for what they draw.
    pub fn run(&self, statements: &str) {
        let script = format!("return import('viewer/time.js').then(({{ time }}) => {{ {statements} }});");
        self.browser.run(&script, &json!([])).unwrap();
        self.wait_until_drawn();
    }

    /// Returns the texts of all elements that match a selector.
    pub fn texts(&self, selector: &str) -> Vec<String> {
        let script = "return [...document.querySelectorAll(arguments[0])].map((it) => it.textContent);";
        serde_json::from_value(self.browser.run(script, &json!([selector])).unwrap()).unwrap()
    }

    /// Returns the number of messages that the diagram has as arrows, and of all that are in view.
    pub fn arrows(&self) -> [u64; 2] {
        let counts =
            "['arrows', 'marks'].map((it) => Number(document.getElementById('diagram').dataset[it]))";
        serde_json::from_value(self.browser.value(counts).unwrap()).unwrap()
    }

    /// Returns the texts of the drawing in view. Fails if two overlap, if one is cut off, or if a backtick is shown.
    pub fn legible_labels(&self) -> Vec<Painted> {
        let script = "const canvas = document.querySelector('[role=tabpanel]:not([hidden]) canvas');
            return [canvas.painted, canvas.clientWidth, canvas.clientHeight, document.body.innerText];";
        let shown = self.browser.run(script, &json!([])).unwrap();
        let (labels, width, height, text): (Vec<Painted>, f64, f64, String) =
            serde_json::from_value(shown).unwrap();
        assert!(!labels.is_empty() && !text.contains('`'), "{text}");

        for (position, label) in labels.iter().enumerate() {
            let is_inside =
                label.left >= 0.0 && label.right <= width && label.top >= 0.0 && label.bottom <= height;
            assert!(is_inside && !label.text.contains('`'), "{label:?}");

            let other = labels[..position].iter().find(|other| other.overlaps(label));
            assert!(other.is_none(), "{label:?} overlaps {other:?}");
        }
        labels
    }

    /// Checks the labels of the diagram at all degrees of zoom, around several times.
    pub fn assert_legible_at_any_zoom(&self) {
        for part in [1.0, 0.2, 0.03, 0.004, 0.0003] {
            for middle in [0.1, 0.5] {
                self.run(&format!(
                    "const length = time.last - time.first, middle = time.first + {middle} * length;
                    time.show(middle - {part} * length / 2, middle + {part} * length / 2);"
                ));
                self.legible_labels();
            }
        }
    }

    /// Saves what is on the screen, light and dark, if `MAELSTROM_SCREENSHOTS` names a folder.
    pub fn keep(&self, name: &str) {
        let Some(folder) = env::var_os("MAELSTROM_SCREENSHOTS") else { return };
        fs::create_dir_all(&folder).unwrap();

        for (scheme, suffix) in [("dark", "-dark"), ("light", "")] {
            self.browser.prefer(scheme).unwrap();
            self.wait_until_drawn();
            let file = Path::new(&folder).join(format!("{name}{suffix}.png"));
            fs::write(file, self.browser.screenshot().unwrap()).unwrap();
        }
    }
}

impl Drop for Screen<'_> {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            assert_eq!(self.browser.console().unwrap(), []);
        }
    }
}

/// Returns the texts on the lane or in the row of this name, from left to right.
pub fn on_lane<'p>(labels: &'p [Painted], name: &str) -> Vec<&'p Painted> {
    let lane =
        labels.iter().find(|label| label.text == name).unwrap_or_else(|| panic!("no {name} in {labels:?}"));
    let is_on_it = |label: &&Painted| label.left > lane.right && (label.middle() - lane.middle()).abs() < 4.0;

    let mut found: Vec<&Painted> = labels.iter().filter(is_on_it).collect();
    found.sort_by(|a, b| a.left.total_cmp(&b.left));
    found
}
