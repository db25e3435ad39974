//! [`Template`], a fast path for the many records that differ only in their numbers and strings.

use std::collections::BTreeSet;

use super::tree::{Kind, Node, Tree, end_of_scalar};

/// The maximum length of a text that gets a template. Longer texts rarely have the same structure twice.
const MAX_BYTES: usize = 1024;
/// The maximum number of templates. Each template that does not match costs time, so only the first few are
/// kept.
const MAX_TEMPLATES: usize = 4;

/// A text in which each scalar, except for tags, may be replaced by another.
struct Template {
    /// The texts between the scalars.
    literals: Vec<Box<str>>,
    /// The index of a scalar that must not be `null` for a text to match.
    non_null: Option<usize>,
}

/// The templates of texts for which a check has had the same result.
#[derive(Default)]
pub(super) struct Templates(Vec<Template>);

impl Templates {
    pub(super) fn matches(&self, text: &str) -> bool {
        self.0.iter().any(|template| template.matches(text).is_some())
    }

    /// Adds the template of a text, unless there are enough. The fields with one of the `tag_keys` keep their values.
    pub(super) fn add(&mut self, tree: &Tree<'_>, tag_keys: &BTreeSet<Box<str>>, non_null: Option<Node<'_>>) {
        let text = tree.root().text();
        if self.0.len() == MAX_TEMPLATES || text.len() > MAX_BYTES || tree.root().span().start > 0 {
            return;
        }

        let is_free = |node: &Node<'_>| {
            !matches!(node.kind(), Kind::Object | Kind::Array) && !tag_keys.contains(node.key())
        };
        let mut template = Template { literals: Vec::new(), non_null: None };
        let mut position = 0;

        for (number, scalar) in tree.nodes().filter(is_free).enumerate() {
            if non_null.is_some_and(|node| node.index == scalar.index) {
                template.non_null = Some(number);
            }
            template.literals.push(text[position..scalar.span().start].into());
            position = scalar.span().end;
        }
        template.literals.push(text[position..].into());

        if template.non_null.is_some() == non_null.is_some() {
            self.0.push(template);
        }
    }
}

impl Template {
    fn matches(&self, text: &str) -> Option<()> {
        let (last, literals) = self.literals.split_last()?;
        let mut rest = text;

        for (number, literal) in literals.iter().enumerate() {
            rest = rest.strip_prefix(&**literal)?;

            if self.non_null == Some(number) && rest.starts_with('n') {
                return None;
            }
            rest = &rest[end_of_scalar(rest.as_bytes())?..];
        }
        (rest == &**last).then_some(())
    }
}
