//! Checks that a page can be read: contrast in light and dark, and small screens.

use serde_json::{Value, json};

use crate::page::{Page, with_imports};

/// Returns each combination of colours with a description, the colour, its background, and the contrast that it needs.
const COLOURS: &str = "
    const context = Object.assign(document.createElement('canvas'), { width: 1, height: 1 })
        .getContext('2d', { willReadFrequently: true });
    const seen = (layers) => {
        context.clearRect(0, 0, 1, 1);
        for (const layer of layers) { context.fillStyle = layer; context.fillRect(0, 0, 1, 1); }
        return [...context.getImageData(0, 0, 1, 1).data].slice(0, 3);
    };
    const backgrounds = (it) => (it ? [...backgrounds(it.parentElement), getComputedStyle(it).backgroundColor] : []);
    const isText = (it) => [...it.childNodes].some((node) => node.nodeType === 3 && node.data.trim());
    const found = new Map();
    const add = (name, colour, behind, needed) => {
        const key = [colour, behind, needed].join();
        if (!found.has(key)) found.set(key, [name, seen([...behind, colour]), seen(behind), needed]);
    };
    for (const it of document.querySelectorAll('body *')) {
        if (!isText(it) || !it.checkVisibility() || it.closest('script, style, :disabled')) continue;
        const { color, fontSize, fontWeight } = getComputedStyle(it);
        const isLarge = parseFloat(fontSize) >= 24 || (parseFloat(fontSize) >= 18.66 && Number(fontWeight) >= 700);
        // A square in a legend has the colour of a line.
        const needed = isLarge || it.textContent.trim() === '■' ? 3 : 4.5;
        add(`${it.tagName} #${it.id} .${it.className}: ${it.textContent.trim().slice(0, 30)}`, color, backgrounds(it), needed);
    }
    // Drawings have texts in some colours, also where there was a fault, and only shapes in others.
    const drawn = colours();
    for (const name of ['text', 'dim', 'accent', 'lost'])
        for (const behind of [[drawn.back], [drawn.back, drawn.fault]]) add(name, drawn[name], behind, 4.5);
    const named = (prefix) => Object.keys(drawn).filter((name) => name.startsWith(prefix));
    for (const name of ['ok', 'info', 'fail', ...named('hue-')]) add(name, drawn[name], [drawn.back], 3);
    for (const name of named('tint-')) add(name, drawn.text, [drawn[name]], 4.5);
    return [...found.values()];";

/// Returns the relative luminance as defined by WCAG (<https://www.w3.org/TR/WCAG22/#dfn-relative-luminance>).
fn luminance(colour: &Value) -> f64 {
    let part = |k: usize| {
        let part = colour[k].as_f64().unwrap() / 255.0;
        if part <= 0.04045 { part / 12.92 } else { ((part + 0.055) / 1.055).powf(2.4) }
    };
    0.2126 * part(0) + 0.7152 * part(1) + 0.0722 * part(2)
}

/// Fails if any visible text has less contrast than WCAG's level AA, in light or in dark.
pub(crate) fn assert_contrast(page: &Page<'_>) {
    for (scheme, is_dark) in [("dark", true), ("light", false)] {
        page.browser.prefer(scheme).unwrap();
        let found = page.browser.run(&with_imports(COLOURS), &json!([])).unwrap();
        for colours in found.as_array().unwrap() {
            let (text, behind) = (luminance(&colours[1]), luminance(&colours[2]));
            let contrast = (text.max(behind) + 0.05) / (text.min(behind) + 0.05);
            assert!(contrast >= colours[3].as_f64().unwrap(), "{contrast:.2} in {scheme}: {colours}");
            assert_eq!(behind < 0.2, is_dark, "in {scheme}: {colours}");
        }
    }
}

/// Fails if anything is wider than the screen, or cut off. Tables scroll.
pub(crate) fn assert_fits(page: &Page<'_>) {
    let script = "const isCut = (it) => getComputedStyle(it).overflowY === 'hidden'
            && (it.scrollHeight > it.clientHeight + 1 || it.scrollWidth > it.clientWidth + 1);
        const isWide = (it) => !it.closest('.scroll > *') && it.getBoundingClientRect().right > innerWidth + 0.5;
        return [document.documentElement, ...document.querySelectorAll('body *')]
            .filter((it) => it.checkVisibility() && (isWide(it) || isCut(it)))
            .map((it) => `${it.tagName} #${it.id} .${it.className}: ${it.textContent.slice(0, 50)}`);";
    assert_eq!(page.browser.run(script, &json!([])).unwrap(), json!([]), "{}", page.view());
}
