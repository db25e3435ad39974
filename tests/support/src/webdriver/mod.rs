//! A WebDriver client (<https://www.w3.org/TR/webdriver2/>) for Chromium, by `chromedriver` on this machine.
//!
//! The crates for this bring an asynchronous runtime and a hundred others, for a dozen requests in JSON.

mod harness;
mod input;
mod legibility;

pub use harness::{BrowserTest, run};
pub use input::{Action, Key};
pub use legibility::{Painted, Screen, on_lane};

use std::{
    env, fmt, fs,
    io::{self, BufRead, BufReader},
    mem,
    path::{Path, PathBuf},
    process::{Child, ChildStdout, Command, Stdio},
    sync::{Mutex, PoisonError},
    thread,
    time::{Duration, Instant},
};

use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::{Value, json};
use tempfile::TempDir;

/// Names of the browser's program on different systems.
const BROWSERS: [&str; 5] =
    ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome"];
/// Options that let it run without a screen, as root in a container, and without network access.
const FLAGS: [&str; 10] = [
    "--headless=new",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-quic",
    "--force-device-scale-factor=1",
];
/// Time limit for scripts and for loading a page. Long, since the machine may be busy.
const PAGE_TIMEOUT_MS: u32 = 300_000;
/// Time limit for downloads.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(300);

/// Paths of the browser and its driver.
#[derive(Clone, Debug)]
pub struct Programs {
    browser: PathBuf,
    driver: PathBuf,
}

impl Programs {
    /// Finds them on the `PATH`. The error names the missing one.
    pub fn find() -> Result<Self, String> {
        let driver = on_path("chromedriver").ok_or("no chromedriver on the PATH")?;
        let browser = BROWSERS.iter().find_map(|name| on_path(name)).ok_or("no chromium on the PATH")?;
        Ok(Self { browser, driver })
    }
}

fn on_path(name: &str) -> Option<PathBuf> {
    env::split_paths(&env::var_os("PATH")?).map(|directory| directory.join(name)).find(|path| path.is_file())
}

/// An error of the driver, or of a script in the page.
#[derive(Debug)]
pub struct Failure(String);

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Failure {}

type Result<T, E = Failure> = std::result::Result<T, E>;

/// A running `chromedriver`, killed when dropped.
#[derive(Debug)]
pub struct Driver {
    process: Child,
    address: String,
    browser: PathBuf,
    /// Holds the browsers' profiles and temporary files.
    directory: TempDir,
    /// Kept open, since the driver continues to write.
    stdout: BufReader<ChildStdout>,
    /// Browsers that no test uses at the moment. Starting one takes longer than most tests.
    idle: Mutex<Vec<Session>>,
}

/// A browser that was started.
#[derive(Debug, Default)]
struct Session {
    path: String,
    downloads: PathBuf,
}

impl Driver {
    /// Starts it on a free port.
    pub fn start(programs: &Programs) -> io::Result<Self> {
        let directory = tempfile::tempdir()?;
        let mut command = Command::new(&programs.driver);
        command.arg("--port=0").env("TMPDIR", directory.path());
        let mut process =
            command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        let stdout = BufReader::new(process.stdout.take().expect("it is piped"));
        let (browser, idle) = (programs.browser.clone(), Mutex::default());
        let mut driver = Self { process, address: String::new(), browser, directory, stdout, idle };
        let port = driver.port()?;
        driver.address = format!("http://127.0.0.1:{port}");
        Ok(driver)
    }

    /// Waits for the line with the port.
    fn port(&mut self) -> io::Result<u16> {
        let mut line = String::new();
        while self.stdout.read_line(&mut line)? > 0 {
            let said = line.trim_end().trim_end_matches('.').rsplit_once("successfully on port ");
            if let Some(port) = said.and_then(|(_, port)| port.parse().ok()) {
                return Ok(port);
            }
            line.clear();
        }
        Err(io::Error::other("chromedriver did not say its port"))
    }

