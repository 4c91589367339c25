//! Keeps a connection to an instance of one service, and looks for another one when that has ended.

use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use super::absence::Absence;
use super::codec::{decode, encode};
use super::connection::{Connection, Deadline, Method, Service};
use super::error::{CellError, Code, Result};
use super::owner::Owner;
use super::sockets::{AGENT, Listener, RunFolder};
use super::waiting::{Turns, lock, offload};

/// A service that was there and is not found now may be restarting for so long.
const VANISHED_MAX: Duration = Duration::from_secs(2);

/// The node agent has no species that a client could know, so its method is always negotiated.
const AGENT_SERVICE: Service = Service { name: AGENT, species: "", positions: "", types: b"\x80" };
const REACH: Method = Method {
    name: "reach",
    index: 0,
    gene: 0xc56d_61dd_db90_39d4,
    is_idempotent: true,
    has_result_stream: false,
    signature: b"\x91\x83\xa4name\xa5reach\xa6method\x84\xa4gene\xb0c56d61dddb9039d4\xa6params\x92\
        \x82\xa4name\xa7service\xa4type\x81\xa4kind\xa6string\
        \x83\xa4name\xa7species\xa4type\x81\xa4kind\xa6string\xa8optional\xc3\
        \xa6result\x81\xa4kind\xa6string\xaaidempotent\xc3\xa5types",
};

#[derive(Default)]
struct State {
    current: Option<Arc<Connection>>,
    /// Also those that finish their calls or wait for their hello. Closing the client ends them all.
    all: Vec<Weak<Connection>>,
    is_closed: bool,
}

pub struct Dialer {
    pub owner: Owner,
    pub name: String,
    pub service: &'static Service,
    folder: RunFolder,
    state: Mutex<State>,
    dialing: Turns,
}

impl Dialer {
    pub fn new(service: &'static Service, name: String, home: Option<PathBuf>) -> Self {
        let (owner, folder) = (Owner::current(), RunFolder::of(home));
        Self { owner, name, service, folder, state: Mutex::default(), dialing: Turns::default() }
    }

    pub fn close(&self) {
        if !self.owner.is_current() {
            return;
        }
        let state = std::mem::replace(&mut *lock(&self.state), State { is_closed: true, ..State::default() });
        for connection in state.all.iter().filter_map(Weak::upgrade) {
            connection.link.close(self.closed());
        }
    }

    fn closed(&self) -> CellError {
        CellError::new(Code::Cancelled, format!("the client of {} was closed", self.name))
    }

    /// The connection, if there is one that takes calls.
    pub fn current(&self) -> Result<Option<Arc<Connection>>> {
        let state = lock(&self.state);
        if state.is_closed {
            return Err(self.closed());
        }
        Ok(state.current.as_ref().filter(|connection| connection.link.takes_calls()).cloned())
    }

    /// A connection that takes calls. Waits for a service that starts or restarts.
    pub async fn connection(&self, deadline: Deadline) -> Result<Arc<Connection>> {
        match self.current()? {
            Some(connection) => Ok(connection),
            // The box keeps the future of every call small.
            None => Box::pin(self.search(deadline)).await,
        }
    }

    async fn search(&self, deadline: Deadline) -> Result<Arc<Connection>> {
        let mut absence = Absence::begin();
        loop {
            let error = match self.look(deadline).await {
                Ok(connection) => return Ok(connection),
                Err(error) => error,
            };
            let may_be_restarting = lock(&self.state).current.is_some() && absence.began.elapsed() < VANISHED_MAX;
            if error.code != Code::Unavailable && !(error.code == Code::NotFound && may_be_restarting) {
                return Err(error);
            }
            absence.wait(error, &self.name, deadline).await?;
        }
    }

    /// Looks for the service once. Calls that need a connection at the same time get the same one.
    async fn look(&self, deadline: Deadline) -> Result<Arc<Connection>> {
        let _turn = self.dialing.take(deadline.at).await.ok_or_else(|| deadline.error(&self.name))?;
        if let Some(connection) = self.current()? {
            return Ok(connection);
        }
        let (name, species) = (self.name.clone(), self.service.species);
        let socket = match self.in_folder(deadline, move |folder| folder.find(&name, species)).await? {
            (socket, Listener::Service) => socket,
            (agent, Listener::Agent) => self.reach(agent, deadline).await?,
        };
        let connection = self.adopt(socket, &self.name)?;
        connection.greet(deadline).await.map_err(|error| match error.code {
            // The server has its limit of connections.
            Code::ResourceExhausted => CellError::new(Code::Unavailable, error.message),
            _ => error,
        })?;
        let previous = lock(&self.state).current.replace(connection.clone());
        drop(previous);
        Ok(connection)
    }

    /// Asks the node agent for a socket. It starts a service that sleeps, and relays to one on another machine.
    async fn reach(&self, agent: UnixStream, deadline: Deadline) -> Result<UnixStream> {
        let (agent, name) = (self.adopt(agent, AGENT)?, &self.name);
        let index = agent.index_of(&AGENT_SERVICE, &REACH, deadline).await.map_err(|error| match error.code {
            Code::NotFound => {
                let advice = "the node agent is older than this client. Update it with cell restart nucleus";
                CellError::new(Code::FailedPrecondition, format!("reaching {name}: {advice}"))
            }
            _ => error,
        })?;
        let broken = |_| CellError::new(Code::Internal, format!("reaching {name}: the node agent gave no path"));
        let args = encode::<Vec<String>>(&[name.clone(), self.service.species.to_owned()]).unwrap_or_default();
        let answer = agent.call(index, &REACH, &args, deadline).await?.next().await?;
        let path = decode::<String>(&answer.unwrap_or_default()).map_err(broken)?;
        let file = path.rsplit('/').next().unwrap_or_default().to_owned();
        let socket = self.in_folder(deadline, move |folder| folder.connect(&file)).await?;
        socket.ok_or_else(|| CellError::new(Code::Unavailable, format!("reaching {name}: no server listens on {path}")))
    }

    /// Connecting blocks while the queue of a server is full.
    async fn in_folder<T: Send + 'static>(
        &self,
        deadline: Deadline,
        work: impl FnOnce(&RunFolder) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let folder = self.folder.clone();
        let done = offload(deadline.at, move || work(&folder)).await.map_err(|error| CellError::of_system(&error))?;
        done.unwrap_or_else(|| Err(deadline.error(&self.name)))
    }

    fn adopt(&self, socket: UnixStream, service: &str) -> Result<Arc<Connection>> {
        let connection = Connection::new(socket, service)?;
        let mut state = lock(&self.state);
        if state.is_closed {
            return Err(self.closed());
        }
        state.all.retain(|known| known.strong_count() > 0);
        state.all.push(Arc::downgrade(&connection));
        Ok(connection)
    }
}
