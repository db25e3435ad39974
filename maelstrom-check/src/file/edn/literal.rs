//! Normalises each number, character, instant and UUID to one form, however it is spelt.
//!
//! Source: `LispReader.java` and `instant.clj` of Clojure.

use super::Form;
use crate::{Integer, Value, checker::format};

const NAMED_CHARACTERS: [(&str, char); 6] = [
    ("newline", '\n'),
    ("space", ' '),
    ("tab", '\t'),
    ("return", '\r'),
    ("backspace", '\u{8}'),
    ("formfeed", '\u{c}'),
];

/// Returns the form of a token, or why it has none.
pub(super) fn atom(token: &str) -> Result<Form, String> {
    match token.as_bytes() {
        b"nil" => Ok(Form::Scalar(Value::Null)),
        b"true" => Ok(Form::Scalar(true.into())),
        b"false" => Ok(Form::Scalar(false.into())),
        // As symbols these would be values that nobody wrote, and the node would be blamed for them.
        b"null" | b"None" => Err(format!("`{token}` is written `nil`")),
        b"..." => Err("`...` stands for values that were left out when the history was printed".to_owned()),
        b":" => Err("`:` has no name; keys are written `:name`".to_owned()),
        [b':', ..] => Ok(Form::Keyword(token[1..].to_owned())),
        [b'\\', ..] => character(&token[1..]).ok_or_else(|| is_not(token, "a character")),
        _ if is_number(token) => number(token),
        _ => Ok(Form::Literal(token.to_owned())),
    }
}

/// Whether the text of a [`Form::Literal`] is that of a symbol.
pub(super) fn is_symbol(text: &str) -> bool {
    !is_number(text) && !text.starts_with(['\\', '#'])
}

pub(super) fn tagged(tag: String, form: Form) -> Form {
    let form = match (&*tag, form) {
        ("uuid", Form::String(text)) => Form::String(text.to_ascii_lowercase()),
        ("inst", Form::String(text)) => Form::String(instant(&text).unwrap_or(text)),
        (_, form) => form,
    };
    Form::Tagged(Box::new((tag, form)))
}

