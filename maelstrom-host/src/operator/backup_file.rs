//! The format of a backup file. Each line is JSON: a header, the storage's records, and a summary.
//!
//! ```text
//! {"format":"maelstrom backup","version":1,"service":"shop","time":"2026-12-30T18:00:00Z","generation":9,"origin":4,"source":"majority"}
//! ["put","$map/\"stock\"/\"tea\"",3]
//! {"records":1,"crc32":"8e0c9b4f"}
//! ```
//!
//! The checksum is the CRC-32 of all lines before the summary, each with one line feed. So a file may get a byte-order mark or
//! carriage returns on its way, or become UTF-16, and any other change is refused.

use std::{
    fmt,
    fs::File,
    io::{self, BufRead, IsTerminal, Read, Write},
    path::Path,
    time::SystemTime,
};

use crc32fast::Hasher;
use maelstrom::{Error, Result, storage::Record};
use maelstrom_admin::{Extent, stored::MAX_BATCH_BYTES};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{rules::copies::printed_time, text::decode_stream, transport::MAX_LINE_BYTES};

const VERSION: u64 = 1;
/// The maximum size of the header. No more of a file that is not a backup is parsed, since a `Value` takes
/// many times the memory of its text.
const MAX_HEADER_BYTES: usize = 64 << 10;
/// The maximum size of a record. It has to fit into one entry of the log, between brackets.
pub(super) const MAX_RECORD_BYTES: usize = MAX_BATCH_BYTES - "[]".len();

/// The kinds of file that use this line format.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) enum Format {
    #[serde(rename = "maelstrom backup")]
    Backup,
    /// The records that `export` has put into no other file.
    #[serde(rename = "maelstrom export")]
    Export,
}

/// The header of a backup file. A reader ignores the fields that it does not know, so a new optional field needs no new version.
#[derive(Serialize, Deserialize)]
pub(super) struct Header {
    format: Format,
    version: u64,
    pub(super) service: String,
    time: String,
    /// The generation of the cluster that was backed up. A cluster that is restored from the backup gets a greater one.
    pub(super) generation: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) origin: Option<u64>,
    #[serde(default)]
    pub(super) source: Source,
}

/// Where the data of a backup comes from.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Source {
    #[default]
    Majority,
    Member(Extent),
    BareNode,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Summary {
    pub(super) records: u64,
    pub(super) crc32: String,
}

pub(super) struct Writer<W> {
    /// The name of the file in error messages.
    name: String,
    file: W,
    checksum: Hasher,
    records: u64,
}

pub(super) struct Reader<R> {
    /// The name of the file in error messages.
    name: String,
    file: R,
    checksum: Hasher,
    /// The number of lines that have been read.
    lines: u64,
}

impl Header {
    pub(super) fn new(service: &str, source: Source, generation: u64, origin: Option<u64>) -> Self {
        let time = humantime::format_rfc3339_seconds(SystemTime::now()).to_string();
        Self {
            format: Format::Backup,
            version: VERSION,
            service: service.to_owned(),
            time,
            generation,
            origin,
            source,
        }
    }

    pub(super) fn taken_at(self, time: SystemTime) -> Self {
        Self { time: printed_time(time), ..self }
    }

    pub(super) fn with_format(self, format: Format) -> Self {
        Self { format, ..self }
    }

    /// Returns the origin of a cluster that is restored from this backup.
    pub(super) fn origin_for(&self, service: &str, generation: u64) -> Option<u64> {
        let is_successor = self.service == service && !matches!(self.source, Source::BareNode);
        if is_successor { self.origin } else { Some(generation) }
    }
}

/// The sentences that tell an operator what a backup has.
impl fmt::Display for Header {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "This is a backup of the service `{}`, taken at {}.",
            self.service.escape_debug(),
            self.time.escape_debug()
        )?;

        match self.source {
            Source::Majority => {}
            Source::BareNode => f.write_str(
                "\nIt has the storage of one node that is not replicated. It lacks whatever only other nodes had, \
                 and its last writes may never have been acknowledged.",
            )?,
            Source::Member(Extent { term, index, unconfirmed_batches, has_diverged }) => {
                write!(
                    f,
                    "\nIt has the data of one member, up to term {term}, entry {index}. It may lack acknowledged writes \
                     that never reached that member.\nIt includes the end of the log, so it may have writes that were never \
                     acknowledged (batches in doubt: {unconfirmed_batches})."
                )?;
                if has_diverged {
                    f.write_str("\nThat member has diverged: it has writes that the others lack, and lacks theirs.")?;
                }
            }
        }
        Ok(())
    }
}

impl Summary {
    fn new(records: u64, checksum: &Hasher) -> Self {
        Self { records, crc32: format!("{:08x}", checksum.clone().finalize()) }
    }
}

