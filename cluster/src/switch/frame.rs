//! Parses, corrupts and builds frames.
//!
//! A frame from a packet socket consists of an offload header, an Ethernet header and a packet.
//! Only IPv4 is parsed, since the network carries nothing else.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::ops::Range;

use exact::{Body, Segment};

/// The size of the header before each frame read or written (virtio_net.h). It says how to segment
/// a frame larger than the MTU, and whether its checksum is still to be computed.
pub(super) const OFFLOAD_HEADER_BYTES: usize = 10;

const ETHERNET_HEADER_BYTES: usize = 14;
const IP: usize = OFFLOAD_HEADER_BYTES + ETHERNET_HEADER_BYTES;
const IP_HEADER_BYTES: usize = 20;
const TCP_HEADER_BYTES: usize = 20;
const UDP_HEADER_BYTES: usize = 8;

const PROTOCOL_TCP: u8 = 6;
const PROTOCOL_UDP: u8 = 17;

/// The offsets of the checksums in their headers (RFC 9293, 3.1; RFC 768).
const TCP_CHECKSUM: usize = 16;
const UDP_CHECKSUM: usize = 6;

/// In the first byte of the offload header: the checksum is still to be computed (virtio_net.h).
const NEEDS_CHECKSUM: u8 = 1;

const FIN_TO_ACK: u8 = 0x3f;
const SYN: u8 = 0x02;
const RST_ACK: u8 = 0x14;

/// The parsed headers of an IPv4 frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Packet {
    protocol: u8,
    /// The range of the IP payload within the frame.
    segment: Range<usize>,
    /// Whether this is an IP fragment.
    is_fragment: bool,
    /// The TCP or UDP source and destination ports, if present.
    ports: Option<(u16, u16)>,
}

/// An end of a packet's way.
#[derive(Debug, Clone, Copy)]
pub(super) enum End {
    Source,
    Destination,
}

impl End {
    /// Returns this end's address in a frame that [`Packet::parse`] accepts.
    pub(crate) fn address(self, frame: &[u8]) -> Ipv4Addr {
        let at = self.offset();
        Ipv4Addr::new(frame[at], frame[at + 1], frame[at + 2], frame[at + 3])
    }

    fn offset(self) -> usize {
        match self {
            End::Source => IP + 12,
            End::Destination => IP + 16,
        }
    }
}

impl Packet {
    /// Reads a frame's headers; `None` where it carries no whole IPv4 packet.
    pub(crate) fn parse(frame: &[u8]) -> Option<Self> {
        if frame.get(IP - 2..IP)? != [0x08, 0x00] {
            return None;
        }
        let header = frame.get(IP..IP + IP_HEADER_BYTES)?;
        let header_bytes = usize::from(header[0] & 0xf) * 4;
        let length = usize::from(be16(header, 2));
        if header[0] >> 4 != 4 || header_bytes < IP_HEADER_BYTES || length < header_bytes {
            return None;
        }
        let segment = IP + header_bytes..IP + length;
        let bytes = frame.get(segment.clone())?;
        let (protocol, fragment) = (header[9], be16(header, 6) & 0x3fff);
        // Only the first fragment has the ports; the offset is in units of 8 bytes.
        let has_ports = matches!(protocol, PROTOCOL_TCP | PROTOCOL_UDP) && fragment & 0x1fff == 0;
        Some(Self {
            protocol,
            ports: (has_ports && bytes.len() >= 4).then(|| (be16(bytes, 0), be16(bytes, 2))),
            segment,
            is_fragment: fragment != 0,
        })
    }

    /// Whether it comes from or goes to one of these ports.
    pub(crate) fn matches_ports(&self, ports: &[u16]) -> bool {
        self.ports
            .is_some_and(|(from, to)| ports.contains(&from) || ports.contains(&to))
    }

    /// Returns the TCP or UDP port of one end.
    pub(crate) fn port(&self, end: End) -> Option<u16> {
        self.ports.map(|(source, destination)| match end {
            End::Source => source,
            End::Destination => destination,
        })
    }

