//! TCP and UDP under faults.

use crate::runs::{log, run, sleep};
use sim_core::trace::TraceEffect;
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::Ipv4Addr;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, timeout};
use tokio_adapter::Message;
use tokio_adapter::net::{TcpListener, TcpSocket, TcpStream, UdpSocket, lookup_host};
use tracing::info;

#[test]
fn a_stream_arrives_intact_in_both_directions_on_a_bad_network() {
    app!(Bulk, |node| {
        let bytes: Vec<u8> = (0..600_000).map(|i| (i % 251) as u8).collect();
        if node.id.0 == 0 {
            let mut stream = TcpListener::bind("0.0.0.0:7").await?.accept().await?.0;
            let (mut reader, mut writer) = stream.split();
            tokio::io::copy(&mut reader, &mut writer).await?;
        } else {
            let (mut reader, mut writer) = TcpStream::connect(("n1", 7)).await?.into_split();
            let (sent, mut back) = (bytes.clone(), Vec::new());
            tokio::spawn(async move { writer.write_all(&sent).await });
            reader.read_to_end(&mut back).await?;
            info!("{}", back == bytes);
        }
    });
    let bad = "nodes = 2\nsettle = '1s'\nnetwork = { loss = '10%', duplicate = '20%', reorder = '20%' }\n\
               faults = [{ at = '20ms', cut = 'n1 | n2', for = '500ms' }]";
    for seed in 0..30 {
        assert_eq!(log::<Bulk>(&format!("duration = '30s'\n{bad}"), seed), ["true"], "seed {seed}");
    }
}

#[test]
fn a_writer_waits_for_a_reader_that_does_not_read() {
    app!(Floods, |node| {
        if node.id.0 == 0 {
            let _stream = TcpListener::bind("[::]:7").await?.accept().await?;
            sleep(60_000).await;
        } else {
            let (mut stream, mut sum) = (TcpStream::connect("N1:7").await?, 0);
            while let Ok(count) = timeout(Duration::from_secs(1), stream.write(&[0; 100])).await {
                sum += count?;
            }
            info!("{sum} {:?}", stream.try_write(b"1").map_err(|error| error.kind()));
        }
    });
    assert_eq!(log::<Floods>("nodes = 2", 0), ["262144 Err(WouldBlock)"]);
}

app!(Waits, |node| {
    if node.id.0 == 0 {
        let listener = TcpListener::bind("0.0.0.0:7").await?;
        let _stream = listener.accept().await?;
        sleep(600_000).await;
    } else {
        let (mut stream, start) = (TcpStream::connect("n1:7").await?, Instant::now());
        let read = timeout(Duration::from_secs(2), stream.read_u8()).await;
        info!("{:?}", read.ok().map(|read| read.unwrap_err().kind()));
        let again = TcpStream::connect("n1:7").await.unwrap_err().kind();
        info!("{again:?} after {} s", start.elapsed().as_secs());
    }
});

#[test]
fn a_killed_process_resets_its_connections_and_a_dead_machine_is_silent() {
    let after = |disk| {
        let crash = format!("{{ at = '1100ms', crash = {{ nodes = 'n1', disk = '{disk}' }} }}");
        log::<Waits>(&format!("nodes = 2\nduration = '30s'\nfaults = [{crash}]"), 0)
    };
    assert_eq!(after("kept"), ["Some(ConnectionReset)", "ConnectionRefused after 1 s"]);
    assert_eq!(after("synced"), ["None", "TimedOut after 24 s"]);
}

#[test]
fn a_restarted_machine_resets_an_old_connection_when_it_is_used() {
    app!(Writes, |node| {
        if node.id.0 == 0 {
            let mut stream = TcpListener::bind("0.0.0.0:7").await?.accept().await?.0;
            tokio::io::copy(&mut stream, &mut tokio::io::sink()).await?;
        } else {
            let mut stream = TcpStream::connect("n1:7").await?;
            while stream.write_u8(1).await.inspect_err(|error| info!("{:?}", error.kind())).is_ok()
            {
                sleep(100).await;
            }
        }
    });
    let crash = "nodes = 2\nfaults = [{ at = '1s', crash = 'n1', for = '500ms' }]";
    assert_eq!(log::<Writes>(crash, 0), ["ConnectionReset"]);
}

