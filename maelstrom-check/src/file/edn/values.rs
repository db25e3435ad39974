//! Converts the entries of one file to JSON, so that two values of clients are equal if and only if they are
//! equal in Clojure.
//!
//! What JSON lacks becomes a string: a keyword its name, anything else its EDN. If a value of another kind had that string
//! first, the kind is added: after `:a`, `"a"` is `a (string)`. So a file that has only one of them equals the same in JSON.
//!
//! Only what a checker takes apart rather than compares is read more loosely; see [`Values::of_operation`].

use std::{
    collections::{BTreeMap, HashMap},
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash},
};

use super::Form;
use crate::{
    Value,
    checker::{Keywords, format},
    file::entries::FIELDS,
    history::ReadError,
};

/// Converts the EDN entries of one file to JSON. It remembers earlier values, so that different values stay different.
#[derive(Default)]
pub(in crate::file) struct Values {
    strings: Owners,
    /// The texts that are in use as map keys. They are tracked separately, since numbers and collections also become strings as
    /// keys.
    keys: Owners,
    /// A map from the hash of a JVM object's class and text to the hash of its address.
    addresses: HashMap<u64, u64>,
    /// Whether something was written, so that reads return values and not the elements of a collection.
    has_registers: bool,
    /// Whether something was added without a key, so that `[1 #{2}]` is two elements, and not a key with its collection.
    lacks_keys: bool,
    /// The strings that were keywords. They are recorded only for a queue, since no other checker asks for the type of a value.
    pub(in crate::file) keywords: Keywords,
    has_queue: bool,
    /// The line of the current entry.
    line: usize,
}

impl Values {
    /// Returns the entry that begins on this line.
    pub(in crate::file) fn entry(&mut self, form: Form, line: usize) -> Result<Value, ReadError> {
        self.line = line;

        match form {
            Form::Map(fields) => self.fields(fields).map(Value::Object),
            // A record.
            Form::Tagged(tagged) => self.entry(tagged.1, line),
            other => other.check().map(|()| other.into_plain()),
        }
    }

    fn fields(&mut self, forms: BTreeMap<Form, Form>) -> Result<BTreeMap<String, Value>, ReadError> {
        let is_nemesis =
            forms.iter().any(|(key, form)| key.name() == Some("process") && form.name() == Some("nemesis"));
        let mut fields = BTreeMap::new();
        let mut value = None;

        for (key, form) in forms {
            key.check()?;
            let name = key.into_name();

            let is_read = FIELDS.contains(&&*name) && !(is_nemesis && (name == "f" || name == "value"));
            if is_read && (fields.contains_key(&name) || name == "value" && value.is_some()) {
                return Err(ReadError::new(self.line, &format!("the key `{name}` occurs twice")));
            }

            if is_read && name == "value" {
                value = Some(form);
                continue;
            }
            if is_read {
                form.check()?;
            }
            fields.insert(name, form.into_plain());
        }

        if let Some(form) = value {
            let [kind, f] = ["type", "f"].map(|name| fields.get(name).and_then(Value::as_str));
            let value = self.of_operation(form, kind, f)?;
            fields.insert("value".to_owned(), value);
        }
        Ok(fields)
    }

    /// Returns the value of a client's entry with this type and function.
    fn of_operation(&mut self, form: Form, kind: Option<&str>, f: Option<&str>) -> Result<Value, ReadError> {
        // An exception in place of the arguments.
        let is_opaque = matches!(form, Form::Odd(_)) || object(&form).is_some();
        if is_opaque && matches!(kind, Some("fail" | "info")) {
            return Ok(form.into_name().into());
        }
        self.has_registers |= matches!(f, Some("write" | "cas" | "put" | "compare-and-set"));
        self.has_queue |= matches!(f, Some("enqueue" | "dequeue" | "drain"));

        match (f, form) {
            (None | Some("txn" | "send" | "poll"), Form::List(steps)) => each(steps, |step| self.step(step)),
            (Some("echo"), Form::Map(body)) if kind == Some("ok") => self.body(body),
            (Some("assign" | "subscribe" | "drain"), form) => self.collection(form),
            (Some(f), form) if f.contains("read") && !self.has_registers => self.read(form),
            (Some("add" | "broadcast"), form) if kind == Some("invoke") => {
                self.lacks_keys |= !matches!(&form, Form::List(pair) if pair.len() == 2);
                self.exact(form)
            }
            (_, form) => self.exact(form),
        }
    }

    /// Converts a step of a transaction, such as `[:append 1 2]`, whose first element is a name.
    fn step(&mut self, form: Form) -> Result<Value, ReadError> {
        let Form::List(parts) = form else { return self.exact(form) };

        let mut is_first = true;
        each(parts, |part| {
            let is_name = std::mem::take(&mut is_first) && part.name().is_some();
            if is_name { Ok(part.into_plain()) } else { self.exact(part) }
        })
    }

