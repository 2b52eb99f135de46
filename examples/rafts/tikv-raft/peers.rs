//! Length-prefixed messages between the nodes, over TCP. A length of 0 requests an acknowledgement.

use std::collections::HashMap;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{self, Receiver, Sender, SyncSender};
use std::thread;
use std::time::Duration;
use std::{iter, net::AddrParseError};

use protobuf::Message as _;
use raft::prelude::Message;

use crate::Event;

const LIMIT: Duration = Duration::from_millis(500);

/// The send queues to all other nodes.
pub struct Peers(HashMap<u64, SyncSender<Message>>);

impl Peers {
    pub fn start(own: u64, addresses: &[String], node: &Sender<Event>) -> io::Result<Self> {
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
            thread::spawn(move || send_all(id, address, &queue, &node));
            Ok((id, sender))
        };
        others.map(start).collect::<io::Result<_>>().map(Self)
    }

    /// Raft tolerates lost messages, so a message for a full queue is dropped.
    pub fn send(&self, messages: Vec<Message>) {
        for message in messages {
            self.0[&message.to].try_send(message).unwrap_or(());
        }
    }
}

fn send_all(id: u64, address: SocketAddr, queue: &Receiver<Message>, node: &Sender<Event>) {
    let mut connection = None;
    while let Ok(first) = queue.recv() {
        let messages = iter::once(first).chain(queue.try_iter());
        connection = send(connection, address, messages).ok();
        if connection.is_none() {
            node.send(Event::Unreachable(id)).unwrap_or(());
        }
    }
}

/// Sends messages, and returns the connection for reuse if the peer acknowledges them.
fn send(
    connection: Option<TcpStream>,
    address: SocketAddr,
    messages: impl Iterator<Item = Message>,
) -> io::Result<TcpStream> {
    let mut bytes = Vec::new();
    for message in messages {
        let message = message.write_to_bytes()?;
        bytes.extend((message.len() as u32).to_le_bytes());
        bytes.extend(message);
    }
    bytes.extend([0; 4]);
    let mut stream = connection.map_or_else(|| TcpStream::connect_timeout(&address, LIMIT), Ok)?;
    stream.set_nodelay(true)?;
    stream.set_write_timeout(Some(LIMIT))?;
    stream.set_read_timeout(Some(LIMIT))?;
    stream.write_all(&bytes)?;
    stream.read_exact(&mut [0])?;
    Ok(stream)
}

fn receive(mut stream: TcpStream, node: &Sender<Event>) -> io::Result<()> {
    stream.set_nodelay(true)?;
    loop {
        let mut length = [0; 4];
        stream.read_exact(&mut length)?;
        let mut bytes = vec![0; u32::from_le_bytes(length) as usize];
        if bytes.is_empty() {
            stream.write_all(&[0])?;
            continue;
        }
        stream.read_exact(&mut bytes)?;
        node.send(Event::Message(Message::parse_from_bytes(&bytes)?))
            .map_err(io::Error::other)?;
    }
}