#[test]
fn addresses_behave_as_on_real_machines() {
    app!(Addresses, |node| {
        if node.id.0 == 0 {
            let local = TcpListener::bind("localhost:7").await?;
            let kinds = [
                TcpListener::bind("0.0.0.0:7").await.err(),
                TcpListener::bind("n2:8").await.err(),
                TcpStream::connect("192.0.2.1:80").await.err(),
                TcpStream::connect("n1").await.err(),
                TcpStream::connect("127.0.0.1:7").await.err(),
            ];
            info!("{:?}", kinds.map(|error| error.map(|error| error.kind())));
            info!("{}", TcpStream::connect("n3:7").await.unwrap_err());
            info!("{:?}", lookup_host("n2:9").await?.collect::<Vec<_>>());
            sleep(2_000).await;
            drop(local);
        } else {
            sleep(1_000).await;
            info!("{:?}", TcpStream::connect("10.0.0.1:7").await.unwrap_err().kind());
        }
    });
    let kinds = "[Some(AddrInUse), Some(AddrNotAvailable), Some(HostUnreachable), Some(InvalidInput), None]";
    let unknown = "the host `n3` is unknown; the nodes are n1 to n2";
    assert_eq!(
        log::<Addresses>("nodes = 2", 0),
        [kinds, unknown, "[10.0.0.2:9]", "ConnectionRefused"]
    );
}

#[test]
fn some_seeds_split_a_write_into_several_reads() {
    app!(Reads, |_| {
        let listener = TcpListener::bind("0.0.0.0:0").await?;
        let mut writer = TcpStream::connect(listener.local_addr()?).await?;
        let mut reader = listener.accept().await?.0;
        let mut is_whole = true;
        for _ in 0..50 {
            writer.write_all(&[0; 100]).await?;
            is_whole &= reader.read(&mut [0; 100]).await? == 100;
        }
        info!("{is_whole}");
    });
    let seen: BTreeSet<_> = (0..20).flat_map(|seed| log::<Reads>("nodes = 1", seed)).collect();
    assert_eq!(Vec::from_iter(seen), ["false", "true"]);
}

