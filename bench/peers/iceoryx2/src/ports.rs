//! One side's publisher and subscriber, set up as in iceoryx2's own benchmark of publish-subscribe.
use iceoryx2::port::{publisher::Publisher, subscriber::Subscriber};
use iceoryx2::prelude::*;
use iceoryx2::{sample::Sample, sample_mut::SampleMut};

pub type Outcome<T> = Result<T, Box<dyn std::error::Error>>;

/// A waiting side asks this seldom whether the other process still lives.
const POLLS_PER_LOOK: u32 = 1 << 22;

pub struct Ports {
    publisher: Publisher<ipc::Service, [u8], ()>,
    subscriber: Subscriber<ipc::Service, [u8], ()>,
    /// The next message is loaned before the wait, so the loan is no part of the round trip.
    next: Option<SampleMut<ipc::Service, [u8], ()>>,
    message_bytes: usize,
    _node: Node<ipc::Service>,
}

impl Ports {
    /// iceoryx2 keeps its files in `folder`, and the names of its shared memory begin with `prefix`.
    pub fn open(folder: &str, prefix: &str, sends: &str, receives: &str, message_bytes: usize) -> Outcome<Self> {
        let mut config = Config::default();
        config.global.set_root_path(&Path::new(folder.as_bytes())?);
        config.global.prefix = FileName::new(prefix.as_bytes())?;
        let node = NodeBuilder::new()
            .config(&config)
            .signal_handling_mode(SignalHandlingMode::Disabled)
            .create::<ipc::Service>()?;
        let service = |name: &str| -> Outcome<_> {
            Ok(node
                .service_builder(&name.try_into()?)
                .publish_subscribe::<[u8]>()
                .max_publishers(1)
                .max_subscribers(1)
                .history_size(0)
                .subscriber_max_buffer_size(1)
                .enable_safe_overflow(true)
                .open_or_create()?)
        };
        let publisher = service(sends)?.publisher_builder().initial_max_slice_len(message_bytes).create()?;
        let subscriber = service(receives)?.subscriber_builder().create()?;
        let next = Some(publisher.loan_slice(message_bytes)?);
        Ok(Self { publisher, subscriber, next, message_bytes, _node: node })
    }

    /// Sends a message whose bytes are all `mark`.
    pub fn send(&mut self, mark: u8) -> Outcome<()> {
        let mut message = self.next.take().ok_or("an earlier message has failed")?;
        message.payload_mut().fill(mark);
        message.send()?;
        self.next = Some(self.publisher.loan_slice(self.message_bytes)?);
        Ok(())
    }

    /// Spins until a message comes.
    pub fn receive(&self, mut other_lives: impl FnMut() -> bool) -> Outcome<Sample<ipc::Service, [u8], ()>> {
        loop {
            for _ in 0..POLLS_PER_LOOK {
                if let Some(message) = self.subscriber.receive()? {
                    return Ok(message);
                }
            }
            if !other_lives() {
                return Err("the other process has ended".into());
            }
        }
    }
}
