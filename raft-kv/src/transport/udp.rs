//! Messages over UDP. Each message is one datagram, so Raft is directly exposed to packet loss,
//! duplication, delay and reordering.

use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use tokio::net::{TcpListener, UdpSocket};
use tokio::sync::mpsc;
use tokio::time::sleep;

use super::{ARRIVED_MESSAGES_MAX, Tcp, Transport};
use crate::bugs::Bugs;
use crate::raft::Message;

/// The largest message sent as a datagram: it fits into one packet of an ordinary network.
const DATAGRAM_BYTES_MAX: usize = 1_400;
/// Enough for the largest possible datagram.
const RECEIVED_BYTES_MAX: usize = 65_536;
/// How long to wait when the socket reports an error, such as one about an earlier datagram.
const ERROR_PAUSE: Duration = Duration::from_millis(5);

/// The UDP transport, with a TCP fallback for large messages. It must run on a `tokio` `LocalSet`.
#[derive(Debug)]
pub(crate) struct Udp {
    socket: Rc<UdpSocket>,
    large: Tcp,
}

impl Udp {
    /// Starts the transport and returns it with the receiver for incoming messages. Large messages
    /// arrive through `listener`.
    pub(crate) fn new(
        socket: UdpSocket,
        listener: TcpListener,
        local: SocketAddr,
        bugs: Bugs,
    ) -> (Udp, mpsc::Receiver<Message>) {
        let (arrived, arrivals) = mpsc::channel(ARRIVED_MESSAGES_MAX);
        let socket = Rc::new(socket);
        tokio::task::spawn_local(receive(Rc::clone(&socket), arrived.clone()));
        let large = Tcp::into_channel(listener, local, arrived, bugs);
        (Udp { socket, large }, arrivals)
    }
}

impl Transport for Udp {
    fn send(&mut self, to: SocketAddr, message: Message) {
        match postcard::to_vec(&message) {
            Ok(bytes) if bytes.len() <= DATAGRAM_BYTES_MAX => {
                // Treat a full buffer or a refusal as ordinary packet loss.
                drop(self.socket.try_send_to(&bytes, to));
            }
            // Encoding plain data cannot fail, so the message is too large.
            _ => self.large.send(to, message),
        }
    }
}

async fn receive(socket: Rc<UdpSocket>, arrived: mpsc::Sender<Message>) {
    let mut datagram = vec![0; RECEIVED_BYTES_MAX];
    loop {
        let Ok((bytes, _)) = socket.recv_from(&mut datagram).await else {
            sleep(ERROR_PAUSE).await;
            continue;
        };
        // Treat a corrupt or foreign datagram as lost.
        let Some(Ok(message)) = datagram.get(..bytes).map(postcard::from_bytes) else {
            continue;
        };
        if arrived.send(message).await.is_err() {
            return;
        }
    }
}
