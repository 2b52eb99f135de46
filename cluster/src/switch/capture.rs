//! A packet capture: every frame of the switch in one file that Wireshark and tcpdump read.
//!
//! The format is pcapng (draft-ietf-opsawg-pcapng). Frames that were sent are on the interface
//! `forwarded`, those that were not on the interface `dropped`, each with the reason and the link
//! as a comment. A file that ends in the middle of a frame is read up to there.

use std::fs::File;
use std::io::{BufWriter, Error, Write};
use std::path::PathBuf;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use pcap_file::DataLink;
use pcap_file::pcapng::PcapNgWriter;
use pcap_file::pcapng::blocks::enhanced_packet::{EnhancedPacketBlock, EnhancedPacketOption};
use pcap_file::pcapng::blocks::interface_description::{
    InterfaceDescriptionBlock, InterfaceDescriptionOption, InterfaceTsResolution,
};
use pcap_file::pcapng::blocks::opt_common::CommonOption;
use serde::{Deserialize, Serialize};

use super::frame::OFFLOAD_HEADER_BYTES;
use crate::error::{CallContext, SystemCall};

/// The size at which capturing stops.
const CAPTURE_BYTES_MAX: u64 = 1 << 30;

/// The configuration of a packet capture.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaptureSpec {
    /// The output file. An existing file is overwritten.
    pub path: PathBuf,
    /// How many bytes of each frame are kept.
    pub frame_bytes_max: u32,
}

/// The pcapng interface, which records whether a frame was forwarded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u32)]
pub(super) enum Interface {
    Forwarded = 0,
    Dropped = 1,
}

/// A capture being written.
pub(super) struct Capture<W: Write = BufWriter<File>> {
    file: PcapNgWriter<W>,
    frame_bytes_max: u32,
    /// The wall-clock time at the switch's time 0.
    zero: Duration,
    written_bytes: u64,
    /// Whether writing failed, or the file has become too large.
    is_over: bool,
}

impl std::fmt::Debug for Capture {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "a capture of {} bytes", self.written_bytes)
    }
}

impl Capture {
    /// Creates the file and writes its header.
    pub(crate) fn create(spec: &CaptureSpec) -> Result<Self, SystemCall> {
        let action = || format!("write the capture {}", spec.path.display());
        let file = File::create(&spec.path).call(action())?;
        let zero = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default();
        Self::begin(BufWriter::new(file), spec.frame_bytes_max, zero).call(action())
    }
}

impl<W: Write> Capture<W> {
    fn begin(file: W, frame_bytes_max: u32, zero: Duration) -> std::io::Result<Self> {
        let mut capture = Self {
            file: PcapNgWriter::new(file).map_err(Error::other)?,
            frame_bytes_max,
            zero,
            written_bytes: 0,
            is_over: false,
        };
        let nanoseconds = InterfaceTsResolution::from_u8(9).map_err(Error::other)?;
        for name in ["forwarded", "dropped"] {
            let mut interface = InterfaceDescriptionBlock::new(DataLink::ETHERNET, frame_bytes_max);
            interface.options = vec![
                InterfaceDescriptionOption::IfName(name.into()),
                InterfaceDescriptionOption::IfTsResol(nanoseconds),
            ];
            (capture.file.write_pcapng_block(interface)).map_err(Error::other)?;
        }
        capture.file.get_mut().flush()?;
        Ok(capture)
    }

    /// Adds a frame, which starts with an offload header. A write error stops the capture but not
    /// the run.
    pub(crate) fn add(&mut self, interface: Interface, at_ns: u64, frame: &[u8], comment: &str) {
        if self.is_over {
            return;
        }
        let frame = frame.get(OFFLOAD_HEADER_BYTES..).unwrap_or_default();
        let kept = &frame[..frame.len().min(self.frame_bytes_max as usize)];
        let comment = (!comment.is_empty()).then(|| CommonOption::Comment(comment.into()));
        let written = self.file.write_pcapng_block(EnhancedPacketBlock {
            interface_id: interface as u32,
            timestamp: self.zero + Duration::from_nanos(at_ns),
            original_len: frame.len() as u32,
            data: kept.into(),
            options: Vec::from_iter(comment.map(EnhancedPacketOption::Common)),
        });
        self.written_bytes += written.as_ref().map_or(0, |bytes| *bytes as u64);
        self.is_over = written.is_err() || self.written_bytes > CAPTURE_BYTES_MAX;
    }

    /// Flushes buffered frames to the file.
    pub(crate) fn flush(&mut self) {
        self.is_over |= self.file.get_mut().flush().is_err();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_capture_consists_of_valid_pcapng_blocks() {
        let zero = Duration::from_secs(1_700_000_000);
        let mut capture = Capture::begin(Vec::new(), 6, zero).unwrap();
        let mut frame = vec![0xee; OFFLOAD_HEADER_BYTES];
        frame.extend(1..=9);
        capture.add(Interface::Forwarded, 5, &frame, "");
        capture.add(Interface::Dropped, 6, &frame[..13], "cut n1 to n2");
        let bytes = capture.file.into_inner();

        let word = |at: usize| u32::from_ne_bytes(bytes[at..at + 4].try_into().unwrap());
        let mut blocks = Vec::new();
        let mut at = 0;
        while at < bytes.len() {
            let length = word(at + 4) as usize;
            assert_eq!(word(at + length - 4) as usize, length);
            assert_eq!(length % 4, 0);
            blocks.push((word(at), at + 8, length - 12));
            at += length;
        }
        let kinds: Vec<u32> = blocks.iter().map(|(kind, _, _)| *kind).collect();
        assert_eq!(
            kinds,
            [0x0a0d_0d0a, 1, 1, 6, 6],
            "a section, two interfaces and two packets"
        );
        let (_, first, first_bytes) = blocks[3];
        let time = u64::from(word(first + 4)) << 32 | u64::from(word(first + 8));
        assert_eq!(time, 1_700_000_000_000_000_005);
        assert_eq!((word(first), word(first + 12), word(first + 16)), (0, 6, 9));
        assert_eq!(bytes[first + 20..first + 28], [1, 2, 3, 4, 5, 6, 0, 0]);
        assert_eq!(first_bytes, 28, "no options");
        let (_, second, _) = blocks[4];
        assert_eq!(
            (word(second), word(second + 12), word(second + 16)),
            (1, 3, 3)
        );
        assert_eq!(&bytes[second + 28..second + 40], b"cut n1 to n2");
    }

    #[test]
    fn a_full_disk_ends_the_capture_and_nothing_else() {
        assert!(Capture::begin(&mut [0; 10][..], 100, Duration::ZERO).is_err());
        let mut disk = [0; 150];
        let mut capture = Capture::begin(&mut disk[..], 100, Duration::ZERO).unwrap();
        capture.add(Interface::Forwarded, 1, &[0; 100], "");
        assert!(capture.is_over);
        capture.add(Interface::Forwarded, 1, &[0; 100], "");
    }
}
