//! Finds the sockets of a service in the folder `run` of a home (section 1 of the protocol).

use std::cmp::Reverse;
use std::collections::hash_map::RandomState;
use std::fs::{self, File};
use std::hash::BuildHasher;
use std::io::{self, ErrorKind, Read};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};

use super::error::{CellError, Code, Result};

/// The longest path of a socket on every system.
const SOCKET_PATH_BYTES_MAX: usize = 103;
const LOCK_FILE_BYTES_MAX: u64 = 4096;

pub const AGENT: &str = "nucleus";

/// What listens on a socket.
pub enum Listener {
    Service,
    /// The node agent, which may know a way to the service.
    Agent,
}

#[derive(Clone)]
pub struct RunFolder(PathBuf);

impl RunFolder {
    /// Without a home it is that of `$CELL_HOME`, or else `~/.cell`.
    pub fn of(home: Option<PathBuf>) -> Self {
        let default = || std::env::home_dir().unwrap_or_default().join(".cell");
        let given = home.or_else(|| std::env::var_os("CELL_HOME").map(PathBuf::from));
        Self(given.filter(|home| !home.as_os_str().is_empty()).unwrap_or_else(default).join("run"))
    }

    /// Connects to the best instance of a service on this machine, or else to the node agent.
    pub fn find(&self, service: &str, species: &str) -> Result<(UnixStream, Listener)> {
        self.check_owner(service)?;
        // During a canary this link leads to the agent, whose bridge splits the calls.
        if let Ok(Some(socket)) = self.connect(&format!("{service}.canary")) {
            return Ok((socket, Listener::Agent));
        }
        let listing = fs::read_dir(&self.0).map_err(|error| self.failure(&error))?;
        let files: Vec<_> = listing.filter_map(|entry| entry.ok()?.file_name().into_string().ok()).collect();
        let holders = |suffix| {
            files.iter().filter_map(move |file| file.strip_suffix(suffix)).filter(|holder| is_of(holder, service))
        };
        let (mut instances, chance) = (holders(".sock").collect::<Vec<_>>(), RandomState::new());
        instances.sort_by_cached_key(|instance| {
            let lock = self.lock_of(instance);
            let release = json_field(&lock, "release").and_then(|release| release.parse::<u64>().ok());
            Reverse((json_field(&lock, "species") == Some(species), release, chance.hash_one(instance)))
        });
        for instance in instances {
            if let Some(socket) = self.connect(&format!("{instance}.sock"))? {
                return Ok((socket, Listener::Service));
            }
        }
        if let Some(socket) = if service == AGENT { None } else { self.connect(&format!("{AGENT}.sock"))? } {
            return Ok((socket, Listener::Agent));
        }
        if holders(".lock").any(|holder| json_field(&self.lock_of(holder), "pid").is_some_and(may_be_alive)) {
            return Err(CellError::new(Code::Unavailable, format!("{service} is starting, and does not listen yet")));
        }
        Err(not_running(service))
    }

    /// Connects to a socket in this folder. None if no server listens on it.
    pub fn connect(&self, file: &str) -> Result<Option<UnixStream>> {
        let path = self.0.join(file);
        let connected = if path.as_os_str().len() <= SOCKET_PATH_BYTES_MAX {
            UnixStream::connect(path)
        } else {
            let by_descriptor =
                |folder: File| UnixStream::connect(format!("/proc/self/fd/{}/{file}", folder.as_raw_fd()));
            File::open(&self.0).and_then(by_descriptor)
        };
        match connected {
            Ok(socket) => Ok(Some(socket)),
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::ConnectionRefused) => Ok(None),
            Err(error) => Err(self.failure(&error)),
        }
    }

    /// Another user who may write to the folder could pose as any service.
    fn check_owner(&self, service: &str) -> Result<()> {
        let folder = match fs::metadata(&self.0) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Err(not_running(service)),
            other => other.map_err(|error| self.failure(&error))?,
        };
        let user = own_user().map_err(|error| self.failure(&error))?;
        if folder.is_dir() && folder.uid() == user && folder.mode() & 0o077 == 0 {
            return Ok(());
        }
        let (path, owner, mode) = (self.0.display(), folder.uid(), folder.mode() & 0o777);
        let message =
            format!("{path}: expected a folder of user {user} with mode 0700, found user {owner} and mode {mode:04o}");
        Err(CellError::new(Code::PermissionDenied, message))
    }

    /// The first line of a lock file; empty if it cannot be read.
    fn lock_of(&self, holder: &str) -> String {
        let file = File::open(self.0.join(format!("{holder}.lock")));
        let text = file.and_then(|file| io::read_to_string(file.take(LOCK_FILE_BYTES_MAX))).unwrap_or_default();
        text.lines().next().unwrap_or_default().to_owned()
    }

    fn failure(&self, error: &io::Error) -> CellError {
        let code = if error.kind() == ErrorKind::PermissionDenied { Code::PermissionDenied } else { Code::Unavailable };
        CellError::new(code, format!("connecting to a socket in {}: {error}", self.0.display()))
    }
}

fn not_running(service: &str) -> CellError {
    CellError::new(Code::NotFound, format!("no service named {service} is running here: start it with cell run FILE"))
}

/// Whether a holder of a lock is `SERVICE` or `SERVICE@N`.
fn is_of(holder: &str, service: &str) -> bool {
    holder.split_once('@').map_or(holder == service, |(name, number)| name == service && number.parse::<u16>().is_ok())
}

/// A number or a plain string in a flat JSON object.
fn json_field<'a>(json: &'a str, key: &str) -> Option<&'a str> {
    let value = json.split_once(&format!("\"{key}\""))?.1.trim_start().strip_prefix(':')?;
    Some(value.split([',', '}']).next()?.trim().trim_matches('"'))
}

fn may_be_alive(pid: &str) -> bool {
    let processes = Path::new("/proc");
    pid.parse::<u32>().is_ok() && (processes.join(pid).exists() || !processes.join("self").exists())
}

/// The standard library has no `geteuid`, but a new socket belongs to the effective user.
fn own_user() -> io::Result<u32> {
    Ok(File::from(OwnedFd::from(UnixStream::pair()?.0)).metadata()?.uid())
}
