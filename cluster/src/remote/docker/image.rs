//! What an image says about its containers.

use serde::Deserialize;

use super::super::error::RemoteError;
use super::client::docker;

/// What a container of an image would run, if the agent did not take its place.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct Image {
    /// The first words of its command.
    pub entrypoint: Option<Vec<String>>,
    /// The other words, unless the user gives them.
    pub cmd: Option<Vec<String>>,
    /// Its working directory, or empty for the root.
    pub working_dir: String,
    user: String,
}

impl Image {
    /// Returns its user, unless that is root. A group is ignored in favour of the user's own.
    pub(in super::super) fn user(&self) -> Option<&str> {
        let user = self.user.split(':').next();
        user.filter(|it| !["", "0", "root"].contains(it))
    }
}

/// Checks that the engine has the image for this platform.
pub(super) fn inspect(image: &str) -> Result<Image, RemoteError> {
    let no = |why: String, hint: String| RemoteError::NoImage {
        image: image.to_owned(),
        why,
        hint,
    };
    let format = "{{.Os}} {{.Architecture}},{{json .Config}}";
    let found = docker(
        "look at the image",
        &["image", "inspect", "--format", format, "--", image],
    );
    let found = found.map_err(|error| match &error {
        RemoteError::Docker { said, .. } if said.contains("No such image") => no(
            "the engine does not have it".to_owned(),
            format!("`docker pull {image}`; `docker image ls` lists those that it has"),
        ),
        _ => error,
    })?;
    let machine = match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    };
    let (found, config) = found.split_once(',').unwrap_or((&found, ""));
    match found.split_once(' ') {
        Some(("linux", architecture)) if architecture == machine || architecture.is_empty() => {
            let read = serde_json::from_str::<Option<Image>>(config).map(Option::unwrap_or_default);
            read.map_err(|error| {
                no(
                    format!("its settings cannot be read: {error}"),
                    format!("`docker image inspect {image}`"),
                )
            })
        }
        _ => Err(no(
            format!("it is for {found}, and this program for linux {machine}"),
            format!("`docker pull --platform linux/{machine} {image}`"),
        )),
    }
}
