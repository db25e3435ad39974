//! [`EventName`], the name of an event's handler in warnings, notices and reports to hosts.

use std::fmt;

use smol_str::{SmolStr, SmolStrBuilder, format_smolstr};

/// The name of an event's handler. The macro supplies it, since a variant does not tell its method: `Phase2` may be
/// `phase_2` or `phase2`.
///
/// Its `Display` is for observers, and has the path in the alternate form: `` the event `election.time_out` ``.
/// The plain form has the variant of the node's own enum: `` the event `Election` ``.
#[derive(Debug)]
pub struct EventName {
    /// `None` if the node itself is written by hand.
    variant: Option<&'static str>,
    /// The parts, the module and the method, as far as the macro has declared them.
    declared: SmolStr,
    /// The `Debug` text of the event, if the node or part that handles it is written by hand.
    debug_text: Option<SmolStr>,
    /// Whether its method has `#[every]`.
    is_timer: bool,
}

impl EventName {
    /// Returns the name of a method's event, which is this variant.
    pub fn of_method(variant: &'static str, method: &'static str) -> Self {
        Self {
            variant: Some(variant),
            declared: SmolStr::new_static(method),
            debug_text: None,
            is_timer: false,
        }
    }

    /// Like `of_method`, for a method with `#[every]`, which users know as a timer.
    pub fn of_timer(variant: &'static str, method: &'static str) -> Self {
        Self { is_timer: true, ..Self::of_method(variant, method) }
    }

    /// Returns the name that an owner has for this event of its part or module, which it wraps in this variant.
    #[must_use]
    pub fn in_part(self, variant: &'static str, part: &'static str) -> Self {
        Self { variant: Some(variant), declared: joined(part, &self.declared), ..self }
    }

    /// Returns the name of an event of a node without the macro, which has only its `Debug` text.
    pub(crate) fn by_hand(event: &dyn fmt::Debug) -> Self {
        let debug_text = Some(format_smolstr!("{event:?}"));
        Self { variant: None, declared: SmolStr::default(), debug_text, is_timer: false }
    }

    /// Returns the method after its parts and its module, as in `election.time_out`. The options of a test accept this name.
    pub(crate) fn path(&self) -> SmolStr {
        match &self.debug_text {
            None => self.declared.clone(),
            Some(text) => joined(&self.declared, &by_hand::path(text)),
        }
    }

    fn variant(&self) -> &str {
        self.variant.or_else(|| self.debug_text.as_deref().map(by_hand::variant)).unwrap_or_default()
    }
}

impl fmt::Display for EventName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A simulation with properties names each event, so this avoids `write!`.
        f.write_str(if self.is_timer { "the timer `" } else { "the event `" })?;

        if f.alternate() {
            f.write_str(&self.path())?;
        } else {
            f.write_str(self.variant())?;
        }
        f.write_str("`")
    }
}

/// Joins two paths, of which either may be empty.
fn joined(outer: &str, inner: &str) -> SmolStr {
    let mut path = SmolStrBuilder::new();

    path.push_str(outer);
    if !outer.is_empty() && !inner.is_empty() {
        path.push('.');
    }
    path.push_str(inner);
    path.finish()
}

/// Guesses the names of a handwritten node's event from its `Debug` text. Nothing else reads a name from such a text.
mod by_hand {
    /// Returns `Election` for `Election(TimeOut)`.
    pub(super) fn variant(text: &str) -> &str {
        text.split(|letter| !is_in_name(letter)).next().unwrap_or_default()
    }

    /// Returns `election.time_out` for `Election(TimeOut)`.
    pub(super) fn path(text: &str) -> String {
        let nested = text.split(|letter| !is_in_name(letter) && letter != '(').next().unwrap_or_default();
        let variants = nested.split('(').take_while(|name| name.starts_with(char::is_alphabetic));

        variants.map(snake_case).collect::<Vec<_>>().join(".")
    }

    fn is_in_name(letter: char) -> bool {
        letter.is_alphanumeric() || letter == '_'
    }

    fn snake_case(variant: &str) -> String {
        let mut name = String::new();

        for letter in variant.chars() {
            if letter.is_uppercase() && !name.is_empty() {
                name.push('_');
            }
            name.extend(letter.to_lowercase());
        }
        name
    }
}
