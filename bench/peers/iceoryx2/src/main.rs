//! Round trips over iceoryx2 between two processes, a core each: `program FOLDER REQUEST_BYTES RESPONSE_BYTES`. Linux only.
//!
//! The client answers the requests of bench/load/stdin_protocol.ts, and starts the server itself. Both spin during a round.
//! Between rounds both sleep on their stdin, because another side of the comparison needs the cores then.
mod ports;

use ports::{Outcome, Ports};
use std::io::{BufRead, BufReader, Read, Write, stdin};
use std::os::unix::process::parent_id;
use std::process::{self, Child, Command, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs, mem};

/// The mark of the request that ends a round.
const REST: u8 = 0;
/// As in bench/load/closed_loop.ts.
const CALLS_PER_LOOK: u32 = 64;

fn main() -> Outcome<()> {
    iceoryx2::prelude::set_log_level(iceoryx2::prelude::LogLevel::Error);
    match &env::args().skip(1).collect::<Vec<_>>()[..] {
        [role, folder, bytes] if role == "server" => serve(folder, bytes.parse()?),
        [folder, request_bytes, response_bytes] => {
            measure(Client::start(folder, request_bytes.parse()?, response_bytes)?)
        }
        _ => Err("usage: iceoryx2-calls FOLDER REQUEST_BYTES RESPONSE_BYTES".into()),
    }
}

/// A byte on stdin begins a round.
fn serve(folder: &str, response_bytes: usize) -> Outcome<()> {
    let client = parent_id();
    stay_on_core(|cores| cores.last())?;
    let mut ports = Ports::open(folder, &prefix_of(client), "responses", "requests", response_bytes)?;
    println!();
    while stdin().read(&mut [0])? == 1 {
        loop {
            let request = ports.receive(|| parent_id() == client)?;
            let mark = request[request.len() - 1];
            ports.send(mark)?;
            if mark == REST {
                break;
            }
        }
    }
    // The shared memory has no names any more, so the destructors would only complain.
    process::exit(0)
}

fn measure(mut client: Client) -> Outcome<()> {
    println!(r#"{{"ready":true}}"#);
    for line in stdin().lines() {
        let line = line?;
        let answer = match (number_in(&line, "calls"), number_in(&line, "durationMs")) {
            (Some(calls), _) => client.round(|client| latency(client, calls))?,
            (_, Some(ms)) => client.round(|client| rate(client, Duration::from_millis(ms as u64)))?,
            _ => return Err(format!("expected calls or durationMs, found {line}").into()),
        };
        println!("{answer}");
    }
    process::exit(0)
}

/// The end of a call is the beginning of the next.
fn latency(client: &mut Client, calls: usize) -> Outcome<String> {
    let mut times = vec![Duration::MAX; calls];
    let mut started = Instant::now();
    for time in &mut times {
        client.call()?;
        let ended = Instant::now();
        *time = ended - started;
        started = ended;
    }
    times.sort();
    let micros = |share: f64| times[(share * (calls - 1) as f64) as usize].as_secs_f64() * 1e6;
    Ok(format!(r#"{{"p50Micros":{},"p99Micros":{}}}"#, micros(0.5), micros(0.99)))
}

fn rate(client: &mut Client, duration: Duration) -> Outcome<String> {
    let started = Instant::now();
    let mut calls = 0;
    while started.elapsed() < duration {
        (0..CALLS_PER_LOOK).try_for_each(|_| client.call())?;
        calls += CALLS_PER_LOOK;
    }
    Ok(format!(r#"{{"callsPerSecond":{}}}"#, f64::from(calls) / started.elapsed().as_secs_f64()))
}

struct Client {
    ports: Ports,
    server: Child,
    mark: u8,
}

impl Client {
    fn start(folder: &str, request_bytes: usize, response_bytes: &str) -> Outcome<Self> {
        let prefix = prefix_of(process::id());
        let ports = Ports::open(folder, &prefix, "requests", "responses", request_bytes)?;
        let mut server = Command::new(env::current_exe()?)
            .args(["server", folder, response_bytes])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        BufReader::new(server.stdout.as_mut().ok_or("the server has no stdout")?).read_line(&mut String::new())?;
        stay_on_core(|cores| cores.first())?;
        let mut client = Self { ports, server, mark: REST };
        client.round(|_| Ok(()))?;
        // Both sides have mapped everything now. Without its names the memory goes with the processes, however they end.
        for entry in fs::read_dir("/dev/shm")? {
            let entry = entry?;
            if entry.file_name().to_string_lossy().starts_with(&prefix) {
                fs::remove_file(entry.path())?;
            }
        }
        Ok(client)
    }

    /// The server's waking is not measured.
    fn round<T>(&mut self, measure: impl FnOnce(&mut Self) -> Outcome<T>) -> Outcome<T> {
        self.server.stdin.as_mut().ok_or("the server has no stdin")?.write_all(&[0])?;
        self.call()?;
        let figures = measure(self)?;
        self.exchange(REST)?;
        Ok(figures)
    }

    fn call(&mut self) -> Outcome<()> {
        self.mark = self.mark % u8::MAX + 1;
        self.exchange(self.mark)
    }

    fn exchange(&mut self, mark: u8) -> Outcome<()> {
        self.ports.send(mark)?;
        let response = self.ports.receive(|| matches!(self.server.try_wait(), Ok(None)))?;
        match response[response.len() - 1] {
            found if found == mark => Ok(()),
            found => Err(format!("expected the answer {mark}, found {found}").into()),
        }
    }
}

fn prefix_of(client_pid: u32) -> String {
    format!("cell_bench_{client_pid}_")
}

/// The whole number behind `"key":` in a line of JSON.
fn number_in(line: &str, key: &str) -> Option<usize> {
    line.split_once(&format!("\"{key}\":"))?.1.split([',', '}']).next()?.trim().parse().ok()
}

/// Binds this process to one of the cores that it may use.
fn stay_on_core(choose: fn(&[usize]) -> Option<&usize>) -> Outcome<()> {
    let bytes = mem::size_of::<libc::cpu_set_t>();
    // SAFETY: a set of zeros is an empty set, and both calls are given its size.
    unsafe {
        let mut set = mem::zeroed();
        libc::sched_getaffinity(0, bytes, &mut set);
        let cores: Vec<_> = (0..bytes * 8).filter(|&core| libc::CPU_ISSET(core, &set)).collect();
        libc::CPU_ZERO(&mut set);
        libc::CPU_SET(*choose(&cores).ok_or("this process may use no core")?, &mut set);
        if libc::sched_setaffinity(0, bytes, &set) != 0 {
            return Err(std::io::Error::last_os_error().into());
        }
    }
    Ok(())
}
