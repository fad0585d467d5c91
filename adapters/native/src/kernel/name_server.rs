//! The names of the machines, as `/etc/hosts` and as the answers of a name server (RFC 1035).

use super::Kernel;
use super::network::{LOOPBACK, host_name};
use crate::{Host, Runtime};
use sim_core::{CompactSort, NodeId, Rng};
use std::net::Ipv4Addr;

const HEADER: usize = 12;
/// The types of records.
const ADDRESS: u8 = 1;
const POINTER: u8 = 12;
/// The codes of an answer.
const NO_ERROR: u8 = 0;
const SERVER_FAILURE: u8 = 2;
const NO_SUCH_NAME: u8 = 3;
/// The size of an answer that each resolver takes.
const LARGEST: usize = 512;

/// A name as a record has it: each label behind its length, and an empty label at the end.
fn encode_name(name: &str) -> Vec<u8> {
    let labels = name.split('.').chain([""]);
    labels.flat_map(|label| [&[label.len() as u8], label.as_bytes()].concat()).collect()
}

/// The address in a name such as `1.0.0.10.in-addr.arpa`.
fn address_in_reverse_name(name: &str) -> Option<Ipv4Addr> {
    let reversed: Ipv4Addr =
        name.to_ascii_lowercase().strip_suffix(".in-addr.arpa")?.parse().ok()?;
    Some(Ipv4Addr::from_bits(reversed.to_bits().swap_bytes()))
}

/// Reads the name in a query: labels with their lengths, up to an empty one. Returns it, and the offset behind it.
fn decode_question(query: &[u8]) -> Option<(String, usize)> {
    let mut labels = Vec::new();
    let mut at = HEADER;
    while let length @ 1.. = usize::from(*query.get(at)?) {
        labels.push(String::from_utf8_lossy(query.get(at + 1..at + 1 + length)?));
        at += 1 + length;
    }
    Some((labels.join("."), at + 1))
}

/// Encodes a record: a pointer to the question's name, the type, the class, Docker's lifetime of 600 s, and the data.
fn encode_record(kind: u8, data: &[u8]) -> Vec<u8> {
    [&[0xc0, HEADER as u8, 0, kind, 0, 1, 0, 0, 2, 88, 0, data.len() as u8], data].concat()
}

/// Turns the header of a query into that of an authoritative answer of a recursive server, with `count` records.
fn mark_as_answer(message: &mut [u8], code: u8, count: u8) {
    let wants_recursion = message[2] & 1;
    message[2..4].copy_from_slice(&[0x84 | wants_recursion, 0x80 | code]);
    message[4..HEADER].copy_from_slice(&[0, 1, 0, count, 0, 0, 0, 0]);
}

impl Kernel {
    /// Each name with its machine. The first name of an address is the one that a program takes for its own.
    fn host_names(&self) -> Vec<(String, NodeId)> {
        let mut names = vec![("localhost".to_owned(), LOOPBACK)];
        let Some(Host { id, nodes, clients, .. }) = self.network.host else {
            names.push((self.name.clone(), LOOPBACK));
            return names;
        };
        let own = self.overlay.root.as_ref().map(|_| (self.name.clone(), id));
        names.extend(own.clone());

        // The order changes. Otherwise clients would ask only the first node of a service.
        let mut aliases = self.network.aliases.clone();
        aliases.compact_sort_by_key(|(_, id)| {
            (!self.network.preferred.contains(id), Rng::named(self.clock.now, id.0.into()).bits())
        });

        // A service can have the usual name of another machine.
        let all = (0..nodes).map(NodeId).chain((0..clients).map(NodeId::client));
        let usual = all.map(|id| (host_name(id), id));
        let usual =
            usual.filter(|(name, _)| self.network.aliases.iter().all(|alias| alias.0 != *name));
        names.extend(usual.chain(aliases).filter(|name| Some(name) != own.as_ref()));
        names
    }

    fn address_in_records(&self, machine: NodeId) -> Ipv4Addr {
        if machine == LOOPBACK { Ipv4Addr::LOCALHOST } else { self.network.ip_of(machine) }
    }

    pub(super) fn hosts(&self) -> String {
        let mut text = String::new();
        match &self.overlay.root {
            // As in Docker, other services are not listed. Programs would keep their addresses for as long as the file.
            Some(root) if root.runtime == Runtime::Compose => {
                let name = &self.name;
                let full_name = root.domain.as_ref().map(|domain| format!("{name}.{domain} "));
                let ip = self.network.ip();
                text +=
                    &format!("127.0.0.1 localhost\n{ip} {}{name}\n", full_name.unwrap_or_default());
            }
            _ => {
                for (name, machine) in self.host_names() {
                    text += &format!("{} {name}\n", self.address_in_records(machine));
                }
            }
        }
        text + self.overlay.root.as_ref().map_or("", |root| &root.hosts)
    }

    /// Answers a DNS query for an address or for a name. None if the bytes are no such query.
    pub fn answer_query(&mut self, query: &[u8]) -> Option<Vec<u8>> {
        let (wanted, name_end) = decode_question(query)?;

        // The answer repeats the header and the question, which ends with its type and class. Accept only a standard
        // query with one question.
        let mut answer = query.get(..name_end + 4)?.to_vec();
        let wanted_kind = &query[name_end..name_end + 2];
        let is_standard_query = query[2] & 0xf8 == 0;
        let has_one_question = query[4..6] == [0, 1];
        if !is_standard_query || !has_one_question {
            return None;
        }

        // A reverse lookup gets the first name of its address, so the full names of containers come first.
        let wanted_address = address_in_reverse_name(&wanted);
        let mut names = match (&self.overlay.root, wanted_address) {
            (Some(root), Some(_)) => root.full_names.clone(),
            _ => Vec::new(),
        };
        names.extend(self.host_names());

        // Add a record for each matching host, if it has the type that was asked for and still fits.
        let mut code = NO_SUCH_NAME;
        let mut count = 0;
        for (name, machine) in names {
            let ip = self.address_in_records(machine);
            let (kind, data) = if wanted.eq_ignore_ascii_case(&name) {
                (ADDRESS, ip.octets().to_vec())
            } else if wanted_address == Some(ip) && count == 0 {
                (POINTER, encode_name(&name))
            } else {
                continue;
            };

            // Docker passes the name of a stopped container on to the outside, which gives no answer here.
            if let Some(choice) = self.cause_of_missing_name(machine) {
                self.takes(choice);
                if code == NO_SUCH_NAME {
                    code = SERVER_FAILURE;
                }
                continue;
            }
            code = NO_ERROR;

            let record = encode_record(kind, &data);
            if wanted_kind == [0, kind] && answer.len() + record.len() <= LARGEST {
                answer.extend(record);
                count += 1;
            }
        }

        mark_as_answer(&mut answer, code, count);
        Some(answer)
    }
}
