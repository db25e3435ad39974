//! The CPU time of model checks of [textbook protocols](crate::textbook), relative to the last release without reductions.

use std::{io, path::PathBuf, process::Command};

use crate::{CPU, cost, print_row, side::Side};

const RELEASE: &str = "895d0435";
const PROTOCOLS: [&str; 3] = ["outbox", "chain", "likes"];

pub(crate) fn compare(unpacked: Option<PathBuf>) -> io::Result<()> {
    eprintln!("building both sides, which takes minutes the first time");
    let release = Side::release(RELEASE, unpacked)?.build_textbook()?;
    let checkout = Side::checkout().build_textbook()?;

    print_row(["protocol", RELEASE, "checkout", "ratio (range)"]);
    print_row(["---", "---:", "---:", "---:"]);

    let mut product = 1.0;
    for name in PROTOCOLS {
        let before = cost::of(&[release.clone().into(), name.into()])?;
        let now = cost::of(&[checkout.clone().into(), name.into()])?;

        CPU.print(name, &[[before, now]]);
        product *= now.cpu_s / before.cpu_s;
    }
    print_row(["geometric mean", "", "", &format!("{:.2}", product.cbrt())]);

    // It prints how far it gets within the default budget.
    let status = Command::new(checkout).arg("abd").status()?;
    if status.success() { Ok(()) } else { Err(io::Error::other(format!("abd: {status}"))) }
}
