//! Detects whether the macro is being expanded for the compiler or for an editor (rust-analyzer).

use std::env;

use proc_macro2::{Ident, Span};

/// The consumer of the expansion. An editor gets additional code, which links the user's tokens to
/// documentation and to each other. The compiler never sees that code, so it takes no build time, and can't
/// change what compiles.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Reader {
    Compiler,
    Editor,
}

impl Reader {
    /// Detects the reader from the name of the program that has loaded the macro. rust-analyzer loads macros
    /// in `rust-analyzer-proc-macro-srv`.
    ///
    /// `#[cfg(rust_analyzer)]` is not an alternative: rustc warns about the unknown `cfg`, and the `allow`
    /// would not compile in a crate that forbids that warning.
    pub(crate) fn current() -> Self {
        let program = env::current_exe().unwrap_or_default();
        let name = program.file_name().unwrap_or_default().to_string_lossy();

        if name.starts_with("rust-analyzer") { Self::Editor } else { Self::Compiler }
    }

    /// Returns the span for generated tokens whose errors should point at the user's token at `span`. In an
    /// editor they keep the macro's call-site span instead, because the editor would show each of them as a
    /// meaning of the user's token.
    pub(crate) fn error_span(self, span: Span) -> Span {
        match self {
            Self::Compiler => span,
            Self::Editor => Span::call_site(),
        }
    }

    /// Returns an identifier that is derived from one of the user's, with the span that
    /// [`error_span`](Self::error_span) gives it.
    pub(crate) fn with_error_span(self, mut name: Ident) -> Ident {
        name.set_span(self.error_span(name.span()));
        name
    }
}
