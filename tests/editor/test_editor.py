"""Drives the real rust-analyzer on a user's crate. `.ci/soak editor` runs it.

`$0` marks the cursor. With `MAELSTROM_CHECKOUT`, the crate depends on another checkout.
"""

import json
import os
import re
import shutil
import subprocess
import unittest
from pathlib import Path

from lsp import Editor

HERE = Path(__file__).resolve().parent
CHECKOUT = Path(os.environ.get("MAELSTROM_CHECKOUT", HERE.parents[1]))
CRATE = CHECKOUT / "target/editor"
MAIN = CRATE / "src/main.rs"

SOURCE = (HERE / "lights.rs").read_text()
NEW_HANDLER = "// A new handler is typed here."
ANNOTATIONS = ["rpc", "message", "every", "event", "init", "loaded", "shutdown", "fallback", "status", "invariant"]

OPTIONS = """
#[derive(Default)]
struct Library {
    loans: maelstrom::DurableTimers<u8>,
    titles: Gossip<BTreeSet<u8>>,
    lamp: maelstrom::Part<Lamp>,
    visits: u8,
}

#[maelstrom::node(
    not_atomic,
    durable(loans(on_due = expire)),
    volatile(visits),
    gossip(titles(on_change = learn)),
    parts(lamp: Lamp as "lamp."),
    peers_only(lamp),
    handlers(lending),
    protocols(Catalog),
)]
impl Library {
    #[event]
    fn expire(&mut self, _key: u8) {}

    #[event]
    fn learn(&mut self, _titles: Vec<u8>) {}
}

mod lending {
    #[maelstrom::handlers]
    impl super::Library {
        #[rpc]
        fn lend(&self) {}
    }
}

#[maelstrom::protocol]
trait Catalog {
    #[rpc]
    fn list(&self);
}

#[maelstrom::handlers]
impl Catalog for Library {
    fn list(&self) {}
}
"""

MODULES = """
#[derive(Default)]
struct Member;

#[maelstrom::node(handlers(election, replication))]
impl Member {
    #[message]
    fn start(ctx: &Context<Self>) {
        ctx.peer("n1").resign(1);
        ctx.after(Duration::ZERO, MemberEvent::Resend { index: 1 });
    }
}

mod election {
    use super::*;

    #[maelstrom::handlers]
    impl Member {
        #[message]
        fn resign(ctx: &Context<Self>, _term: u64) {
            ctx.after(Duration::ZERO, MemberEvent::Suspect);
        }

        #[event]
        async fn suspect(ctx: &Context<Self>) -> maelstrom::Result<()> {
            ctx.peer("n2").append(2).await.map(drop)
        }
    }
}

mod replication {
    use super::{Context, Member, MemberEvent};

    #[maelstrom::handlers]
    impl Member {
        #[rpc(reply(matched))]
        fn append(_index: u64) -> bool {
            true
        }

        #[event]
        fn resend(ctx: &Context<Self>, index: u64) {
            ctx.peer("n3").resign(index);
            ctx.after(std::time::Duration::MAX, MemberEvent::Suspect);
        }
    }
}
"""

editor = None


def setUpModule():
    global editor

    MAIN.parent.mkdir(parents=True, exist_ok=True)
    MAIN.write_text(SOURCE)
    shutil.copy(CHECKOUT / "Cargo.lock", CRATE)
    (CRATE / "Cargo.toml").write_text(
        '[package]\nname = "lights"\nedition = "2024"\n\n'
        '[dependencies]\nmaelstrom.path = "../../maelstrom-node"\nminimal.path = "minimal"\n\n[workspace]\n'
    )

    (CRATE / "minimal").mkdir(exist_ok=True)
    (CRATE / "minimal/Cargo.toml").write_text(
        f'[package]\nname = "minimal"\nedition = "2024"\n\n[lib]\nproc-macro = true\npath = "{HERE / "minimal.rs"}"\n'
    )

    assert compiler_errors(SOURCE) == set()
    editor = Editor(CRATE, MAIN)
    unittest.addModuleCleanup(editor.close)