    /// Returns the frame with another address at one end. The checksums change by the difference
    /// (RFC 1624), so a corrupted packet stays corrupted.
    pub(crate) fn readdressed(&self, frame: &[u8], end: End, address: Ipv4Addr) -> Option<Vec<u8>> {
        let checksum_at = self.checksum_at()?;
        let change = sum(&(!end.address(frame)).octets()) + sum(&address.octets());
        let mut frame = frame.to_vec();
        frame[end.offset()..][..4].copy_from_slice(&address.octets());
        // In place of an offloaded checksum stands the sum of the pseudo-header, not its complement.
        let is_offloaded = frame[0] & NEEDS_CHECKSUM != 0;
        for (at, is_sum) in [(IP + 10, false), (checksum_at, is_offloaded)] {
            let flip = if is_sum { 0xffff } else { 0 };
            let checksum = fold(u32::from(!be16(&frame, at) ^ flip) + change) ^ flip;
            frame[at..at + 2].copy_from_slice(&checksum.to_be_bytes());
        }
        Some(frame)
    }

    /// Whether it opens a TCP connection.
    pub(crate) fn opens_connection(&self, frame: &[u8]) -> bool {
        self.protocol == PROTOCOL_TCP
            && self.ports.is_some()
            && frame[self.segment.clone()]
                .get(13)
                .is_some_and(|flags| flags & FIN_TO_ACK == SYN)
    }

    /// The payload of a whole TCP segment or UDP datagram.
    pub(crate) fn payload(&self, frame: &[u8]) -> Option<Range<usize>> {
        let bytes = &frame[self.segment.clone()];
        let header_bytes = match self.protocol {
            PROTOCOL_TCP => usize::from(bytes.get(12)? >> 4) * 4,
            PROTOCOL_UDP => UDP_HEADER_BYTES,
            _ => return None,
        };
        let start = self.segment.start + header_bytes;
        let is_whole = self.ports.is_some() && !self.is_fragment;
        (is_whole && start < self.segment.end).then_some(start..self.segment.end)
    }

    /// Returns whether it carries bytes of an application, as every fragment does.
    pub(crate) fn has_payload(&self, frame: &[u8]) -> bool {
        self.is_fragment || self.payload(frame).is_some()
    }

    /// Returns the offset of the TCP or UDP checksum.
    fn checksum_at(&self) -> Option<usize> {
        let offset = match self.protocol {
            PROTOCOL_TCP => TCP_CHECKSUM,
            PROTOCOL_UDP => UDP_CHECKSUM,
            _ => return None,
        };
        let at = self.segment.start + offset;
        (at + 2 <= self.segment.end).then_some(at)
    }

    /// Flips the bit that `chance` selects. Without `repair`, the stale checksum lets the
    /// receiver's kernel detect it. With `repair`, the checksum is recomputed, so only the
    /// application can. Returns whether a bit was flipped, which with `repair` requires a payload.
    pub(crate) fn corrupt(&self, frame: &mut [u8], chance: u64, repair: bool) -> bool {
        let range = if repair {
            self.payload(frame)
        } else {
            Some(self.segment.clone()).filter(|segment| !segment.is_empty())
        };
        let Some(range) = range else {
            return false;
        };
        // With offload the frame may have no checksum yet. If we corrupted it first, it would get a
        // valid checksum or never be checked.
        complete_checksum(frame);
        let bit = ((u128::from(chance) * (range.len() as u128 * 8)) >> 64) as usize;
        frame[range.start + bit / 8] ^= 1 << (bit % 8);
        if repair {
            self.repair_checksum(frame);
        }
        true
    }

    /// Returns 0 if the TCP or UDP checksum is right.
    fn checksum(&self, frame: &[u8]) -> u16 {
        let length = self.segment.len() as u32;
        let pseudo_header = sum(&frame[IP + 12..IP + 20]) + u32::from(self.protocol) + length;
        fold(pseudo_header + sum(&frame[self.segment.clone()]))
    }

