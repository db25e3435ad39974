//! The file of a backup. Each line is JSON: a header, the storage's records, and a summary.
//!
//! ```text
//! {"format":"maelstrom backup","version":1,"service":"shop","time":"2026-12-30T18:00:00Z","generation":0}
//! ["put","$map/\"stock\"/\"tea\"",3]
//! {"records":1,"crc32":"8e0c9b4f"}
//! ```
//!
//! The checksum is the CRC-32 of all lines before the summary, each with one line feed. So a file may get a byte-order mark or
//! carriage returns on its way, and any other change is refused.

use std::{
    fmt,
    fs::File,
    io::{BufRead, BufReader, BufWriter, Read, Write},
    path::{Path, PathBuf},
    time::SystemTime,
};

use crc32fast::Hasher;
use maelstrom::{Error, Result, storage::Record};
use serde::{Deserialize, Serialize};
use serde_json::{Value, value::RawValue};
use tempfile::NamedTempFile;

use crate::pieces::MAX_LINE_BYTES;

const FORMAT: &str = "maelstrom backup";
const VERSION: u64 = 1;

#[derive(Serialize, Deserialize)]
pub(super) struct Header {
    format: String,
    version: u64,
    service: String,
    time: String,
    /// The generation of its cluster, which a restored cluster exceeds.
    pub(super) generation: u64,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Summary {
    pub(crate) records: u64,
    pub(super) crc32: String,
}

pub(super) struct Writer {
    path: PathBuf,
    /// It is removed unless it gets its name.
    file: BufWriter<NamedTempFile>,
    checksum: Hasher,
    records: u64,
}

pub(super) struct Reader {
    path: PathBuf,
    file: BufReader<File>,
    checksum: Hasher,
    /// The number of lines that have been read.
    lines: u64,
}

impl Header {
    pub(super) fn new(service: &str, generation: u64) -> Self {
        let time = humantime::format_rfc3339_seconds(SystemTime::now()).to_string();
        Self { format: FORMAT.to_owned(), version: VERSION, service: service.to_owned(), time, generation }
    }
}

impl Summary {
    fn new(records: u64, checksum: &Hasher) -> Self {
        Self { records, crc32: format!("{:08x}", checksum.clone().finalize()) }
    }
}

impl Writer {
    pub(super) fn check_is_free(path: &Path) -> Result<()> {
        if path.symlink_metadata().is_ok() {
            return Err(Error::precondition_failed(format_args!(
                "{} exists, and a backup replaces no file",
                path.display()
            )));
        }
        Ok(())
    }

    pub(super) fn create(path: &Path, header: &Header) -> Result<Self> {
        let file =
            NamedTempFile::new_in(directory_of(path)).map_err(|error| failure("writing", path, error))?;
        let mut writer =
            Self { path: path.to_owned(), file: BufWriter::new(file), checksum: Hasher::new(), records: 0 };

        writer.write_line(&serde_json::to_string(header)?)?;
        Ok(writer)
    }

    pub(super) fn add(&mut self, record: &RawValue) -> Result<()> {
        self.records += 1;
        self.write_line(record.get())
    }

    /// Makes the file durable, under its name.
    pub(super) fn finish(mut self) -> Result<Summary> {
        let summary = Summary::new(self.records, &self.checksum);
        self.write_line(&serde_json::to_string(&summary)?)?;

        let publish = || {
            let file = self.file.into_inner()?;
            file.as_file().sync_all()?;
            file.persist_noclobber(&self.path)?;
            File::open(directory_of(&self.path))?.sync_all()
        };
        publish().map_err(|error| failure("writing", &self.path, error))?;
        Ok(summary)
    }

    fn write_line(&mut self, line: &str) -> Result<()> {
        add_line(&mut self.checksum, line);
        writeln!(self.file, "{line}").map_err(|error| failure("writing", &self.path, error))
    }
}

impl Reader {
    /// Reads a whole file, to see that it is sound.
    pub(super) fn verify(path: &Path) -> Result<(Header, Summary)> {
        let (header, mut reader) = Self::open(path)?;

        loop {
            if let (_, Some(summary)) = reader.next_chunk(1 << 20)? {
                return Ok((header, summary));
            }
        }
    }

