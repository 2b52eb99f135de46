//! Length-prefixed messages between the nodes, over TCP.

use std::collections::HashMap;
use std::io::{self, BufReader, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{self, Receiver, Sender, SyncSender, TrySendError};
use std::thread;
use std::time::Duration;
use std::{iter, net::AddrParseError};

use protobuf::Message as _;
use raft::prelude::{Message, MessageType, SnapshotStatus};
use socket2::SockRef;
use whitewater_raft_rs::Trace;

use crate::Event;

const CONNECT_LIMIT: Duration = Duration::from_millis(500);
/// TCP retries ever more rarely, and would stay silent long after a partition has healed.
const SILENCE_LIMIT: Duration = Duration::from_secs(2);

/// The send queues to all other nodes.
pub struct Peers {
    queues: HashMap<u64, SyncSender<Message>>,
    node: Sender<Event>,
    trace: Trace,
}

impl Peers {
    pub fn start(
        own: u64,
        addresses: &[String],
        node: &Sender<Event>,
        trace: Trace,
    ) -> io::Result<Self> {
        let listener = TcpListener::bind(&addresses[own as usize - 1])?;
        let inbox = node.clone();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let inbox = inbox.clone();
                // An error ends the connection; the other node opens a new one.
                thread::spawn(move || receive(stream, &inbox).unwrap_or(()));
            }
        });
        let others = (1..).zip(addresses).filter(|(id, _)| *id != own);
        let start = |(id, address): (u64, &String)| {
            let address = address
                .parse()
                .map_err(|error: AddrParseError| io::Error::other(error))?;
            let (sender, queue) = mpsc::sync_channel(10_000);
            let node = node.clone();
            thread::spawn(move || send_all(address, &queue, &node));
            Ok((id, sender))
        };
        Ok(Self {
            queues: others.map(start).collect::<io::Result<_>>()?,
            node: node.clone(),
            trace,
        })
    }

    /// Raft tolerates lost messages, so a message for a full queue is dropped.
    pub fn send(&self, messages: Vec<Message>) {
        self.trace.send(&messages);
        for message in messages {
            let (to, term) = (message.to, message.term);
            match message.msg_type {
                MessageType::MsgSnapshot => eprintln!("sending a snapshot to {to}"),
                MessageType::MsgRequestVoteResponse if !message.reject => {
                    eprintln!("voted for {to} in term {term}");
                }
                _ => {}
            }
            if let Err(TrySendError::Full(message)) = self.queues[&to].try_send(message) {
                report(&[message], false, &self.node);
            }
        }
    }
}

fn send_all(address: SocketAddr, queue: &Receiver<Message>, node: &Sender<Event>) {
    let mut connection = None;
    while let Ok(first) = queue.recv() {
        let messages: Vec<_> = iter::once(first).chain(queue.try_iter()).collect();
        connection = send(connection.filter(is_open), address, &messages).ok();
        report(&messages, connection.is_some(), node);
    }
}

/// After a snapshot, Raft sends a node no entries until it learns what became of it.
fn report(messages: &[Message], sent: bool, node: &Sender<Event>) {
    let to = messages[0].to;
    if !sent {
        node.send(Event::Unreachable(to)).unwrap_or(());
    }
    if (messages.iter()).any(|message| message.msg_type == MessageType::MsgSnapshot) {
        let status = if sent {
            SnapshotStatus::Finish
        } else {
            SnapshotStatus::Failure
        };
        node.send(Event::SnapshotSent(to, status)).unwrap_or(());
    }
}

/// A write to a connection that the other node has closed would succeed, and be lost.
fn is_open(stream: &TcpStream) -> bool {
    let peeked = (stream.set_nonblocking(true)).and_then(|()| stream.peek(&mut [0]));
    peeked.is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
        && stream.set_nonblocking(false).is_ok()
}

/// Sends messages without waiting for an answer, and returns the connection for reuse.
fn send(
    connection: Option<TcpStream>,
    address: SocketAddr,
    messages: &[Message],
) -> io::Result<TcpStream> {
    let mut bytes = Vec::new();
    for message in messages {
        let message = message.write_to_bytes()?;
        bytes.extend((message.len() as u32).to_le_bytes());
        bytes.extend(message);
    }
    let mut stream = connection.map_or_else(|| connect(address), Ok)?;
    stream.write_all(&bytes)?;
    Ok(stream)
}

fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    let stream = TcpStream::connect_timeout(&address, CONNECT_LIMIT)?;
    stream.set_nodelay(true)?;
    SockRef::from(&stream).set_tcp_user_timeout(Some(SILENCE_LIMIT))?;
    Ok(stream)
}

fn receive(stream: TcpStream, node: &Sender<Event>) -> io::Result<()> {
    let mut stream = BufReader::new(stream);
    loop {
        let mut length = [0; 4];
        stream.read_exact(&mut length)?;
        let mut bytes = vec![0; u32::from_le_bytes(length) as usize];
        stream.read_exact(&mut bytes)?;
        node.send(Event::Message(Message::parse_from_bytes(&bytes)?))
            .map_err(io::Error::other)?;
    }
}