    fn read(&self, frame: &[u8]) -> Option<exact::Packet> {
        let data = self
            .payload(frame)
            .map_or_else(Vec::new, |it| frame[it].to_vec());
        let header = frame[self.segment.clone()].get(..TCP_HEADER_BYTES);
        let be32 = |it, at| u32::from(be16(it, at)) << 16 | u32::from(be16(it, at + 2));
        let body = match self.protocol {
            PROTOCOL_UDP => Body::Udp(data),
            _ => Body::Tcp(Segment {
                sequence: be32(header?, 4),
                acknowledged: be32(header?, 8),
                flags: header?[13],
                window: be16(header?, 14),
                data,
            }),
        };
        let socket = |end: End| Some(SocketAddrV4::new(end.address(frame), self.port(end)?));
        let (from, to) = (socket(End::Source)?, socket(End::Destination)?);
        Some(exact::Packet { from, to, body })
    }

    /// Recomputes the TCP or UDP checksum.
    fn repair_checksum(&self, frame: &mut [u8]) {
        let Some(at) = self.checksum_at() else {
            return;
        };
        frame[at..at + 2].fill(0);
        let checksum = self.checksum(frame);
        // 0 means "no checksum" (RFC 768). 0xffff is the same value in ones' complement.
        let checksum = if checksum == 0 { 0xffff } else { checksum };
        frame[at..at + 2].copy_from_slice(&checksum.to_be_bytes());
    }
}

/// Builds the reset that a host sends in reply to a SYN for a closed port (RFC 9293, 3.5.2).
pub(super) fn reset(syn: &[u8]) -> Option<Vec<u8>> {
    let exact::Packet { from, to, body } = Packet::parse(syn)?.read(syn)?;
    let Body::Tcp(Segment { sequence, .. }) = body else {
        return None;
    };
    let body = Body::Tcp(Segment {
        acknowledged: sequence.wrapping_add(1),
        flags: RST_ACK,
        ..Segment::default()
    });
    let mut reset = build(&exact::Packet {
        from: to,
        to: from,
        body,
    });
    let ethernet = &mut reset[OFFLOAD_HEADER_BYTES..][..12];
    ethernet.copy_from_slice(&syn[OFFLOAD_HEADER_BYTES..][..12]);
    ethernet.rotate_left(6);
    Some(reset)
}

/// Builds the frame of a packet, without hardware addresses.
pub(super) fn build(exact::Packet { from, to, body }: &exact::Packet) -> Vec<u8> {
    let mut frame = vec![0; IP + IP_HEADER_BYTES];
    frame.extend(
        [from.port(), to.port()]
            .map(u16::to_be_bytes)
            .as_flattened(),
    );
    let (protocol, data) = match body {
        Body::Udp(data) => {
            frame.extend(((UDP_HEADER_BYTES + data.len()) as u16).to_be_bytes());
            frame.extend([0; 2]);
            (PROTOCOL_UDP, data)
        }
        Body::Tcp(it) => {
            frame.extend(
                [it.sequence, it.acknowledged]
                    .map(u32::to_be_bytes)
                    .as_flattened(),
            );
            frame.extend([(TCP_HEADER_BYTES as u8 / 4) << 4, it.flags]);
            frame.extend([it.window, 0, 0].map(u16::to_be_bytes).as_flattened());
            (PROTOCOL_TCP, &it.data)
        }
    };
    frame.extend_from_slice(data);
    let [high, low] = ((frame.len() - IP) as u16).to_be_bytes();
    // IPv4 that must not be fragmented, and may take 64 hops.
    frame[IP - 2..IP + 10]
        .copy_from_slice(&[0x08, 0, 0x45, 0, high, low, 0, 0, 0x40, 0, 64, protocol]);
    frame[IP + 12..IP + 20].copy_from_slice([from.ip().octets(), to.ip().octets()].as_flattened());
    let checksum = fold(sum(&frame[IP..IP + IP_HEADER_BYTES]));
    frame[IP + 10..IP + 12].copy_from_slice(&checksum.to_be_bytes());
    if let Some(packet) = Packet::parse(&frame) {
        packet.repair_checksum(&mut frame);
    }
    frame
}

