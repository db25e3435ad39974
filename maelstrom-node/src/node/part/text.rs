//! String building in `const` functions, for the error messages of compile-time checks.

/// A string in a fixed buffer, for use in `const` functions. Overflowing the buffer is an error.
#[derive(Clone, Copy)]
pub(crate) struct Text {
    bytes: [u8; 512],
    len: usize,
}

impl Text {
    pub(crate) const fn new(text: &str) -> Self {
        Self { bytes: [0; 512], len: 0 }.push(text)
    }

    pub(crate) const fn push(mut self, text: &str) -> Self {
        let mut i = 0;
        while i < text.len() {
            self.bytes[self.len] = text.as_bytes()[i];
            self.len += 1;
            i += 1;
        }
        self
    }

    pub(crate) const fn as_str(&self) -> &str {
        match str::from_utf8(self.bytes.split_at(self.len).0) {
            Ok(text) => text,
            Err(_) => panic!("it consists of strings"),
        }
    }

    /// Ends the compilation with this error.
    #[track_caller]
    pub(crate) const fn fail(&self) -> ! {
        panic!("{}", self.as_str())
    }
}

pub(crate) const fn is_equal(a: &str, b: &str) -> bool {
    let (a, b) = (a.as_bytes(), b.as_bytes());
    let mut i = 0;
    while i < a.len() && i < b.len() && a[i] == b[i] {
        i += 1;
    }
    i == a.len() && i == b.len()
}

pub(crate) const fn contains(texts: &[&str], wanted: &str) -> bool {
    let mut i = 0;
    while i < texts.len() && !is_equal(texts[i], wanted) {
        i += 1;
    }
    i < texts.len()
}
