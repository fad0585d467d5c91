//! The sequences whose results differ. `docs/guides/tokio.md` gives the reasons.

pub struct Difference {
    pub sequence: &'static str,
    /// The start of its row in the guide.
    pub row: &'static str,
    pub real: &'static str,
    pub simulated: &'static str,
}

pub const DIFFERENCES: &[Difference] = &[
    Difference {
        sequence: "error_number",
        row: "`raw_os_error()`",
        real: "Some(111)",
        simulated: "None",
    },
    Difference {
        sequence: "socket_errors_without_a_kind",
        row: "a datagram that is too long",
        real: "Uncategorized, Uncategorized",
        simulated: "InvalidInput, NotConnected",
    },
    Difference {
        sequence: "ipv6_target_of_ipv4",
        row: "an IPv6 address on an IPv4 socket",
        real: "Uncategorized",
        simulated: "InvalidInput",
    },
    Difference {
        sequence: "file_errors_without_a_kind",
        row: "reading or writing a file that is not open for it",
        real: "Uncategorized, Uncategorized",
        simulated: "Other, Other",
    },
    Difference {
        sequence: "time_wait",
        row: "`TcpSocket::bind` without",
        real: "0, AddrInUse",
        simulated: "0, ()",
    },
    Difference {
        sequence: "try_before_readiness",
        row: "a `try_` method",
        real: "WouldBlock",
        simulated: "1",
    },
    Difference {
        sequence: "other_flags",
        row: "`custom_flags`",
        real: "()",
        simulated: "Unsupported",
    },
];