/// Returns the packet in a frame that [`build`] made, unless its checksum is wrong.
pub(super) fn receive(frame: &[u8]) -> Option<exact::Packet> {
    let packet = Packet::parse(frame).filter(|it| it.checksum(frame) == 0)?;
    packet.read(frame)
}

/// Computes an offloaded checksum, as the offload header describes.
fn complete_checksum(frame: &mut [u8]) {
    if frame[0] & NEEDS_CHECKSUM == 0 {
        return;
    }
    let native = |at: usize| usize::from(u16::from_ne_bytes([frame[at], frame[at + 1]]));
    let start = OFFLOAD_HEADER_BYTES + native(6);
    let at = start + native(8);
    frame[0] &= !NEEDS_CHECKSUM;
    frame[6..10].fill(0);
    if at + 2 > frame.len() {
        return;
    }
    // The checksum field already holds the sum of the pseudo-header.
    let checksum = fold(sum(&frame[start..]));
    let checksum = if checksum == 0 { 0xffff } else { checksum };
    frame[at..at + 2].copy_from_slice(&checksum.to_be_bytes());
}

fn be16(bytes: &[u8], at: usize) -> u16 {
    u16::from_be_bytes([bytes[at], bytes[at + 1]])
}

/// The sum of the 16-bit words, not folded yet (RFC 1071). No frame is so long that it overflows.
fn sum(bytes: &[u8]) -> u32 {
    let words = bytes.chunks(2).map(|word| match word {
        [high, low] => u16::from_be_bytes([*high, *low]),
        odd => u16::from_be_bytes([odd[0], 0]),
    });
    words.map(u32::from).sum()
}