fn is_number(token: &str) -> bool {
    matches!(token.as_bytes(), [b'0'..=b'9', ..] | [b'+' | b'-', b'0'..=b'9', ..])
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_not(token: &str, expected: &str) -> String {
    format!("`{}` is not {expected}", format::truncated(token, 40))
}

fn character(name: &str) -> Option<Form> {
    let named = NAMED_CHARACTERS.iter().find(|(known, _)| *known == name);
    let code = match (named, name.parse::<char>()) {
        (Some(&(_, character)), _) | (None, Ok(character)) => character.into(),
        _ => match name.split_at_checked(1)? {
            ("u", digits) if digits.len() == 4 => u32::from_str_radix(digits, 16).ok()?,
            ("o", digits) if digits.len() <= 3 => u32::from_str_radix(digits, 8).ok()?,
            _ => return None,
        },
    };

    let visible = char::from_u32(code).filter(|it| !it.is_whitespace() && !it.is_control());
    Some(Form::Literal(visible.map_or_else(|| format!("\\u{code:04x}"), |it| format!("\\{it}"))))
}

fn number(token: &str) -> Result<Form, String> {
    let signed = token.strip_prefix('+').unwrap_or(token);
    let (sign, digits) = signed.split_at(usize::from(signed.starts_with('-')));

    if let Some((above, below)) = digits.split_once('/') {
        return ratio(sign, above, below).ok_or_else(|| is_not(token, "a ratio of integers within 128 bits"));
    }

    let form = if let Some(integer) = integer(signed, digits) {
        Some(Form::Scalar(integer.into()))
    } else if let Some(digits) = digits.strip_suffix('M') {
        decimal(sign, digits)
    } else {
        float(signed)
    };
    form.ok_or_else(|| is_not(token, "a number"))
}

/// Parses `-15`, `-15N`, `-0xf`, `-017` or `-2r1111`. `digits` is the same without the sign.
fn integer(signed: &str, digits: &str) -> Option<Integer> {
    let bare = digits.strip_suffix('N').unwrap_or(digits);
    let (radix, digits) = match bare.as_bytes() {
        [b'0', b'x' | b'X', ..] => (16, &bare[2..]),
        [b'0', _, ..] => (8, bare),
        _ if is_digits(bare) => return signed.strip_suffix('N').unwrap_or(signed).parse().ok(),
        _ => {
            let (radix, digits) = digits.split_once(['r', 'R'])?;
            (radix.parse().ok().filter(|radix| (2..=36).contains(radix))?, digits)
        }
    };

    let size = u128::from_str_radix(digits, radix).ok()?;
    let sign = if signed.starts_with('-') { "-" } else { "" };
    format!("{sign}{size}").parse().ok()
}

fn float(signed: &str) -> Option<Form> {
    // `09` is neither octal nor a float.
    let float: f64 = signed.parse().ok().filter(|_| signed.contains(['.', 'e', 'E']))?;

    Some(match float {
        f64::INFINITY => Form::Literal("##Inf".to_owned()),
        f64::NEG_INFINITY => Form::Literal("##-Inf".to_owned()),
        _ => Form::Scalar(float.into()),
    })
}

fn ratio(sign: &str, above: &str, below: &str) -> Option<Form> {
    let above: u128 = above.parse().ok()?;
    let below: u128 = below.parse().ok().filter(|below| *below > 0)?;

    let (mut divisor, mut rest) = (above, below);
    while rest > 0 {
        (divisor, rest) = (rest, divisor % rest);
    }

    let above = format!("{sign}{}", above / divisor);
    Some(match below / divisor {
        1 => Form::Scalar(Value::Integer(above.parse().ok()?)),
        below => Form::Literal(format!("{above}/{below}")),
    })
}

/// Parses an exact decimal without its `M`. Zeros at its end do not count: `1.50M` is `1.5M`.
fn decimal(sign: &str, text: &str) -> Option<Form> {
    const MAX_ZEROS: usize = 20;

    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let exponent: i64 = exponent.parse().ok()?;
    let all = Some(format!("{whole}{fraction}")).filter(|all| is_digits(all))?;

    // The number is `digits` times ten to this power.
    let zeros = all.len() - all.trim_end_matches('0').len();
    let power = i128::from(exponent) + i128::try_from(zeros).ok()? - i128::try_from(fraction.len()).ok()?;
    let digits = all.trim_matches('0');

    Some(Form::Literal(match usize::try_from(power.unsigned_abs()) {
        _ if digits.is_empty() => "0M".to_owned(),
        Ok(zeros @ ..=MAX_ZEROS) if power >= 0 => format!("{sign}{digits}{}M", "0".repeat(zeros)),
        Ok(places @ ..=MAX_ZEROS) => {
            let padded = "0".repeat((places + 1).saturating_sub(digits.len())) + digits;
            let (whole, fraction) = padded.split_at(padded.len() - places);
            format!("{sign}{whole}.{fraction}M")
        }
        _ => format!("{sign}{digits}E{power}M"),
    }))
}

/// Normalises an RFC 3339 timestamp, whose trailing parts may be missing, to a complete one in UTC.
fn instant(text: &str) -> Option<String> {
    const EARLIEST: &str = "0000-01-01T00:00:00";
    const MINUTES_PER_DAY: i32 = 24 * 60;

    let part = |text: &str, start: usize, length: usize| text.get(start..start + length)?.parse::<i32>().ok();
    let (local, offset) = match text.split_at_checked(text.len().saturating_sub(6))? {
        (local, zone) if matches!(zone.as_bytes(), [b'+' | b'-', _, _, b':', _, _]) => {
            let minutes = part(zone, 1, 2)? * 60 + part(zone, 4, 2)?;
            (local, if zone.starts_with('-') { -minutes } else { minutes })
        }
        _ => (text.strip_suffix('Z').unwrap_or(text), 0),
    };

    let (local, fraction) = local.split_once('.').unwrap_or((local, ""));
    let local = format!("{local}{}", EARLIEST.get(local.len()..)?);
    let (year, month) = (part(&local, 0, 4)?, part(&local, 5, 2)?);
    let minutes = part(&local, 11, 2)? * 60 + part(&local, 14, 2)? - offset;

    let (year, month, day) = match part(&local, 8, 2)? + minutes.div_euclid(MINUTES_PER_DAY) {
        0 if month == 1 => (year - 1, 12, 31),
        0 => (year, month - 1, days_of(year, month - 1)),
        32 if month == 12 => (year + 1, 1, 1),
        day if day == days_of(year, month) + 1 => (year, month + 1, 1),
        day => (year, month, day),
    };

    let minutes = minutes.rem_euclid(MINUTES_PER_DAY);
    let (hour, minute, second) = (minutes / 60, minutes % 60, part(&local, 17, 2)?);
    let fraction = fraction.trim_end_matches('0');
    Some(format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{fraction:0<3}Z"))
}

fn days_of(year: i32, month: i32) -> i32 {
    match month {
        2 => 28 + i32::from(year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)),
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}