    /// Opens a browser, or returns one that was dropped.
    pub fn open(&self) -> Result<Browser<'_>> {
        let idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner).pop();
        Ok(Browser { driver: self, session: idle.map_or_else(|| self.start_session(), Ok)? })
    }

    fn start_session(&self) -> Result<Session> {
        let downloads = tempfile::tempdir_in(self.directory.path()).map(TempDir::keep);
        let downloads = downloads.map_err(|error| Failure(format!("no directory for downloads: {error}")))?;
        let options = json!({"binary": self.browser, "args": FLAGS, "browserStartupTimeout": PAGE_TIMEOUT_MS, "prefs": {
            "download.default_directory": downloads,
            "profile.default_content_setting_values.automatic_downloads": 1,
        }});
        let capabilities = json!({
            "browserName": "chrome",
            "goog:chromeOptions": options,
            "goog:loggingPrefs": {"browser": "ALL"},
            "timeouts": {"script": PAGE_TIMEOUT_MS, "pageLoad": PAGE_TIMEOUT_MS},
            // Keeps alerts open, so that tests see them.
            "unhandledPromptBehavior": "ignore",
        });
        let answer = self.post("/session", &json!({"capabilities": {"alwaysMatch": capabilities}}))?;
        let id = answer["sessionId"].as_str().ok_or_else(|| Failure(format!("{answer} has no session")))?;
        Ok(Session { path: format!("/session/{id}"), downloads })
    }

    fn post(&self, path: &str, body: &Value) -> Result<Value> {
        let request = minreq::post(format!("{}{path}", self.address)).with_json(body);
        value(path, request.and_then(minreq::Request::send))
    }

    fn get(&self, path: &str) -> Result<Value> {
        value(path, minreq::get(format!("{}{path}", self.address)).send())
    }

    fn delete(&self, path: &str) -> Result<Value> {
        value(path, minreq::delete(format!("{}{path}", self.address)).send())
    }
}

/// Returns the value in a response, or its error.
fn value(path: &str, answer: Result<minreq::Response, minreq::Error>) -> Result<Value> {
    let answer = answer.and_then(|answer| answer.json::<Value>());
    let mut answer = answer.map_err(|error| Failure(format!("{path}: {error}")))?;
    let value = answer["value"].take();
    match value["error"].as_str() {
        Some(error) => Err(Failure(format!("{path}: {error}: {}", value["message"].as_str().unwrap_or("")))),
        None => Ok(value),
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        // Close the idle sessions, or their browsers would outlive the driver.
        for session in mem::take(self.idle.get_mut().unwrap_or_else(PoisonError::into_inner)) {
            let _ = self.delete(&session.path);
        }
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// A browser with one page. When it is dropped, another test gets it, unless this one failed.
#[derive(Debug)]
pub struct Browser<'d> {
    driver: &'d Driver,
    session: Session,
}

/// A message on the page's console.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// `INFO`, `WARNING` or `SEVERE`.
    pub level: String,
    /// The message.
    pub text: String,
}