impl<W: Write> Writer<W> {
    pub(super) fn new(name: impl fmt::Display, file: W, header: &Header) -> Result<Self> {
        let mut writer = Self { name: name.to_string(), file, checksum: Hasher::new(), records: 0 };

        writer.write_line(&serde_json::to_string(header)?)?;
        Ok(writer)
    }

    pub(super) fn add(&mut self, record: &str) -> Result<()> {
        check_size(record)?;

        self.records += 1;
        self.write_line(record)
    }

    pub(super) fn finish(mut self) -> Result<Summary> {
        let summary = Summary::new(self.records, &self.checksum);

        self.write_line(&serde_json::to_string(&summary)?)?;
        self.file.flush().map_err(|error| failure("writing", &self.name, error))?;
        Ok(summary)
    }

    fn write_line(&mut self, line: &str) -> Result<()> {
        add_line(&mut self.checksum, line);
        writeln!(self.file, "{line}").map_err(|error| failure("writing", &self.name, error))
    }
}

impl<R: BufRead> Reader<R> {
    pub(super) fn open(name: impl fmt::Display, file: R) -> Result<(Header, Self)> {
        Self::open_as(Format::Backup, name, file)
    }

    pub(super) fn open_as(format: Format, name: impl fmt::Display, file: R) -> Result<(Header, Self)> {
        let mut reader = Self { name: name.to_string(), file, checksum: Hasher::new(), lines: 0 };

        let bytes = reader.next_line(MAX_HEADER_BYTES)?.unwrap_or_default();
        let line = str::from_utf8(&bytes).unwrap_or_default();
        let header: Value = line.parse().unwrap_or_default();

        if header["format"] != json!(format) {
            return Err(reader.refusal(match format {
                Format::Backup => "is not a backup: it does not begin with the header, in UTF-8",
                Format::Export => "is not as `export` wrote it: it does not begin with the header, in UTF-8",
            }));
        }
        if let Some(version) = header["version"].as_u64().filter(|version| *version > VERSION) {
            return Err(reader.refusal(format_args!(
                "has version {version}, and this release reads {VERSION}: upgrade this program"
            )));
        }

        add_line(&mut reader.checksum, line);
        Ok((serde_json::from_value(header).map_err(|error| reader.damage(error))?, reader))
    }

    /// Passes the text and the parsed form of each record to `take`. The records can be trusted only if this
    /// succeeds.
    pub(super) fn read(mut self, mut take: impl FnMut(&str, &Record) -> Result<()>) -> Result<Summary> {
        loop {
            let line = self
                .next_line(MAX_LINE_BYTES)?
                .ok_or_else(|| self.refusal("is cut off: its last line, the summary, is missing"))?;
            let line = String::from_utf8(line).map_err(|_| self.damage("it is not UTF-8"))?;
            if line.starts_with('{') {
                return self.check_end(&line);
            }

            check_size(&line)
                .map_err(|error| error.context(format_args!("line {} of {}", self.lines, self.name)))?;
            let record = line.parse().map_err(|_| self.damage("it is no record"))?;
            add_line(&mut self.checksum, &line);
            take(&line, &record)?;
        }
    }

    fn check_end(&mut self, line: &str) -> Result<Summary> {
        let stated: Summary = serde_json::from_str(line).map_err(|_| self.damage("it is no summary"))?;

        if stated != Summary::new(self.lines - 2, &self.checksum) {
            return Err(
                self.refusal("is damaged: its lines do not have the count and the checksum of its summary")
            );
        }
        while let Some(line) = self.next_line(MAX_LINE_BYTES)? {
            if !line.is_empty() {
                return Err(self.damage("it follows the summary"));
            }
        }
        Ok(stated)
    }

    fn next_line(&mut self, max_bytes: usize) -> Result<Option<Vec<u8>>> {
        let mut line = Vec::new();
        let length = (&mut self.file).take(max_bytes as u64).read_until(b'\n', &mut line);
        if length.map_err(|error| failure("reading", &self.name, error))? == 0 {
            return Ok(None);
        }

        self.lines += 1;
        line.pop_if(|last| *last == b'\n');
        line.pop_if(|last| *last == b'\r');
        Ok(Some(line))
    }

    fn damage(&self, reason: impl fmt::Display) -> Error {
        self.refusal(format_args!("is damaged or cut off in line {}: {reason}", self.lines))
    }

    fn refusal(&self, reason: impl fmt::Display) -> Error {
        Error::malformed_request(format_args!("{} {reason}", self.name))
    }
}

/// Opens a file, or stdin for `-`. Also returns what errors call it.
pub(super) fn open_input(path: &Path) -> Result<(String, Box<dyn BufRead>)> {
    if path.as_os_str() != "-" {
        let file = File::open(path).map_err(|error| failure("reading", path.display(), error))?;
        return Ok((path.display().to_string(), Box::new(decode_stream(file))));
    }

    if io::stdin().is_terminal() {
        return Err(Error::malformed_request("`-` reads the backup from stdin, which is a terminal"));
    }
    Ok(("stdin".to_owned(), Box::new(decode_stream(io::stdin().lock()))))
}

