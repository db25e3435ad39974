//! HTTP responses, and how they are written to a connection.

use std::{
    fmt::{self, Write as _},
    fs::File,
    io::{self, Cursor, Read, Write},
    time::{SystemTime, UNIX_EPOCH},
};

/// The content type of HTML.
pub const HTML: &str = "text/html; charset=utf-8";
/// The content type of JSON.
pub const JSON: &str = "application/json";
/// The content type of plain text.
pub const TEXT: &str = "text/plain; charset=utf-8";

/// How much of a body is written together with its head, in bytes. Most responses then take one packet.
const WITH_HEAD: u64 = 32 << 10;

/// A response. Its body is read while it is sent.
pub struct Response {
    head: String,
    body: Box<dyn Read + Send>,
}

impl fmt::Debug for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Response").field("head", &self.head).finish_non_exhaustive()
    }
}

impl Response {
    /// A response with this status, such as `404 Not Found`.
    pub fn error(status: &str, text: &'static str) -> Self {
        Self::new(status, TEXT, text.len() as u64, text.as_bytes())
    }

    /// Like [`error`](Self::error), with a text that is made for the request.
    pub fn failure(status: &str, text: String) -> Self {
        Self::new(status, TEXT, text.len() as u64, Cursor::new(text))
    }

    /// A response with this text.
    pub fn text(content_type: &str, text: String) -> Self {
        Self::new("200 OK", content_type, text.len() as u64, Cursor::new(text))
    }

    /// A response that leads to another address.
    pub fn redirect(address: &str) -> Self {
        Self::new("303 See Other", TEXT, 0, io::empty()).header("Location", address)
    }

    /// A response with the content that a file has now.
    ///
    /// # Errors
    /// If its size can't be read.
    pub fn file(content_type: &str, file: File) -> io::Result<Self> {
        let length = file.metadata()?.len();
        Ok(Self::new("200 OK", content_type, length, file.take(length)))
    }

    pub(super) fn new(
        status: &str,
        content_type: &str,
        length: u64,
        body: impl Read + Send + 'static,
    ) -> Self {
        let head = format!("HTTP/1.1 {status}\r\nContent-Length: {length}\r\n");
        let response = Self { head, body: Box::new(body) };
        response.header("Content-Type", content_type).header("X-Content-Type-Options", "nosniff")
    }

    /// Adds a header.
    #[must_use]
    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.head.extend([name, ": ", value, "\r\n"]);
        self
    }

    pub(super) fn omit_body(&mut self) {
        self.body = Box::new(io::empty());
    }

    pub(super) fn send(mut self, stream: &mut impl Write) -> io::Result<()> {
        if let Some(date) = date(SystemTime::now()) {
            self = self.header("Date", &date);
        }
        self.head.push_str("\r\n");

        let mut beginning = self.head.into_bytes();
        self.body.by_ref().take(WITH_HEAD).read_to_end(&mut beginning)?;
        stream.write_all(&beginning)?;

        io::copy(&mut self.body, stream).map(drop)
    }
}

/// Returns a response with this status and JSON.
#[cfg(all(unix, feature = "programs"))]
pub fn json(status: &str, text: String) -> Response {
    Response::new(status, JSON, text.len() as u64, Cursor::new(text))
}

/// Formats a time as in RFC 9110, 5.6.7, unless it is before 1970 or after 9999.
fn date(time: SystemTime) -> Option<String> {
    const WEEKDAYS_FROM_EPOCH: [&str; 7] = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"];
    const MONTHS: [&str; 12] =
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

    let days = time.duration_since(UNIX_EPOCH).ok()?.as_secs() / 86_400;
    let weekday = WEEKDAYS_FROM_EPOCH[(days % 7) as usize];

    let mut stamp = String::new();
    write!(stamp, "{}", humantime::format_rfc3339_seconds(time)).ok()?;
    let parts: Vec<&str> = stamp.split(['-', 'T', 'Z']).collect();
    let [year, month, day, clock, ..] = parts[..] else { return None };

    let month = MONTHS[month.parse::<usize>().ok()? - 1];
    Some(format!("{weekday}, {day} {month} {year} {clock} GMT"))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_date_has_the_form_of_the_standard_and_a_wrong_clock_gives_none() {
        let after = |seconds| date(UNIX_EPOCH + Duration::from_secs(seconds));

        assert_eq!(after(784_111_777).unwrap(), "Sun, 06 Nov 1994 08:49:37 GMT");
        assert_eq!(after(1 << 38), None);
    }

    #[test]
    fn a_long_response_is_sent_whole_and_with_its_date() {
        let text = "0123456789".repeat(10_000);
        let mut sent = Vec::new();
        Response::text(TEXT, text.clone()).send(&mut sent).unwrap();

        let (head, body) = str::from_utf8(&sent).unwrap().split_once("\r\n\r\n").unwrap();
        assert!(head.contains("\r\nDate: "), "{head}");
        assert_eq!(body, text);
    }
}
