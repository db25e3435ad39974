//! The links of the step debugger: what can happen next, and the steps so far.

use serde::Serialize;

use super::Controls;

#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Menu {
    /// The links along the failing run of the test.
    pub(crate) follow: Vec<Anchor>,
    /// The messages in flight, and the nodes.
    pub(crate) next: Vec<MenuEntry>,
    /// The last steps so far.
    pub(crate) path: Vec<Anchor>,
    /// The ends of other paths.
    pub(crate) others: Vec<Anchor>,
    pub(crate) earlier: EarlierSteps,
    /// The headline of the failing run that was opened.
    pub(crate) failure: Option<String>,
}

/// The steps of the timed run that the debugger continues.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct EarlierSteps {
    /// With their times, in µs by the history's clock.
    pub(crate) listed: Vec<(u64, String)>,
    /// The number of the others.
    pub(crate) unlisted: usize,
}

/// A message or a node, with what can happen to it.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct MenuEntry {
    /// The message or the node, as it is written in a trace.
    pub(crate) subject: String,
    /// The kind of the message, or the name of the node.
    pub(crate) name: String,
    /// The sender and the receiver of a message.
    pub(crate) route: Option<String>,
    /// The message's fields as JSON, if it has any.
    pub(crate) fields: Option<String>,
    pub(crate) actions: Vec<Anchor>,
}

/// A link of the page.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Anchor {
    /// What is shown.
    pub(crate) label: String,
    /// The full text of which `label` is the short form.
    pub(crate) title: String,
    pub(crate) address: String,
}

impl Menu {
    /// Builds a menu from `Controls` that a program has filled in. These have no short labels, so each link shows its full text.
    pub(super) fn of_texts(controls: &Controls) -> Self {
        let anchors = |links: &[(String, String)]| {
            links.iter().map(|(text, address)| Anchor::new(text, text, address.clone())).collect()
        };
        let entry = |(subject, actions): &(String, Vec<_>)| MenuEntry {
            actions: anchors(actions),
            ..MenuEntry::named(subject)
        };

        Self {
            next: controls.next.iter().map(entry).collect(),
            path: anchors(&controls.path),
            others: anchors(&controls.others),
            ..Self::default()
        }
    }

    /// Returns `controls` with its links replaced by the links of this menu, under their full texts.
    pub(super) fn add_texts_to(&self, controls: Controls) -> Controls {
        let texts =
            |anchors: &[Anchor]| anchors.iter().map(|it| (it.title.clone(), it.address.clone())).collect();

        Controls {
            next: self.next.iter().map(|entry| (entry.subject.clone(), texts(&entry.actions))).collect(),
            path: texts(&self.path),
            others: texts(&self.others),
            ..controls
        }
    }

    /// Adds an action to its subject.
    pub(crate) fn add(&mut self, subject: MenuEntry, action: Anchor) {
        match self.next.iter_mut().find(|entry| entry.subject == subject.subject) {
            // Messages that differ only in their ids are offered once.
            Some(entry) if entry.actions.iter().any(|known| known.title == action.title) => {}
            Some(entry) => entry.actions.push(action),
            None => self.next.push(MenuEntry { actions: vec![action], ..subject }),
        }
    }
}

impl MenuEntry {
    /// An entry that is no message.
    pub(crate) fn named(name: &str) -> Self {
        Self {
            subject: name.to_owned(),
            name: name.to_owned(),
            route: None,
            fields: None,
            actions: Vec::new(),
        }
    }
}

impl Anchor {
    pub(crate) fn new(label: &str, title: &str, address: String) -> Self {
        Self { label: label.to_owned(), title: title.to_owned(), address }
    }
}
