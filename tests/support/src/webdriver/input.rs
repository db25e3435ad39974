//! Keyboard, pointer and wheel actions.

use serde_json::{Value, json};

use super::Result;

/// A key.
#[allow(missing_docs)]
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Key {
    Tab,
    Enter,
    Escape,
    Left,
    Right,
    Up,
    Space,
    Letter(char),
}

impl Key {
    fn code(self) -> char {
        match self {
            Self::Tab => '\u{e004}',
            Self::Enter => '\u{e007}',
            Self::Escape => '\u{e00c}',
            Self::Up => '\u{e013}',
            Self::Left => '\u{e012}',
            Self::Right => '\u{e014}',
            Self::Space => ' ',
            Self::Letter(letter) => letter,
        }
    }
}

/// An action. Positions are in pixels from the middle of the element that a selector matches.
#[derive(Clone, Debug)]
pub enum Action<'a> {
    /// Presses and releases a key.
    Press(Key),
    /// Presses and releases a key with Shift held.
    PressWithShift(Key),
    /// Types a text.
    Type(&'a str),
    /// Moves the pointer.
    Point(&'a str, (i32, i32)),
    /// Moves the pointer and clicks.
    Click(&'a str, (i32, i32)),
    /// Drags from the first position to the second.
    Drag(&'a str, (i32, i32), (i32, i32)),
    /// Scrolls down by this many pixels.
    Wheel(&'a str, (i32, i32), i32),
}

const SHIFT: char = '\u{e008}';

/// Performs actions in order. `find` returns a reference to an element, `post` sends a request.
pub(super) fn perform(
    actions: &[Action<'_>],
    find: impl Fn(&str) -> Result<Value>,
    post: impl Fn(&Value) -> Result<Value>,
) -> Result<()> {
    for action in actions {
        let sources = match *action {
            Action::Press(key) => json!([keys(&[("keyDown", key.code()), ("keyUp", key.code())])]),
            Action::Type(text) => {
                let strokes = text.chars().flat_map(|letter| [("keyDown", letter), ("keyUp", letter)]);
                json!([keys(&strokes.collect::<Vec<_>>())])
            }
            Action::PressWithShift(key) => json!([keys(&[
                ("keyDown", SHIFT),
                ("keyDown", key.code()),
                ("keyUp", key.code()),
                ("keyUp", SHIFT),
            ])]),
            Action::Point(element, place) => json!([pointer(&[moved(&find(element)?, place)])]),
            Action::Click(element, place) => {
                json!([pointer(&[moved(&find(element)?, place), button("pointerDown"), button("pointerUp")])])
            }
            Action::Drag(element, from, to) => {
                let origin = find(element)?;
                let half = (i32::midpoint(from.0, to.0), i32::midpoint(from.1, to.1));
                json!([pointer(&[
                    moved(&origin, from),
                    button("pointerDown"),
                    moved(&origin, half),
                    moved(&origin, to),
                    button("pointerUp"),
                ])])
            }
            Action::Wheel(element, (x, y), down) => {
                let scroll = json!({
                    "type": "scroll", "x": x, "y": y, "deltaX": 0, "deltaY": down, "origin": find(element)?,
                });
                json!([{"type": "wheel", "id": "wheel", "actions": [scroll]}])
            }
        };
        post(&json!({"actions": sources}))?;
    }
    Ok(())
}

fn keys(strokes: &[(&str, char)]) -> Value {
    let strokes: Vec<_> = strokes.iter().map(|(kind, value)| json!({"type": kind, "value": value})).collect();
    json!({"type": "key", "id": "keys", "actions": strokes})
}

fn pointer(actions: &[Value]) -> Value {
    json!({"type": "pointer", "id": "mouse", "parameters": {"pointerType": "mouse"}, "actions": actions})
}

fn moved(origin: &Value, (x, y): (i32, i32)) -> Value {
    json!({"type": "pointerMove", "duration": 0, "x": x, "y": y, "origin": origin})
}

fn button(kind: &str) -> Value {
    json!({"type": kind, "button": 0})
}