def replaced(old, new, source=SOURCE):
    assert source.count(old) == 1, old
    return source.replace(old, new)


def at(excerpt):
    """Returns the source with the cursor of this excerpt."""
    return replaced(excerpt.replace("$0", ""), excerpt)


def compiler_errors(source):
    """Returns the line and the message of each error of rustc."""
    MAIN.write_text(source)
    command = ["cargo", "check", "--quiet", "--message-format", "json"]
    check = subprocess.run(command, cwd=CRATE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    MAIN.write_text(SOURCE)

    messages = [json.loads(line).get("message") for line in check.stdout.splitlines()]
    errors = [message for message in messages if message and message["level"] == "error" and message["spans"]]
    assert bool(errors) == (check.returncode != 0), check.stdout

    return {
        (span["line_start"] - 1, error["message"]) for error in errors for span in error["spans"] if span["is_primary"]
    }


def comment_of(hover):
    """Returns what follows the item's declaration."""
    return hover.partition("\n---\n")[2]


class Hovers(unittest.TestCase):
    def check_explained(self, text):
        comment = comment_of(editor.hover(text)).strip()

        self.assertRegex(comment, r"^\S.{15,}")
        self.assertRegex(comment, r"```rust\n[^`]")
        return comment

    def test_each_annotation_has_a_text_of_its_own_with_an_example(self):
        for name in [*ANNOTATIONS, "field"]:
            with self.subTest(name):
                comment = self.check_explained(SOURCE.replace(f"#[{name}", f"#[$0{name}", 1))
                self.assertIn(f"#[{name}", comment)

    def test_each_attribute_is_explained(self):
        for name, option in [("node", "durable"), ("handlers", "peers_only"), ("protocol", "peers_only")]:
            with self.subTest(name):
                self.assertIn(option, self.check_explained(at(f"#[maelstrom::$0{name}")))

    def test_the_main_types_are_explained(self):
        names = "Call Context Durable DurableMap DurableTimers Error Gossip Handle KeyValue Later Message NodeId Part"
        for name in [*names.split(), "Reply", "Timer", "run", "gossip::Merge", "testing::TestNode"]:
            with self.subTest(name):
                *module, last = name.split("::")
                self.check_explained(SOURCE + f"use {'::'.join(['maelstrom', *module])}::$0{last} as _;")

    def test_each_crate_has_a_text(self):
        self.assertIn("Main items", editor.hover(at("use $0maelstrom::{")))

        # An editor does not read `include_str!`.
        for root in CHECKOUT.glob("maelstrom-*/src/lib.rs"):
            with self.subTest(root):
                self.assertRegex(root.read_text(), r"^//! \S")

    def test_an_implemented_method_shows_its_own_signature_first(self):
        declaration = editor.hover(at("fn $0dim(&mut self, ctx")).partition("---")[0]
        self.assertIn("ctx: &Context<Self>", declaration)

    def test_generated_items_have_the_comments_of_the_user(self):
        for excerpt, comment in [
            (".$0add(1)", "Adds to the total."),
            ("LampPayload::$0Add", "Adds to the total."),
            ("LampEvent::$0FadeOut", "Lowers the brightness."),
            (".switch().$0dim(", "Sets the brightness."),
            ("$0LampPayload::Add", "A lamp that counts."),
        ]:
            with self.subTest(excerpt):
                self.assertIn(comment, editor.hover(at(excerpt)))


class Completions(unittest.TestCase):
    def test_each_annotation_is_offered_beside_those_of_rust(self):
        for typed in ["#[$0]", "#[e$0]", "#[$0]\nfn half(&self) {}", "#[e$0]\nfn half(&self) {}"]:
            with self.subTest(typed):
                offered = editor.completions(replaced(NEW_HANDLER, typed))
                self.assertLessEqual({*ANNOTATIONS, "inline"}, set(offered))

        self.assertIn("field", editor.completions(replaced("#[field(default)]", "#[f$0]")))

    def test_each_option_of_the_macro_is_offered_and_explained(self):
        node = re.search(r"#\[maelstrom::node.*", SOURCE)[0]
        places = [
            (node, "#[maelstrom::node($0)]"),
            (node, "#[maelstrom::node(not_atomic, durable(total($0)))]"),
            (node, "#[maelstrom::node(gossip(seen($0)))]"),
            (node, "#[maelstrom::node(names($0))]"),
            ("#[maelstrom::handlers]", "#[maelstrom::handlers($0)]"),
            ("#[maelstrom::protocol(peers_only)]", "#[maelstrom::protocol($0)]"),
            ("#[rpc(reply(total))]", "#[rpc($0)]"),
            ("#[message(peers_only)]", "#[message($0)]"),
            ("#[field(default)]", "#[field($0)]"),
            ("#[every(1s, jitter = 50ms)]", "#[every(1s, $0)]"),
        ]

        offered = []
        for old, new in places:
            text = replaced(old, new)
            options = {label.removeprefix("r#").partition("(alias")[0] for label in editor.completions(text)} - {"self"}
            offered.append(sorted(options))

            for option in options:
                with self.subTest(f"{option} in {new}"):
                    Hovers.check_explained(self, text.replace("$0", f"$0{option}"))

        # No module can be named `crate`, so that option is only explained.
        Hovers.check_explained(self, replaced(node, "#[maelstrom::node($0crate = ::maelstrom)]"))

        macro = "".join(file.read_text() for file in (CHECKOUT / "maelstrom-derive/src").rglob("*.rs"))
        lists = [set(re.findall(r'"(\w+)"', names)) for names in re.findall(r'names: &\[\s*("[^]]+)]', macro)]
        self.assertCountEqual(offered, [["jitter"], *(sorted(names - {"crate"}) for names in lists)])

    def test_an_option_is_completed_after_another(self):
        for old, new, option in [
            ("#[rpc(reply(total))]", "#[rpc(reply(total), $0)]", "peers_only"),
            ("#[rpc(reply(total))]", "#[rpc(reply(total), pe$0)]", "peers_only"),
            ("#[rpc(reply(level))]", "#[rpc(re$0)]", "reply"),
            ("interval = 50ms", "interval = 50ms, du$0", "durable"),
            ("protocols(Switch)", "protocols(Switch), ve$0", "version"),
        ]:
            with self.subTest(new):
                self.assertIn(option, editor.completions(replaced(old, new)))

    def test_a_missing_method_of_a_protocol_is_offered(self):
        method = "fn brightness(&self) -> u8 {\n        self.level\n    }"

        for typed in ["fn $0", "fn br$0", "async fn $0"]:
            with self.subTest(typed):
                offered = editor.completions(replaced(method, typed))
                methods = [item for label, item in offered.items() if label.startswith("fn ")]
                self.assertEqual([item["label"] for item in methods], ["fn brightness(..)"])

                completed = editor.applied([methods[0]["textEdit"]])
                self.assertEqual(completed, replaced(method, "fn brightness(&self) -> u8 {"))


def cuts(signature):
    """Returns each beginning of a signature that ends after a token, with the brackets that an editor closes."""
    for token in re.finditer(r"#\[.*?\]|\w+|->|::|\S", signature):
        begun = signature[: token.end()]
        yield begun, ")" * (begun.count("(") - begun.count(")"))


def without_macros(source):
    """Returns the same lines as plain Rust, with an attribute of Rust in place of each of ours."""
    return re.sub(rf"#\[(maelstrom::\w+|{'|'.join(ANNOTATIONS)}|field)\b[^\]]*\]", "#[allow()]", source)


class HalfTypedCode(unittest.TestCase):
    SIGNATURES = (
        "#[rpc] fn mix(&mut self, ctx: &Context<Self>, #[field(default)] with: Vec<(u8, u8)>) -> Result<()>",
        "#[message] pub async fn mix(node: &Handle<Self>, mut to: maelstrom::NodeId)",
        "#[event] fn mix(&self, step: u8)",
    )

    def unfinished(self):
        """Returns each source with a cut signature that has a syntax error, and the errors of its plain form."""
        for signature in self.SIGNATURES:
            for begun, closing in cuts(signature):
                for body in ["", " { todo!() }"]:
                    yield f"{begun}{closing}{body}", replaced(NEW_HANDLER, f"{begun}{closing}{body}")

        for begun, closing in cuts("#[rpc] fn mix(&self, with: Vec<u8>) -> Result<()>"):
            last = "fn brightness(&self) -> u8;"
            yield f"in a protocol: {begun}{closing}", replaced(last, f"{last} {begun}{closing}")

        for begun, closing in cuts("fn brightness(&self) -> u8"):
            old = "fn brightness(&self) -> u8 {\n        self.level\n    }"
            yield f"in an implementation: {begun}{closing}", replaced(old, f"{begun}{closing}")

    def test_the_editor_shows_only_the_errors_of_plain_code(self):
        self.assertEqual(editor.errors(SOURCE), set())
        checked = 0

        for name, source in self.unfinished():
            plain = editor.errors(without_macros(source))
            if not any(message.startswith("Syntax Error") for _, message in plain):
                continue

            checked += 1
            with self.subTest(name):
                self.assertEqual(editor.errors(source) - plain, set())
                self.assertIn("Adds to the total.", editor.hover(replaced(".add(1)", ".$0add(1)", source)))

        self.assertGreater(checked, 100)

    def test_the_compiler_shows_only_the_errors_of_plain_code(self):
        checked = 0

        for name, source in self.unfinished():
            # Within a disabled module, rustc only parses.
            syntax = compiler_errors(f"#[cfg(any())] mod disabled {{ {source} }} fn main() {{}}")
            if not syntax:
                continue

            checked += 1
            with self.subTest(name):
                # Plain code has further errors too, such as for a `Vec` without its argument. Some wait for the body.
                further = compiler_errors(source) - syntax
                for plain in source, source.replace(f"{name}\n", f"{name} {{}}\n"):
                    further = further and further - compiler_errors(without_macros(plain))

                self.assertEqual(further, set())

        self.assertGreater(checked, 100)

    def test_types_are_completed_in_a_signature(self):
        checked = 0

        for signature in self.SIGNATURES:
            for begun, closing in cuts(signature):
                if not re.search(r"(\w:|: &|<|->)$", begun):
                    continue

                for body in ["", " { todo!() }"]:
                    checked += 1
                    with self.subTest(begun + body):
                        offered = editor.completions(replaced(NEW_HANDLER, f"{begun} $0{closing}{body}"))
                        self.assertLessEqual({"Duration", "u64"}, set(offered))

        self.assertGreater(checked, 20)
        self.assertIn("NodeId", editor.completions(replaced(NEW_HANDLER, "#[rpc] fn mix(to: maelstrom::$0) {}")))

    def test_the_client_is_completed_beside_an_unfinished_handler(self):
        source = replaced(NEW_HANDLER, "#[rpc] fn mix(&self, with: )")
        offered = editor.completions(replaced(".note(total)", ".$0", source))

        self.assertLessEqual({"add", "note", "mix"}, {label.partition("(")[0] for label in offered})


class Navigation(unittest.TestCase):
    def check_finds(self, found, *beginnings):
        for beginning in beginnings:
            self.assertTrue(any(beginning in line for line in found), f"no `{beginning}` in {found}")

    def test_a_handler_and_its_typed_calls(self):
        self.check_finds(editor.definitions(at(".$0add(1)")), "fn add(")
        self.check_finds(editor.references(at("fn $0add(")), ".add(1)")

    def test_an_event_and_its_timer(self):
        self.check_finds(editor.definitions(at("LampEvent::$0FadeOut")), "fn fade_out(")
        self.check_finds(editor.references(at("fn $0fade_out(")), "ctx.after(")

    def test_a_protocol_its_implementation_and_its_calls(self):
        declared, implemented, called = "fn $0dim(&mut self, level", "fn $0dim(&mut self, ctx", ".switch().$0dim("
        places = [place.replace("$0", "") for place in (declared, implemented, called)]

        self.check_finds(editor.definitions(at(implemented)), places[0])
        self.check_finds(editor.definitions(at(called)), places[0])
        self.check_finds(editor.implementations(at(declared)), places[1])

        for place in declared, implemented, called:
            with self.subTest(place):
                self.check_finds(editor.references(at(place)), *places)

    def test_the_argument_of_an_option_leads_only_to_the_users_items(self):
        source = SOURCE + OPTIONS

        for excerpt, item in [
            ("durable($0loans", "loans: maelstrom::DurableTimers<u8>,"),
            ("on_due = $0expire", "fn expire(&mut self, _key: u8) {}"),
            ("volatile($0visits", "visits: u8,"),
            ("gossip($0titles", "titles: Gossip<BTreeSet<u8>>,"),
            ("on_change = $0learn", "fn learn(&mut self, _titles: Vec<u8>) {}"),
            ("parts($0lamp", "lamp: maelstrom::Part<Lamp>,"),
            ("lamp: $0Lamp as", "struct Lamp {"),
            ("peers_only($0lamp", "lamp: maelstrom::Part<Lamp>,"),
            ("handlers($0lending", "mod lending {"),
            ("protocols($0Catalog", "trait Catalog {"),
        ]:
            with self.subTest(excerpt):
                text = replaced(excerpt.replace("$0", ""), excerpt, source)

                # A method of the client and a variant are declared by the option itself.
                found = {line for line in editor.definitions(text) if excerpt.replace("$0", "") not in line}
                self.assertEqual(found, {item})
                self.assertEqual(editor.files_of_definitions(text), {MAIN.as_uri()})

        self.assertEqual(editor.errors(source), set())

    def test_a_rename_is_complete_or_leaves_an_error_at_each_missed_place(self):
        for excerpt, spellings in [
            ("fn $0add(", r"\b(add|Add)\b"),
            (".$0add(1)", r"\b(add|Add)\b"),
            ("fn $0note(", r"\bnote\b"),
            ("fn $0fade_out(", r"\b(fade_out|FadeOut)\b"),
            ("fn $0dim(&mut self, level", r"\bdim\b"),
            ("fn $0dim(&mut self, ctx", r"\bdim\b"),
            (".switch().$0dim(", r"\bdim\b"),
        ]:
            with self.subTest(excerpt):
                source = editor.renamed(at(excerpt), "renamed")
                self.assertIn(re.sub(r"\$0\w+", "renamed", excerpt), source)

                missed = {number for number, line in enumerate(source.splitlines()) if re.search(spellings, line)}
                self.assertEqual({line for line, _ in compiler_errors(source)}, missed)


class HandlersInModules(unittest.TestCase):
    """Each test covers the node's own block, the handler's module and a sibling module."""

    SOURCE = SOURCE + MODULES

    def at(self, excerpt):
        return replaced(excerpt.replace("$0", ""), excerpt, self.SOURCE)

    def offered(self, old, new):
        return {re.match(r"\w*", label)[0] for label in editor.completions(replaced(old, new, self.SOURCE))}

    def test_neither_the_compiler_nor_the_editor_finds_an_error(self):
        self.assertEqual(compiler_errors(self.SOURCE), set())
        self.assertEqual(editor.errors(self.SOURCE), set())

    def test_the_client_offers_the_handlers_of_all_blocks(self):
        for call in '"n1").resign(1)', '"n2").append(2).await.map(drop)', '"n3").resign(index)':
            with self.subTest(call):
                self.assertLessEqual({"start", "resign", "append"}, self.offered(call, call[:6] + "$0"))

    def test_the_event_enum_offers_the_events_of_all_blocks(self):
        for event in "MemberEvent::Resend { index: 1 }", "ZERO, MemberEvent::Suspect", "MAX, MemberEvent::Suspect":
            with self.subTest(event):
                self.assertLessEqual({"Suspect", "Resend"}, self.offered(event, event.partition("::")[0] + "::$0"))

    def test_calls_and_events_lead_to_their_handlers(self):
        for excerpt, handler in [
            (".$0resign(1)", "fn resign("),
            (".$0append(2)", "fn append("),
            (".$0resign(index)", "fn resign("),
            ("MemberEvent::$0Resend", "fn resend("),
            ("ZERO, MemberEvent::$0Suspect", "fn suspect("),
            ("MAX, MemberEvent::$0Suspect", "fn suspect("),
        ]:
            with self.subTest(excerpt):
                found = editor.definitions(self.at(excerpt))
                self.assertTrue(any(handler in line for line in found), found)

    def test_a_handler_leads_to_its_callers(self):
        for excerpt, callers in [
            ("fn $0resign(", [".resign(1)", ".resign(index)"]),
            ("fn $0suspect(", ["ZERO, MemberEvent::Suspect", "MAX, MemberEvent::Suspect"]),
        ]:
            found = editor.references(self.at(excerpt))

            for caller in callers:
                with self.subTest(caller):
                    self.assertTrue(any(caller in line for line in found), found)


class Rustdoc(unittest.TestCase):
    SOURCE = """#![forbid(rustdoc::private_intra_doc_links)]
#[derive(Default)] pub struct Counter;
#[maelstrom::node(protocols(Register))]
impl Counter {
    /// Raises [`Self::total`].
    #[rpc] pub fn add(&self, #[doc = "Is added to [`Self::total`]."] _delta: u64) {}
    /// Clears [`Self::total`], at https://example.org.
    #[event] pub fn reset(&self) {}
    #[deprecated = "use [`Self::total`]"]
    #[rpc] pub fn sum(&self) {}
    pub fn total(&self) {}
}
#[maelstrom::protocol]
pub trait Register {
    /// Follows [`missing`].
    #[rpc] fn read(&self);
}
#[maelstrom::handlers]
impl Register for Counter { fn read(&self) {} }
fn main() {}
"""

    def test_only_the_original_of_a_comment_is_linted(self):
        MAIN.write_text(self.SOURCE)
        self.addCleanup(MAIN.write_text, SOURCE)

        command = ["cargo", "doc", "--quiet", "--no-deps", "--message-format", "json"]
        output = subprocess.run(command, cwd=CRATE, stdout=subprocess.PIPE, text=True, check=True).stdout
        messages = [json.loads(line).get("message") for line in output.splitlines()]

        lints = [(it["spans"][0]["line_start"], it["code"]["code"]) for it in messages if it and it["code"]]
        self.assertCountEqual(lints, [(7, "rustdoc::bare_urls"), (15, "rustdoc::broken_intra_doc_links")])


class LimitsOfAllMacros(unittest.TestCase):
    """The guide to handlers names these limits. If a test here fails, a newer rust-analyzer has lifted its limit."""

    def test_the_quick_fix_for_missing_methods_is_not_offered(self):
        source = SOURCE + "trait Plain { fn one(); }\n#[minimal::unchanged] impl $0Plain for Lamp {}"

        self.assertIn("Implement missing members", editor.actions(source.replace("#[minimal::unchanged]", "")))
        self.assertNotIn("Implement missing members", editor.actions(source))

    def test_a_rename_does_not_reach_another_spelling(self):
        source = SOURCE + "#[minimal::with_constant] fn $0ring() {}\nconst _: () = RING;"

        self.assertEqual(
            editor.definitions(source.replace("$0", "").replace("= RING", "= $0RING")),
            {source.replace("$0", "").splitlines()[-2]},
        )
        self.assertNotIn("= RENAMED", editor.renamed(source, "renamed"))