    pub(super) fn open(path: &Path) -> Result<(Header, Self)> {
        let file = File::open(path).map_err(|error| failure("reading", path, error))?;
        let mut reader =
            Self { path: path.to_owned(), file: BufReader::new(file), checksum: Hasher::new(), lines: 0 };

        let bytes = reader.next_line()?.unwrap_or_default();
        let line = String::from_utf8_lossy(&bytes);
        let line = line.trim_start_matches('\u{feff}');
        let header: Value = line.parse().unwrap_or_default();

        if header["format"] != FORMAT {
            return Err(reader.refusal("is no backup: it does not begin with the header, in UTF-8"));
        }
        if let Some(version) = header["version"].as_u64().filter(|version| *version > VERSION) {
            return Err(reader.refusal(format_args!(
                "has version {version}, and this release reads {VERSION}: upgrade `maelstrom-nats`"
            )));
        }

        add_line(&mut reader.checksum, line);
        Ok((serde_json::from_value(header).map_err(|error| reader.damage(error))?, reader))
    }

    /// Returns the records of about this many bytes. With the last ones, it has checked the summary and returns it.
    pub(super) fn next_chunk(&mut self, bytes: usize) -> Result<(Vec<Box<RawValue>>, Option<Summary>)> {
        let (mut records, mut size) = (Vec::new(), 0);

        while size < bytes {
            let line = self
                .next_line()?
                .ok_or_else(|| self.refusal("is cut off: its last line, the summary, is missing"))?;
            let line = String::from_utf8(line).map_err(|_| self.damage("it is not UTF-8"))?;
            if line.starts_with('{') {
                return Ok((records, Some(self.check_end(&line)?)));
            }

            line.parse::<Record>().map_err(|_| self.damage("it is no record"))?;
            add_line(&mut self.checksum, &line);
            size += line.len();
            records.push(RawValue::from_string(line)?);
        }
        Ok((records, None))
    }

    fn check_end(&mut self, line: &str) -> Result<Summary> {
        let stated: Summary = serde_json::from_str(line).map_err(|_| self.damage("it is no summary"))?;

        if stated != Summary::new(self.lines - 2, &self.checksum) {
            return Err(
                self.refusal("is damaged: its lines do not have the count and the checksum of its summary")
            );
        }
        while let Some(line) = self.next_line()? {
            if !line.is_empty() {
                return Err(self.damage("it follows the summary"));
            }
        }
        Ok(stated)
    }

    fn next_line(&mut self) -> Result<Option<Vec<u8>>> {
        let mut line = Vec::new();
        let length = (&mut self.file).take(MAX_LINE_BYTES as u64).read_until(b'\n', &mut line);
        if length.map_err(|error| failure("reading", &self.path, error))? == 0 {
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
        Error::malformed_request(format_args!("{} {reason}", self.path.display()))
    }
}

fn add_line(checksum: &mut Hasher, line: &str) {
    checksum.update(line.as_bytes());
    checksum.update(b"\n");
}

fn directory_of(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

fn failure(doing: &str, path: &Path, error: std::io::Error) -> Error {
    Error::crash(format_args!("{doing} {}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const RECORDS: [&str; 3] = [
        r#"["put","té",18446744073709551617]"#,
        r#"["part","a",["drop_prefix",2]]"#,
        r#"["append",{"x": 0.10}]"#,
    ];

    fn written() -> Vec<u8> {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("backup");
        let mut writer = Writer::create(&path, &Header::new("shop", 7)).unwrap();

        for record in RECORDS {
            writer.add(serde_json::from_str(record).unwrap()).unwrap();
        }
        assert!(!path.exists());

        writer.finish().unwrap();
        assert_eq!(fs::read_dir(&directory).unwrap().count(), 1);
        fs::read(path).unwrap()
    }

    fn read(bytes: &[u8]) -> Result<Vec<String>> {
        let file = NamedTempFile::new().unwrap();
        fs::write(&file, bytes).unwrap();

        Reader::verify(file.path())?;
        let (records, _) = Reader::open(file.path())?.1.next_chunk(usize::MAX)?;
        Ok(records.iter().map(ToString::to_string).collect())
    }

    #[test]
    fn records_return_as_they_were_written_also_through_windows() {
        let text = String::from_utf8(written()).unwrap();

        for variant in
            [text.clone(), text.trim_end().to_owned(), format!("\u{feff}{}\r\n", text.replace('\n', "\r\n"))]
        {
            assert_eq!(read(variant.as_bytes()).unwrap(), RECORDS);
        }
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
    fn a_newer_version_is_named() {
        let error = read(br#"{"format":"maelstrom backup","version":2}"#).unwrap_err();
        assert!(error.text().ends_with("has version 2, and this release reads 1: upgrade `maelstrom-nats`"));
    }

    #[test]
    fn a_file_that_appears_meanwhile_is_not_replaced() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("backup");
        let writer = Writer::create(&path, &Header::new("shop", 0)).unwrap();

        fs::write(&path, "other").unwrap();
        assert!(writer.finish().is_err());
        assert_eq!(fs::read(path).unwrap(), b"other");
    }
}