app!(Datagrams, |node| {
    let (socket, mut bytes) = (UdpSocket::bind("0.0.0.0:9").await?, [0; 4]);
    if node.id.0 == 0 {
        socket.connect("n2:9").await?;
        socket.send_to(b"lost", "c7:9").await?;
        for word in ["ping", "vote for me"] {
            socket.send(word.as_bytes()).await?;
            sleep(100).await;
        }
    }
    loop {
        let (count, from) = socket.recv_from(&mut bytes).await?;
        info!("{} from {from}", str::from_utf8(&bytes[..count])?);
    }
}
fn kind(message: Message<'_>) -> Option<Cow<'static, str>> {
    Some(String::from_utf8_lossy(&message.bytes[..4]).into_owned().into())
});

#[test]
fn messages_have_the_names_that_the_app_gives_them_and_faults_select_these() {
    let (ping, vote) = ("ping from 10.0.0.1:9", "vote from 10.0.0.1:9");
    assert_eq!(log::<Datagrams>("nodes = 2", 0), [ping, vote]);
    let sent = |effect: &TraceEffect| match effect {
        TraceEffect::Send { kind: "vote", text, .. } => text == "vote for me",
        _ => false,
    };
    assert!(run::<Datagrams>("nodes = 2", 0).effects().any(sent));
    let with = |fault: &str| log::<Datagrams>(&format!("nodes = 2\nfaults = [{fault}]"), 0);
    let loses = |kind| {
        format!("{{ at = '50ms', loss = {{ links = 'all', rate = 1, kinds = ['{kind}'] }} }}")
    };
    assert_eq!(with(&loses("vote")), [ping]);
    assert_eq!(with(&loses("ping")), [ping, vote]);
    assert_eq!(with("{ on = 'sends vote', crash = 'n2' }"), [ping]);
}

#[test]
fn a_server_never_sees_two_connections_from_one_address() {
    app!(Many, |node| {
        if node.id.0 == 0 {
            let (listener, mut peers) = (TcpListener::bind("0.0.0.0:7").await?, BTreeSet::new());
            for _ in 0..1_000 {
                peers.insert(listener.accept().await?.1);
            }
            info!("{}", peers.len());
        } else {
            let mut open = Vec::new();
            for _ in 0..500 {
                open.push(TcpStream::connect("n1:7").await?);
                TcpStream::connect("n1:7").await?;
            }
        }
    });
    assert_eq!(log::<Many>("nodes = 2\nduration = '60s'", 0), ["1000"]);
}

#[test]
fn an_own_host_name_resolves_to_all_its_nodes() {
    app!(Named, |node| {
        if node.id.0 == 0 {
            for name in ["db:7", "DB.:7", "n2.example:7"] {
                info!("{:?}", Vec::from_iter(lookup_host(name).await?));
            }
            info!("{}", TcpStream::connect("db:7").await?.peer_addr()?);
        } else if node.id.0 == 2 {
            TcpListener::bind("n3.example:7").await?.accept().await?;
        }
    }
    fn host_names(node: sim_core::NodeId) -> Vec<String> {
        if node.0 == 0 { Vec::new() } else { vec!["Db".into(), format!("{node}.example")] }
    });
    let both = "[10.0.0.2:7, 10.0.0.3:7]";
    assert_eq!(log::<Named>("nodes = 3", 0), [both, both, "[10.0.0.2:7]", "10.0.0.3:7"]);
}

/// Logs the datagrams of the next second, in the order of the nodes.
async fn log_datagrams(socket: &UdpSocket, node: u32) {
    sleep(1_000 + 10 * u64::from(node)).await;
    let mut bytes = Vec::new();
    while socket.try_recv_buf(&mut bytes).is_ok() {}
    bytes.sort();
    info!("[{}]", String::from_utf8_lossy(&bytes));
}

#[test]
fn a_broadcast_needs_permission_and_reaches_the_sockets_on_all_addresses() {
    app!(Broadcasts, |node| {
        let socket = UdpSocket::bind(["0.0.0.0:9", "[::]:9", "n3:9"][node.id.index()]).await?;
        if node.id.0 == 0 {
            let denied = socket.send_to(b"a", "255.255.255.255:9").await.unwrap_err();
            assert_eq!(denied.kind(), ErrorKind::PermissionDenied);
            socket.set_broadcast(true)?;
            sleep(5).await;
            socket.send_to(b"b", "255.255.255.255:9").await?;
            socket.send_to(b"c", "10.255.255.255:9").await?;
        }
        log_datagrams(&socket, node.id.0).await;
    });
    assert_eq!(log::<Broadcasts>("nodes = 3", 0), ["[bc]", "[bc]", "[]"]);
    let cut = "nodes = 3\nfaults = [{ at = '0s', cut = 'n1 | n2' }]";
    assert_eq!(log::<Broadcasts>(cut, 0), ["[bc]", "[]", "[]"]);
}

#[test]
fn a_multicast_reaches_the_members_of_its_group() {
    app!(Multicasts, |node| {
        let (group, any) = (Ipv4Addr::new(239, 1, 2, 3), Ipv4Addr::UNSPECIFIED);
        let socket = UdpSocket::bind((if node.id.0 == 1 { group } else { any }, 9)).await?;
        let kind = |result: std::io::Result<()>| result.unwrap_err().kind();
        assert_eq!(kind(socket.leave_multicast_v4(group, any)), ErrorKind::AddrNotAvailable);
        assert_eq!(kind(socket.join_multicast_v4(any, any)), ErrorKind::InvalidInput);
        socket.join_multicast_v4(group, any)?;
        assert_eq!(kind(socket.join_multicast_v4(group, any)), ErrorKind::AddrInUse);
        if node.id.0 == 0 {
            for (bytes, returns, ttl) in [(b"a", true, 1), (b"b", false, 1), (b"c", true, 0)] {
                socket.set_multicast_loop_v4(returns)?;
                socket.set_multicast_ttl_v4(ttl)?;
                socket.send_to(bytes, (group, 9)).await?;
                socket.send_to(b"x", "239.9.9.9:9").await?;
            }
        } else if node.id.0 == 2 {
            socket.leave_multicast_v4(group, any)?;
        }
        log_datagrams(&socket, node.id.0).await;
    });
    assert_eq!(log::<Multicasts>("nodes = 3", 0), ["[ac]", "[ab]", "[]"]);
}

#[test]
fn a_closed_port_refuses_a_datagram_unless_its_machine_is_dead() {
    app!(Asks, |node| {
        if node.id.0 == 1 {
            let socket = UdpSocket::bind("0.0.0.0:0").await?;
            socket.connect("n1:9").await?;
            for _ in 0..2 {
                socket.send(b"x").await?;
                sleep(1_500).await;
                info!("{:?}", socket.take_error()?.map(|error| error.kind()));
            }
        }
    });
    let after = |disk| {
        let crash = format!("{{ at = '1s', crash = {{ nodes = 'n1', disk = '{disk}' }} }}");
        log::<Asks>(&format!("nodes = 2\nfaults = [{crash}]"), 0)
    };
    assert_eq!(after("kept"), ["Some(ConnectionRefused)"; 2]);
    assert_eq!(after("synced"), ["Some(ConnectionRefused)", "None"]);
}

#[test]
fn the_loopback_address_and_the_address_of_the_machine_are_separate() {
    app!(Separate, |node| {
        if node.id.0 == 0 {
            let _both = (TcpListener::bind("n1:7").await?, TcpListener::bind("localhost:8").await?);
            for to in ["localhost:7", "n1:8"] {
                info!("{:?}", TcpStream::connect(to).await.unwrap_err().kind());
            }
            info!("{}", TcpStream::connect("n1:7").await?.peer_addr()?);
            let socket = UdpSocket::bind("localhost:0").await?;
            info!("{:?}", socket.send_to(b"x", "n2:9").await.unwrap_err().kind());
        }
    });
    let refused = "ConnectionRefused";
    assert_eq!(log::<Separate>("nodes = 2", 0), [refused, refused, "10.0.0.1:7", "InvalidInput"]);
}

#[test]
fn keepalive_notices_a_restart_after_two_hours() {
    app!(Idles, |node| {
        if node.id.0 == 0 {
            let _stream = TcpListener::bind("0.0.0.0:7").await?.accept().await?;
            sleep(60_000).await;
        } else {
            let (socket, start) = (TcpSocket::new_v4()?, Instant::now());
            socket.set_keepalive(true)?;
            let error = socket.connect("10.0.0.1:7".parse()?).await?.read_u8().await.unwrap_err();
            info!("{:?} after {} s", error.kind(), start.elapsed().as_secs());
        }
    });
    let crash = "nodes = 2\nduration = '7300s'\nfaults = [{ at = '1s', crash = 'n1', for = '1s' }]";
    assert_eq!(log::<Idles>(crash, 0), ["ConnectionReset after 7200 s"]);
}

#[test]
fn sockets_and_files_keep_their_auto_traits() {
    use std::panic::{RefUnwindSafe, UnwindSafe};
    use tokio_adapter::{fs, net::tcp};
    fn check<T: Send + Sync + Unpin + UnwindSafe + RefUnwindSafe>() {}
    check::<(TcpListener, TcpSocket, TcpStream, UdpSocket, tcp::ReuniteError)>();
    check::<(fs::File, fs::OpenOptions, fs::ReadDir, fs::DirEntry)>();
    fn _futures(
        udp: &UdpSocket,
        tcp: &TcpStream,
        file: &fs::File,
        buf: &mut [u8],
    ) -> impl Send + Sync {
        let sockets = (TcpStream::connect(""), tcp.readable(), udp.recv(buf), udp.send(b""));
        (sockets, file.sync_all(), file.metadata(), file.try_clone(), fs::copy("", ""))
    }
}