impl Browser<'_> {
    fn post(&self, command: &str, body: &Value) -> Result<Value> {
        self.driver.post(&format!("{}/{command}", self.session.path), body)
    }

    /// Goes to a page, and returns when it is loaded.
    pub fn go(&self, address: &str) -> Result<()> {
        self.post("url", &json!({"url": address})).map(drop)
    }

    /// Loads the page again, and returns when it is loaded.
    pub fn reload(&self) -> Result<()> {
        self.post("refresh", &json!({})).map(drop)
    }

    /// Opens a file.
    pub fn go_to_file(&self, path: &Path) -> Result<()> {
        self.go(&format!("file://{}", path.display()))
    }

    /// Runs the body of a function in the page with these `arguments`, and returns its result.
    pub fn run(&self, body: &str, arguments: &Value) -> Result<Value> {
        self.post("execute/sync", &json!({"script": body, "args": arguments}))
    }

    /// Returns the value of an expression.
    pub fn value(&self, expression: &str) -> Result<Value> {
        self.run(&format!("return ({expression});"), &json!([]))
    }

    /// Runs the body of a function, and returns what it passes to its last argument, a callback.
    pub fn run_until_done(&self, body: &str, arguments: &Value) -> Result<Value> {
        self.post("execute/async", &json!({"script": body, "args": arguments}))
    }

    /// Runs a script in every page opened from now on, before the page's own.
    pub fn run_in_new_pages(&self, script: &str) -> Result<()> {
        self.devtools("Page.addScriptToEvaluateOnNewDocument", &json!({"source": script}))
    }

    /// Opens a page from disk. Each gets a folder of its own, because tests run side by side.
    pub fn go_to_page(&self, html: &str) -> Result<()> {
        let not_saved = |error| Failure(format!("the page can't be saved: {error}"));
        let folder = tempfile::tempdir_in(self.driver.directory.path()).map_err(not_saved)?.keep();
        let file = folder.join("report.html");

        fs::write(&file, html).map_err(not_saved)?;
        self.go_to_file(&file)
    }

    /// Waits for a file that the page saves, and returns its name and its content.
    pub fn download(&self) -> io::Result<(String, Vec<u8>)> {
        let begun = Instant::now();
        while begun.elapsed() < DOWNLOAD_TIMEOUT {
            for file in fs::read_dir(&self.session.downloads)? {
                let file = file?;
                let name = file.file_name().to_string_lossy().into_owned();

                // The browser renames files when they are complete.
                if name.starts_with('.') || name.ends_with(".crdownload") {
                    continue;
                }

                // Just before that, it may reserve the name with an empty file.
                let content = fs::read(file.path())?;
                if !content.is_empty() {
                    fs::remove_file(file.path())?;
                    return Ok((name, content));
                }
            }
            thread::sleep(Duration::from_millis(2));
        }
        Err(io::Error::other("nothing was saved"))
    }

    /// Waits until an expression is true, evaluated before each frame.
    pub fn wait_for(&self, expression: &str) -> Result<()> {
        let script = format!(
            "const done = arguments[0];
             const look = () => {{ if ({expression}) done(true); else requestAnimationFrame(look); }};
             look();"
        );
        self.run_until_done(&script, &json!([])).map(drop)
    }

    /// Waits until this many more frames are drawn.
    pub fn wait_for_frames(&self, count: u32) -> Result<()> {
        let script = "let [count, done] = arguments;
            const next = () => { if (count === 0) done(); else { count -= 1; requestAnimationFrame(next); } };
            next();";
        self.run_until_done(script, &json!([count])).map(drop)
    }

    /// Performs keyboard and pointer actions.
    pub fn act(&self, actions: &[Action<'_>]) -> Result<()> {
        input::perform(actions, |element| self.find(element), |body| self.post("actions", body))
    }

    /// Returns console messages since the last call.
    pub fn console(&self) -> Result<Vec<Message>> {
        let entries = self.post("se/log", &json!({"type": "browser"}))?;
        let text = |entry: &Value, name: &str| entry[name].as_str().unwrap_or_default().to_owned();
        let entries = entries.as_array().map_or_default(Vec::as_slice);
        Ok(entries
            .iter()
            .map(|entry| Message { level: text(entry, "level"), text: text(entry, "message") })
            .collect())
    }

    /// Returns the text of an open alert.
    pub fn alert(&self) -> Option<String> {
        let text = self.driver.get(&format!("{}/alert/text", self.session.path)).ok()?;
        Some(text.as_str().unwrap_or_default().to_owned())
    }

    /// Sets the size of the page in pixels.
    pub fn resize(&self, width: u32, height: u32) -> Result<()> {
        let size = json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false});
        self.devtools("Emulation.setDeviceMetricsOverride", &size)
    }

    /// Emulates a preference for a `light` or `dark` page.
    pub fn prefer(&self, scheme: &str) -> Result<()> {
        let features = json!({"features": [{"name": "prefers-color-scheme", "value": scheme}]});
        self.devtools("Emulation.setEmulatedMedia", &features)
    }

    fn devtools(&self, command: &str, params: &Value) -> Result<()> {
        self.post("goog/cdp/execute", &json!({"cmd": command, "params": params})).map(drop)
    }

    /// Takes a screenshot of the visible part, as a PNG.
    pub fn screenshot(&self) -> Result<Vec<u8>> {
        let encoded = self.driver.get(&format!("{}/screenshot", self.session.path))?;
        STANDARD
            .decode(encoded.as_str().unwrap_or_default())
            .map_err(|error| Failure(format!("the screenshot is not base64: {error}")))
    }

    /// Returns a reference to the first element that matches a selector, scrolled into view.
    fn find(&self, selector: &str) -> Result<Value> {
        let element = self.post("element", &json!({"using": "css selector", "value": selector}))?;
        self.run("arguments[0].scrollIntoView({ block: 'center' });", &json!([element]))?;
        Ok(element)
    }
}

impl Drop for Browser<'_> {
    fn drop(&mut self) {
        // A page may still have a timer that reloads it, in the middle of the next test's commands.
        let is_clean = !thread::panicking() && self.go("about:blank").and_then(|()| self.console()).is_ok();

        let session = mem::take(&mut self.session);
        if is_clean {
            self.driver.idle.lock().unwrap_or_else(PoisonError::into_inner).push(session);
        } else {
            let _ = self.driver.delete(&session.path);
        }
    }
}
