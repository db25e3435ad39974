//! The comparison of error codes, and the conversion of other errors by `?`.

use std::{
    collections::HashSet,
    error::Error as _,
    num::ParseIntError,
    time::{Duration, UNIX_EPOCH},
};

use maelstrom::{CallError, Error, ErrorCode};

#[test]
fn a_code_equals_its_number() {
    const OWN: u32 = 1_001;
    let code = Error::precondition_failed("").code();

    assert_eq!(code, 22);
    assert_eq!(22, code);
    assert_eq!(code, code.number());
    assert_ne!(code, 20);
    assert_eq!(Error::custom(OWN, "").code(), OWN);
}

#[test]
fn other_with_a_known_number_behaves_like_the_named_code() {
    let (other, named) = (ErrorCode::Other(22), ErrorCode::PreconditionFailed);

    assert_eq!(other, named);
    assert_eq!(HashSet::from([other, named]).len(), 1);
    assert_eq!((other.name(), other.is_definite()), ("precondition-failed", true));
    assert_eq!(other.to_string(), "precondition-failed (22)");
    assert!(matches!(Error::new(other, "").code(), ErrorCode::PreconditionFailed));
}

#[test]
fn codes_are_ordered_by_number() {
    let mut codes = [ErrorCode::TxnConflict, ErrorCode::Other(22), ErrorCode::Timeout, ErrorCode::Other(-1)];
    codes.sort();

    assert_eq!(codes, [-1, 0, 22, 30]);
}

/// Asserts that `?` converts the error of an expression into error 13, and into a `CallError` with that error.
macro_rules! assert_crashes {
    ($($result:expr => $what:literal,)+) => {$(
        let expected = format!("crash (13): {}: {}", $what, $result.unwrap_err());
        let plain = || -> Result<(), Error> { $result.map(drop)?; Ok(()) };
        let typed = || -> Result<(), CallError<()>> { $result.map(drop)?; Ok(()) };

        assert_eq!(plain().unwrap_err().to_string(), expected);
        assert!(matches!(typed(), Err(CallError::Other(error)) if error.to_string() == expected));
    )+};
}

#[test]
fn the_errors_of_the_standard_library_become_crashes() {
    let invalid = vec![0xff];

    assert_crashes! {
        "x".parse::<u64>() => "parse error",
        "x".parse::<f64>() => "parse error",
        "x".parse::<bool>() => "parse error",
        "xy".parse::<char>() => "parse error",
        "x".parse::<std::net::IpAddr>() => "parse error",
        u8::try_from(256) => "conversion error",
        u8::try_from('€') => "conversion error",
        char::try_from(0xd800_u32) => "conversion error",
        <[u8; 2]>::try_from(&invalid[..]) => "conversion error",
        Duration::try_from_secs_f64(-1.0) => "conversion error",
        str::from_utf8(&invalid) => "encoding error",
        String::from_utf8(invalid.clone()) => "encoding error",
        String::from_utf16(&[0xd800]) => "encoding error",
        UNIX_EPOCH.duration_since(UNIX_EPOCH + Duration::from_secs(1)) => "clock error",
        std::env::var("MAELSTROM_NO_SUCH_VARIABLE") => "environment error",
        std::fmt::Result::Err(std::fmt::Error) => "formatting error",
    }
}

#[test]
fn a_converted_error_keeps_its_source() {
    let error = Error::from("x".parse::<u64>().unwrap_err());

    assert_eq!(error.text(), "parse error: invalid digit found in string");
    assert!(error.source().unwrap().is::<ParseIntError>());
}

#[test]
fn a_conversion_that_cannot_fail_takes_a_question_mark() -> Result<(), CallError<()>> {
    let plain = || -> Result<String, Error> { Ok("x".parse()?) };

    assert_eq!(plain()?, "x".parse::<String>()?);
    Ok(())
}