fn add_line(checksum: &mut Hasher, line: &str) {
    checksum.update(line.as_bytes());
    checksum.update(b"\n");
}

pub(super) fn check_size(record: &str) -> Result<()> {
    if record.len() > MAX_RECORD_BYTES {
        return Err(Error::malformed_request(format_args!(
            "the record `{}…` is too large to be replicated: the limit is {} MiB",
            record.chars().filter(|letter| !letter.is_control()).take(60).collect::<String>(),
            MAX_BATCH_BYTES >> 20
        )));
    }
    Ok(())
}

pub(super) fn failure(doing: &str, file: impl fmt::Display, error: io::Error) -> Error {
    Error::from(error).context(format_args!("{doing} {file}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const RECORDS: [&str; 3] = [
        r#"["put","té",18446744073709551617]"#,
        r#"["part","a",["drop_prefix",2]]"#,
        r#"["append",{"x": 0.10}]"#,
    ];

    fn written() -> Vec<u8> {
        let mut bytes = Vec::new();
        let mut writer =
            Writer::new("file", &mut bytes, &Header::new("shop", Source::Majority, 7, Some(3))).unwrap();

        for record in RECORDS {
            writer.add(record).unwrap();
        }

        writer.finish().unwrap();
        bytes
    }

    fn read(bytes: &[u8]) -> Result<Vec<String>> {
        let mut records = Vec::new();

        Reader::open("file", decode_stream(bytes))?.1.read(|record, _| {
            records.push(record.to_owned());
            Ok(())
        })?;
        Ok(records)
    }

    #[test]
    fn records_return_as_they_were_written_also_through_windows() {
        let text = String::from_utf8(written()).unwrap();

        for variant in
            [text.clone(), text.trim_end().to_owned(), format!("\u{feff}{}\r\n", text.replace('\n', "\r\n"))]
        {
            assert_eq!(read(variant.as_bytes()).unwrap(), RECORDS);
        }

        let mut utf16: Vec<u16> = format!("\u{feff}{text}").encode_utf16().collect();
        let bytes = |units: &[u16]| units.iter().flat_map(|unit| unit.to_le_bytes()).collect::<Vec<u8>>();
        assert_eq!(read(&bytes(&utf16)).unwrap(), RECORDS);

        // Half of a surrogate pair takes the place of the `é`.
        *utf16.iter_mut().find(|unit| **unit == 0xe9).unwrap() = 0xd800;
        assert!(read(&bytes(&utf16)).unwrap_err().text().starts_with("file is damaged"));
    }

    #[test]
    fn each_cut_each_flipped_bit_and_each_moved_line_is_refused() {
        let bytes = written();

        for length in 0..bytes.len() - 1 {
            assert!(read(&bytes[..length]).is_err(), "cut to {length}");

            for bit in 0..8 {
                let mut damaged = bytes.clone();
                damaged[length] ^= 1 << bit;
                assert!(read(&damaged).is_err(), "bit {bit} of byte {length}");
            }
        }

        let lines: Vec<&[u8]> = bytes.split_inclusive(|byte| *byte == b'\n').collect();
        for position in 0..lines.len() {
            let [mut dropped, mut doubled, mut swapped] = [(); 3].map(|()| lines.clone());
            dropped.remove(position);
            doubled.insert(position, lines[position]);
            swapped.swap(position, (position + 1) % lines.len());

            assert!([dropped, doubled, swapped].iter().all(|lines| read(&lines.concat()).is_err()));
        }
    }

    #[test]
    fn a_foreign_file_is_refused_by_its_beginning() {
        let mut file = io::Cursor::new(format!("[{}0]", "0,".repeat(MAX_HEADER_BYTES)));
        let error = Reader::open("file", &mut file).err().unwrap();

        assert!(error.text().contains("is not a backup"));
        assert_eq!(file.position(), MAX_HEADER_BYTES as u64);
    }

    #[test]
    fn a_newer_version_is_named() {
        let error = read(br#"{"format":"maelstrom backup","version":2}"#).unwrap_err();
        assert!(error.text().ends_with("has version 2, and this release reads 1: upgrade this program"));
    }

    #[test]
    fn a_record_that_no_entry_can_hold_is_neither_written_nor_read() {
        let record = format!(r#"["put","large","{}"]"#, "x".repeat(MAX_RECORD_BYTES));
        let mut bytes = Vec::new();
        let mut writer =
            Writer::new("file", &mut bytes, &Header::new("shop", Source::BareNode, 0, None)).unwrap();
        assert!(writer.add(&record).unwrap_err().text().contains("too large"));

        bytes.extend(record.as_bytes());
        assert!(read(&bytes).unwrap_err().text().contains("too large"));
    }
}
