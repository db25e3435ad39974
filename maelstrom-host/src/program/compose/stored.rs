//! The settings of the Compose file, as the directory of `setup` stores them.
//!
//! The rule: [`DATA_FILE`] counts while the Compose file has the checksum that was stored with it. Otherwise somebody
//! has changed the Compose file alone, which then counts, since Compose follows it.

use std::{collections::BTreeSet, path::Path};

use maelstrom::Result;
use serde::{Deserialize, Serialize};

use super::{ComposeFile, DATA_FILE, ENVIRONMENT_FILE, FILE, from_yaml, text::HEADER};
use crate::direct::folder::{read_text, wrong};

pub(in crate::program) struct Stored {
    pub(in crate::program) file: ComposeFile,
    /// The manual edit that rewriting the Compose file would lose. `None` if the file may be rewritten.
    pub(in crate::program) edit: Option<Edit>,
}

/// What rewriting the Compose file would lose.
#[derive(Clone, Copy)]
pub(in crate::program) enum Edit {
    /// The Compose file has an edit that the settings can't represent.
    OfText,
    /// The settings have changed in both files.
    OfBothFiles,
}

/// The content of [`DATA_FILE`].
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Data {
    compose: ComposeFile,
    /// The CRC-32 of the Compose file that was written with it.
    checksum: u32,
    /// A checksum of the settings that choose the volumes. It detects an edit that would give a member
    /// another volume.
    volumes_checksum: u32,
}

impl Stored {
    /// Returns `None` if the directory has no Compose file, or the file is the operator's own.
    pub(in crate::program) fn read(directory: &Path) -> Result<Option<Self>> {
        let Some(text) = read_text(&directory.join(FILE)).ok().filter(|text| text.starts_with(HEADER)) else {
            return Ok(None);
        };

        Ok(Some(match Data::read(&directory.join(DATA_FILE))? {
            Some(data) if data.checksum == checksum(&text) => Self { file: data.compose, edit: None },
            outdated => Self::of_text(&text, outdated),
        }))
    }

    /// Returns the names and texts of the files. If they are written in this order, an interruption between them loses nothing.
    pub(in crate::program) fn texts(&self) -> Result<[(&'static str, String); 2]> {
        let text = self.file.to_string();
        let data = Data {
            compose: self.file.clone(),
            checksum: checksum(&text),
            volumes_checksum: volumes_checksum(&self.file),
        };

        Ok([(FILE, text), (DATA_FILE, serde_json::to_string_pretty(&data)? + "\n")])
    }

    fn of_text(text: &str, outdated: Option<Data>) -> Self {
        let mut file = from_yaml::parse(text);

        let edit = if from_yaml::is_text_of(&file, text) {
            outdated.as_ref().is_some_and(Data::is_edited).then_some(Edit::OfBothFiles)
        } else {
            Some(Edit::OfText)
        };

        // The text has no port for the metrics of a former member.
        if let Some(data) = outdated {
            file.former_metrics_ports = data.compose.metrics_ports();
            file.former_metrics_ports.retain(|id, _| file.former_http_ports.contains_key(id));
        }
        Self { file, edit }
    }
}

impl Data {
    fn read(path: &Path) -> Result<Option<Self>> {
        if !path.exists() {
            return Ok(None);
        }
        let refuse = |cause: String| {
            wrong(path)(format!(
                "{cause}, and nothing was changed: correct this file, or remove it to keep the settings of {FILE}"
            ))
        };

        let data: Self =
            serde_json::from_str(&read_text(path)?).map_err(|error| refuse(error.to_string()))?;

        if volumes_checksum(&data.compose) != data.volumes_checksum {
            return Err(refuse(
                "`project` and each container's `id` and `name` must stay as they were, since they choose the volumes".to_owned(),
            ));
        }

        if data.is_edited() {
            check(&data.compose).map_err(refuse)?;
        }
        Ok(Some(data))
    }

    fn is_edited(&self) -> bool {
        checksum(&self.compose.to_string()) != self.checksum
    }
}

/// Returns the project that Compose reads from a directory's [`ENVIRONMENT_FILE`], unless it depends on other variables.
pub(super) fn project_in_use(directory: &Path) -> Option<String> {
    let text = read_text(&directory.join(ENVIRONMENT_FILE)).ok()?;
    let mut settings = text.lines().filter_map(|line| line.split_once('='));
    let (_, value) = settings
        .rfind(|(name, _)| name.trim().trim_start_matches("export ").trim() == "COMPOSE_PROJECT_NAME")?;

    let project = value.split_whitespace().next()?.trim_matches(['"', '\'']);
    (!project.is_empty() && !project.contains(['$', '#'])).then(|| project.to_owned())
}

/// Returns what is wrong with an operator's settings.
fn check(file: &ComposeFile) -> Result<(), String> {
    let is_unfit = |letter: char| letter.is_control() || matches!(letter, '"' | '\\');

    if let Some(text) =
        [&file.image, &file.user].into_iter().find(|text| text.is_empty() || text.contains(is_unfit))
    {
        return Err(format!("{text:?} can't be an image or a user"));
    }

    let published: Vec<u16> = file.http_ports().into_values().chain([file.prometheus_port]).collect();
    if published.contains(&0) || file.metrics_ports().values().any(|port| *port == 0) {
        return Err("a port can't be 0".to_owned());
    }

    let mut taken = BTreeSet::new();
    match published.into_iter().find(|port| !taken.insert(*port)) {
        Some(port) => Err(format!("the port {port} is given twice")),
        None => Ok(()),
    }
}

fn volumes_checksum(file: &ComposeFile) -> u32 {
    let mut lines: Vec<String> =
        file.containers.iter().map(|container| format!("{}={}", container.id, container.name)).collect();

    lines.sort();
    lines.extend(file.project.clone());
    checksum(&lines.join("\n"))
}

fn checksum(text: &str) -> u32 {
    crc32fast::hash(text.as_bytes())
}