/// The complement of the sum with its carries added.
fn fold(sum: u32) -> u16 {
    let sum = (sum & 0xffff) + (sum >> 16);
    let sum = (sum & 0xffff) + (sum >> 16);
    !(sum as u16)
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    const PORTS: (u16, u16) = (40_000, 8_080);

    /// A frame of a segment from 10.77.0.1 to 10.77.0.2, all checksums right.
    pub(crate) fn frame(protocol: u8, flags: u8, payload: &[u8]) -> Vec<u8> {
        let header_bytes = if protocol == PROTOCOL_TCP {
            TCP_HEADER_BYTES
        } else {
            UDP_HEADER_BYTES
        };
        let mut segment = vec![0; header_bytes];
        segment[..2].copy_from_slice(&PORTS.0.to_be_bytes());
        segment[2..4].copy_from_slice(&PORTS.1.to_be_bytes());
        if protocol == PROTOCOL_TCP {
            segment[4..8].copy_from_slice(&0xffff_ffff_u32.to_be_bytes());
            segment[12] = 5 << 4;
            segment[13] = flags;
        } else {
            let length = (header_bytes + payload.len()) as u16;
            segment[4..6].copy_from_slice(&length.to_be_bytes());
        }
        segment.extend_from_slice(payload);

        let mut frame = vec![0; OFFLOAD_HEADER_BYTES];
        frame.extend([2, 0, 0, 0, 0, 2, 2, 0, 0, 0, 0, 1, 8, 0]);
        let length = (IP_HEADER_BYTES + segment.len()) as u16;
        let mut ip = [0; IP_HEADER_BYTES];
        ip[0] = 0x45;
        ip[2..4].copy_from_slice(&length.to_be_bytes());
        ip[9] = protocol;
        ip[12..16].copy_from_slice(&[10, 77, 0, 1]);
        ip[16..20].copy_from_slice(&[10, 77, 0, 2]);
        let checksum = fold(sum(&ip));
        ip[10..12].copy_from_slice(&checksum.to_be_bytes());
        frame.extend(ip);
        frame.extend(segment);
        let packet = Packet::parse(&frame).unwrap();
        packet.repair_checksum(&mut frame);
        frame
    }

    pub(crate) fn udp(payload: &[u8]) -> Vec<u8> {
        frame(PROTOCOL_UDP, 0, payload)
    }

    pub(crate) fn syn() -> Vec<u8> {
        frame(PROTOCOL_TCP, SYN, b"")
    }

    /// Whether the receiver finds the segment's checksum right.
    fn has_valid_checksum(frame: &[u8]) -> bool {
        let packet = Packet::parse(frame).unwrap();
        let pseudo_header = sum(&frame[IP + 12..IP + 20])
            + u32::from(packet.protocol)
            + packet.segment.len() as u32;
        fold(pseudo_header + sum(&frame[packet.segment])) == 0
    }

    /// Converts a frame to the form that a host sends with checksum offload.
    fn with_offloaded_checksum(mut frame: Vec<u8>) -> Vec<u8> {
        let packet = Packet::parse(&frame).unwrap();
        let at = packet.checksum_at().unwrap();
        let start = packet.segment.start;
        let pseudo_header = sum(&frame[IP + 12..IP + 20])
            + u32::from(packet.protocol)
            + packet.segment.len() as u32;
        frame[at..at + 2].copy_from_slice(&(!fold(pseudo_header)).to_be_bytes());
        frame[0] = NEEDS_CHECKSUM;
        frame[6..8].copy_from_slice(&((start - OFFLOAD_HEADER_BYTES) as u16).to_ne_bytes());
        frame[8..10].copy_from_slice(&((at - start) as u16).to_ne_bytes());
        frame
    }

    #[test]
    fn a_flipped_bit_fails_the_checksum_unless_repaired() {
        let whole = [
            udp(b"payload"),
            udp(b"odd pay"),
            frame(PROTOCOL_TCP, 0x18, b"payload!"),
        ];
        for whole in whole
            .iter()
            .flat_map(|whole| [whole.clone(), with_offloaded_checksum(whole.clone())])
        {
            let packet = Packet::parse(&whole).unwrap();
            let payload = packet.payload(&whole).unwrap();
            for chance in (0..512_u64).map(|at| at << 55) {
                let mut wrong = whole.clone();
                assert!(packet.corrupt(&mut wrong, chance, false));
                assert!(
                    !has_valid_checksum(&wrong),
                    "the receiver must notice: {chance:x}"
                );
                assert_eq!(wrong[0], 0, "checksum offload must be off");

                let mut repaired = whole.clone();
                assert!(packet.corrupt(&mut repaired, chance, true));
                assert!(
                    has_valid_checksum(&repaired),
                    "the receiver must not notice"
                );
                let changed = |range: Range<usize>| {
                    let pairs = whole[range.clone()].iter().zip(&repaired[range]);
                    pairs.map(|(was, is)| (was ^ is).count_ones()).sum::<u32>()
                };
                assert_eq!(changed(payload.clone()), 1);
                assert_eq!(changed(IP..packet.checksum_at().unwrap()), 0);
            }
        }
    }

    #[test]
    fn without_payload_there_is_nothing_to_corrupt_but_headers() {
        for mut whole in [udp(b""), syn()] {
            let packet = Packet::parse(&whole).unwrap();
            let before = whole.clone();
            assert!(!packet.corrupt(&mut whole, 7, true));
            assert_eq!(whole, before);
            assert!(packet.corrupt(&mut whole, 7, false));
            assert_ne!(whole, before);
        }
    }

    #[test]
    fn a_syn_is_answered_with_a_valid_reset() {
        let syn = syn();
        let packet = Packet::parse(&syn).unwrap();
        assert!(packet.opens_connection(&syn));
        let reset = reset(&syn).unwrap();
        let answer = Packet::parse(&reset).unwrap();
        assert!(has_valid_checksum(&reset));
        assert_eq!(fold(sum(&reset[IP..IP + IP_HEADER_BYTES])), 0);
        assert_eq!(answer.ports, Some((PORTS.1, PORTS.0)));
        assert!(!answer.opens_connection(&reset));
        let tcp = &reset[answer.segment];
        assert_eq!(tcp[8..12], [0; 4], "acknowledges one more than 0xffffffff");
        assert_eq!(tcp[13], RST_ACK);
        assert_eq!(
            &reset[OFFLOAD_HEADER_BYTES..IP - 2],
            [2, 0, 0, 0, 0, 1, 2, 0, 0, 0, 0, 2]
        );
        assert_eq!(reset[IP + 12..IP + 20], [10, 77, 0, 2, 10, 77, 0, 1]);
        for flags in [0x12, 0x10, 0x18, 0x04] {
            let other = frame(PROTOCOL_TCP, flags, b"");
            assert!(!Packet::parse(&other).unwrap().opens_connection(&other));
        }
    }

    #[test]
    fn a_readdressed_packet_keeps_valid_checksums() {
        let address = Ipv4Addr::new(10, 77, 0, 254);
        for end in [End::Source, End::Destination] {
            for sent in [syn(), udp(b"odd"), with_offloaded_checksum(udp(b"even"))] {
                let packet = Packet::parse(&sent).unwrap();
                let mut moved = packet.readdressed(&sent, end, address).unwrap();
                complete_checksum(&mut moved);
                assert_eq!(end.address(&moved), address);
                assert!(has_valid_checksum(&moved));
                let header = |frame: &[u8]| fold(sum(&frame[IP..IP + IP_HEADER_BYTES]));
                assert_eq!(header(&moved), header(&sent));
            }
        }
    }

    #[test]
    fn packets_are_matched_by_port() {
        let packet = Packet::parse(&udp(b"x")).unwrap();
        assert!(packet.matches_ports(&[PORTS.0]) && packet.matches_ports(&[1, PORTS.1]));
        assert!(!packet.matches_ports(&[80]) && !packet.matches_ports(&[]));
        let mut fragment = udp(b"a later part of a datagram");
        fragment[IP + 7] = 1;
        let packet = Packet::parse(&fragment).unwrap();
        assert_eq!((packet.ports, packet.is_fragment), (None, true));
        assert!(!packet.clone().corrupt(&mut fragment, 0, true));
    }

    #[test]
    fn damaged_frames_cause_no_panic() {
        let whole = frame(PROTOCOL_TCP, SYN, b"payload");
        for length in 0..whole.len() {
            assert_eq!(Packet::parse(&whole[..length]), None, "{length}");
        }
        for at in 0..whole.len() {
            for bit in 0..8 {
                let mut damaged = whole.clone();
                damaged[at] ^= 1 << bit;
                if let Some(packet) = Packet::parse(&damaged) {
                    packet.opens_connection(&damaged);
                    let _ = reset(&damaged);
                    packet.corrupt(&mut damaged.clone(), u64::MAX, true);
                    packet.corrupt(&mut damaged, u64::MAX, false);
                }
            }
        }
    }

    #[test]
    fn a_built_frame_is_received_as_it_was_sent_unless_it_was_corrupted() {
        let segment = Segment {
            sequence: 1 << 31,
            acknowledged: 7,
            flags: 0x11,
            window: 9,
            data: b"odd".into(),
        };
        for body in [
            Body::Tcp(segment),
            Body::Tcp(Segment::default()),
            Body::Udp(b"x".into()),
        ] {
            let (from, to) = (
                "10.77.0.1:40000".parse().unwrap(),
                "10.77.0.2:80".parse().unwrap(),
            );
            let sent = exact::Packet { from, to, body };
            let mut frame = build(&sent);
            assert_eq!(receive(&frame), Some(sent));
            assert!(
                Packet::parse(&frame)
                    .unwrap()
                    .corrupt(&mut frame, u64::MAX, false)
            );
            assert_eq!(receive(&frame), None);
        }
    }
}
