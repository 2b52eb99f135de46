//! Answers queries for the IPv4 address of a name (RFC 1035, 4.1).

use std::net::Ipv4Addr;

const HEADER_BYTES: usize = 12;
const LABEL_BYTES_MAX: u8 = 63;
/// The type A in the class IN.
const ADDRESS: [u8; 4] = [0, 1, 0, 1];

/// What is known of a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Found {
    Address(Ipv4Addr),
    /// NXDOMAIN.
    Nothing,
    /// SERVFAIL.
    Failure,
}

/// Returns the response to a query, or `None` if it is no query with one question.
pub(super) fn respond(query: &[u8], look_up: impl FnOnce(&str) -> Found) -> Option<Vec<u8>> {
    let header = query.get(..HEADER_BYTES)?;
    if header[2] & 0xf8 != 0 || header[4..6] != [0, 1] {
        return None;
    }
    let (mut labels, mut at) = (Vec::new(), HEADER_BYTES);
    while let length @ 1..=LABEL_BYTES_MAX = *query.get(at)? {
        let end = at + 1 + usize::from(length);
        labels.push(String::from_utf8_lossy(query.get(at + 1..end)?));
        at = end;
    }
    let mut response = query.get(..at + 5).filter(|_| query[at] == 0)?.to_vec();
    let found = look_up(&labels.join("."));
    // An authoritative response. Go's resolver also wants to see that recursion is available.
    response[2] = 0x84 | header[2] & 1;
    response[3] = 0x80
        | match found {
            Found::Address(_) => 0,
            Found::Failure => 2,
            Found::Nothing => 3,
        };
    response[6..HEADER_BYTES].fill(0);
    if let Found::Address(address) = found
        && response.ends_with(&ADDRESS)
    {
        response[7] = 1;
        // The name is that of the question. Its time to live is 0, since the address may change.
        response.extend([0xc0, HEADER_BYTES as u8]);
        response.extend(ADDRESS);
        response.extend([0, 0, 0, 0, 0, 4]);
        response.extend(address.octets());
    }
    Some(response)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Asks for the type `kind` of `n1.x`, with an EDNS record after the question.
    fn query(kind: u8) -> Vec<u8> {
        let header = [0xab, 0xcd, 1, 0, 0, 1, 0, 0, 0, 0, 0, 1];
        let edns = [0, 0, 41, 4, 208, 0, 0, 0, 0, 0, 0];
        [&header[..], b"\x02n1\x01x\0", &[0, kind, 0, 1], &edns].concat()
    }

    #[test]
    fn only_a_question_for_an_ipv4_address_gets_a_record() {
        let address = Found::Address(Ipv4Addr::new(10, 77, 0, 1));
        let record = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 10, 77, 0, 1];
        for (kind, found, code, records) in [
            (1, address, 0x80, &record[..]),
            (28, address, 0x80, &[]),
            (1, Found::Failure, 0x82, &[]),
            (1, Found::Nothing, 0x83, &[]),
        ] {
            let count = u8::from(!records.is_empty());
            let header = [0xab, 0xcd, 0x85, code, 0, 1, 0, count, 0, 0, 0, 0];
            let expected = [&header, &query(kind)[12..22], records].concat();
            let response = respond(&query(kind), |name| {
                assert_eq!(name, "n1.x");
                found
            });
            assert_eq!(response, Some(expected));
        }
    }

    #[test]
    fn a_torn_query_or_a_response_is_ignored() {
        let respond = |query: &[u8]| respond(query, |_| Found::Nothing);
        for length in 0..22 {
            assert_eq!(respond(&query(1)[..length]), None, "{length}");
        }
        assert_eq!(respond(&respond(&query(1)).unwrap()), None);
    }
}