    /// Converts the body of an `echo` reply. Only the field `echo` is converted exactly, since the checker compares no other.
    fn body(&mut self, forms: BTreeMap<Form, Form>) -> Result<Value, ReadError> {
        let mut fields = BTreeMap::new();
        for (key, form) in forms {
            let is_read = key.name() == Some("echo");
            let value = if is_read { self.exact(form)? } else { form.into_plain() };

            if fields.insert(key.into_name(), value).is_some() && is_read {
                return Err(ReadError::new(self.line, "the key `echo` occurs twice"));
            }
        }
        Ok(Value::Object(fields))
    }

    /// Converts the result of a read: a collection, or a key and its collection.
    fn read(&mut self, form: Form) -> Result<Value, ReadError> {
        match form {
            Form::List(mut pair) if matches!(pair[..], [_, Form::Set(_)]) && !self.lacks_keys => {
                let key = self.exact(pair.remove(0))?;
                Ok(Value::List(vec![key, self.collection(pair.remove(0))?]))
            }
            form => self.collection(form),
        }
    }

    /// Converts a collection of elements, which may be written as a set or as a vector.
    fn collection(&mut self, form: Form) -> Result<Value, ReadError> {
        let Form::Set(elements) = form else { return self.exact(form) };

        let mut list = self.exact(Form::List(elements))?;
        if let Value::List(values) = &mut list {
            values.sort();
        }
        Ok(list)
    }

    fn exact(&mut self, form: Form) -> Result<Value, ReadError> {
        match form {
            Form::Scalar(value) => Ok(value),
            Form::List(forms) => each(forms, |form| self.exact(form)),
            Form::Map(forms) => {
                let mut fields = BTreeMap::new();
                for (key, form) in forms {
                    fields.insert(self.key(key)?, self.exact(form)?);
                }
                Ok(Value::Object(fields))
            }
            other => self.string(other).map(Value::String),
        }
    }

    fn key(&mut self, form: Form) -> Result<String, ReadError> {
        if matches!(form, Form::Scalar(_) | Form::List(_) | Form::Map(_)) {
            self.check_comparable(&form)?;
            return Ok(self.keys.claim(form.to_string(), Kind::Other));
        }

        // A poll has as its keys what a send has as values.
        let string = self.string(form)?;
        Ok(self.keys.claim(string, Kind::String))
    }

    fn string(&mut self, form: Form) -> Result<String, ReadError> {
        self.check_comparable(&form)?;

        let kind = match form {
            Form::Keyword(_) => Kind::Keyword,
            Form::String(_) => Kind::String,
            _ => Kind::Other,
        };
        let text = self.strings.claim(form.into_name(), kind);

        if self.has_queue && kind == Kind::Keyword {
            self.keywords.insert(text.clone());
        }
        Ok(text)
    }

    /// Fails if the text of a form is not enough to decide which other forms it equals.
    fn check_comparable(&mut self, form: &Form) -> Result<(), ReadError> {
        if let Some([class, address, text]) = object(form) {
            let address = hash(address.to_string());
            let first = *self.addresses.entry(hash(format!("{class} {text}"))).or_insert(address);

            if first != address {
                let class = format::truncated(&class.to_string(), 60);
                let text = format!(
                    "two `#object[{class} …]` differ only in their addresses, so they may or may not be equal; record them as data"
                );
                return Err(ReadError::new(self.line, &text));
            }
        }

        match form {
            Form::List(forms) | Form::Set(forms) => {
                forms.iter().try_for_each(|form| self.check_comparable(form))
            }
            Form::Map(fields) => {
                fields.keys().chain(fields.values()).try_for_each(|form| self.check_comparable(form))
            }
            Form::Tagged(tagged) => self.check_comparable(&tagged.1),
            other => other.check(),
        }
    }
}

/// The kinds of forms that can have the same text.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Keyword,
    String,
    Other,
}

impl Kind {
    const ALL: [Self; 3] = [Self::Keyword, Self::String, Self::Other];

    fn suffix(self) -> &'static str {
        match self {
            Self::Keyword => " (keyword)",
            Self::String => " (string)",
            Self::Other => " (EDN)",
        }
    }
}

/// For the hash of each text, the kind of form that used the text first. A hash collision at worst adds a needless suffix.
#[derive(Default)]
struct Owners(HashMap<u64, Kind>);

impl Owners {
    /// Returns a string that is unique to this text and kind: the text itself, or with a suffix if another kind used it first.
    fn claim(&mut self, text: String, kind: Kind) -> String {
        let has_suffix = Kind::ALL.iter().any(|kind| text.ends_with(kind.suffix()));
        let is_owner = !has_suffix && *self.0.entry(hash(&text)).or_insert(kind) == kind;

        if is_owner { text } else { text + kind.suffix() }
    }
}

/// Returns the class, the address and the text of `#object[…]`.
fn object(form: &Form) -> Option<&[Form; 3]> {
    let Form::Tagged(tagged) = form else { return None };

    match &**tagged {
        (tag, Form::List(parts)) if tag == "object" => parts[..].try_into().ok(),
        _ => None,
    }
}

fn each(forms: Vec<Form>, convert: impl FnMut(Form) -> Result<Value, ReadError>) -> Result<Value, ReadError> {
    let mut values = forms.into_iter().map(convert).collect::<Result<Vec<_>, _>>()?;

    // Collecting may have left spare capacity.
    values.shrink_to_fit();
    Ok(Value::List(values))
}

fn hash(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(value)
}
