//! Who reads the expansion: the compiler, or an editor.

use std::env;

use proc_macro2::{Ident, Span};

/// An editor gets further code, which connects the user's tokens with documentation and with each other. The compiler never sees that
/// code, so it takes no build time, and can't change what compiles.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Reader {
    Compiler,
    Editor,
}

impl Reader {
    /// Tells the two apart by the program that has loaded the macro. rust-analyzer does that in `rust-analyzer-proc-macro-srv`.
    ///
    /// `#[cfg(rust_analyzer)]` can't serve: rustc warns of it, and the `allow` would not compile in a crate that forbids that warning.
    pub(crate) fn current() -> Self {
        let program = env::current_exe().unwrap_or_default();
        let name = program.file_name().unwrap_or_default().to_string_lossy();

        if name.starts_with("rust-analyzer") { Self::Editor } else { Self::Compiler }
    }

    /// Returns the position for generated words whose errors belong at a word of the user. An editor would take each of them for a meaning
    /// of that word, so there they keep the macro's position.
    pub(crate) fn lent(self, span: Span) -> Span {
        match self {
            Self::Compiler => span,
            Self::Editor => Span::call_site(),
        }
    }

    /// Returns a name that is derived from a word of the user, at the position that [`lent`](Self::lent) gives it.
    pub(crate) fn unlinked(self, mut name: Ident) -> Ident {
        name.set_span(self.lent(name.span()));
        name
    }
}
