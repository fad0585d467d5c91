//! Listeners, streams and their halves.

use super::net::{TcpListener, TcpSocket, TcpStream, lookup_host};
use crate::record::{note, observe, status, waits};
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::io::{ErrorKind, IoSlice, IoSliceMut, Result};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use tokio::io::{AsyncReadExt, AsyncWriteExt, Interest, ReadBuf};

sequences! {
    loopback_addresses ipv6_addresses ipv6_listener_takes_both_versions refused error_number half_close
    read_after_reset write_after_reset state_after_reset write_after_close data_before_reset zero_linger bind_twice
    lists_of_addresses invalid_ports listener_dropped listen_again time_wait distinct_ports backlog small_reads
    empty_buffers full_window stream_readiness accepted_stream_is_ready short_read_ends_readiness own_operations
    borrowed_halves write_half_dropped write_half_forgotten reunite connect_from_an_address shared_ports
    one_of_two_listeners_dropped socket_options inherited_options
}

const FREE: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);
const BOTH: Interest = Interest::READABLE.add(Interest::WRITABLE);

async fn listen() -> Result<(TcpListener, SocketAddr)> {
    let listener = TcpListener::bind(FREE).await?;
    listener.local_addr().map(|address| (listener, address))
}

/// A socket that does not listen. Its port refuses connections, and no other process can take it.
fn bound(
    address: SocketAddr,
    [reuseaddr, reuseport]: [bool; 2],
) -> Result<(TcpSocket, SocketAddr)> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(reuseaddr)?;
    socket.set_reuseport(reuseport)?;
    socket.bind(address)?;
    socket.local_addr().map(|address| (socket, address))
}

async fn pair() -> Result<(TcpStream, TcpStream)> {
    let (listener, to) = listen().await?;
    Ok((TcpStream::connect(to).await?, listener.accept().await?.0))
}

/// Drops the second stream with an unread byte, and returns the first.
async fn reset((mut a, b): (TcpStream, TcpStream)) -> Result<TcpStream> {
    a.write_all(b"x").await?;
    b.peek(&mut [0]).await?;
    drop(b);
    a.ready(Interest::ERROR).await?;
    Ok(a)
}

async fn addresses(listener: &TcpListener, ip: &str) -> Result<()> {
    let a = TcpStream::connect((ip, listener.local_addr()?.port())).await?;
    let (b, from) = listener.accept().await?;
    note(
        [a.local_addr()?, a.peer_addr()?, b.local_addr()?, b.peer_addr()?, from].map(|it| it.ip()),
    );
    note(from.port() == a.local_addr()?.port());
    Ok(())
}

async fn loopback_addresses() -> Result<()> {
    for ip in ["127.0.0.1", "127.0.0.2"] {
        addresses(&TcpListener::bind((ip, 0)).await?, ip).await?;
    }
    Ok(())
}

async fn ipv6_addresses() -> Result<()> {
    addresses(&TcpListener::bind("[::1]:0").await?, "::1").await?;
    addresses(&listen().await?.0, "::ffff:127.0.0.1").await?;
    status(TcpSocket::new_v6()?.bind(FREE));
    Ok(())
}

async fn ipv6_listener_takes_both_versions() -> Result<()> {
    let listener = TcpListener::bind("[::]:0").await?;
    addresses(&listener, "::1").await?;
    addresses(&listener, "127.0.0.1").await?;
    status(TcpListener::bind(("127.0.0.1", listener.local_addr()?.port())).await);
    Ok(())
}

async fn refused() -> Result<()> {
    let (_socket, closed) = bound(FREE, [false; 2])?;
    status(TcpStream::connect(closed).await);
    Ok(())
}

async fn error_number() -> Result<()> {
    let (_socket, closed) = bound(FREE, [false; 2])?;
    note(TcpStream::connect(closed).await.unwrap_err().raw_os_error());
    Ok(())
}

async fn half_close() -> Result<()> {
    let (mut a, mut b) = pair().await?;
    a.shutdown().await?;
    observe(b.read(&mut [0]).await);
    b.write_all(b"x").await?;
    observe(a.read(&mut [0]).await);
    observe(a.write(b"x").await);
    observe(a.shutdown().await);
    status(a.peer_addr());
    drop(b);
    observe(a.read(&mut [0]).await);
    status(a.peer_addr());
    Ok(())
}

async fn read_after_reset() -> Result<()> {
    let mut a = reset(pair().await?).await?;
    observe(a.read(&mut [0]).await);
    observe(a.read(&mut [0]).await);
    observe(a.write(b"x").await);
    Ok(())
}

async fn write_after_reset() -> Result<()> {
    let mut a = reset(pair().await?).await?;
    observe(a.write(b"x").await);
    observe(a.write(b"x").await);
    observe(a.read(&mut [0]).await);
    Ok(())
}

async fn state_after_reset() -> Result<()> {
    let mut a = reset(pair().await?).await?;
    observe(a.ready(BOTH | Interest::ERROR).await);
    status(a.peer_addr());
    status(a.local_addr());
    observe(a.shutdown().await);
    note(a.take_error()?.map(|error| error.kind()));
    note(a.take_error()?.map(|error| error.kind()));
    observe(a.read(&mut [0]).await);
    Ok(())
}

async fn write_after_close() -> Result<()> {
    let (mut a, _) = pair().await?;
    observe(a.read(&mut [0]).await);
    observe(a.write(b"x").await);
    a.ready(Interest::ERROR).await?;
    observe(a.write(b"x").await);
    observe(a.read(&mut [0]).await);
    Ok(())
}

async fn data_before_reset() -> Result<()> {
    let (a, mut b) = pair().await?;
    b.write_all(b"x").await?;
    a.peek(&mut [0]).await?;
    let mut a = reset((a, b)).await?;
    observe(a.read(&mut [0]).await);
    observe(a.read(&mut [0]).await);
    Ok(())
}

async fn zero_linger() -> Result<()> {
    let (mut a, b) = pair().await?;
    observe(b.linger());
    b.set_zero_linger()?;
    observe(b.linger());
    drop(b);
    observe(a.read(&mut [0]).await);
    Ok(())
}

async fn bind_twice() -> Result<()> {
    let (_listener, to) = listen().await?;
    status(TcpListener::bind(to).await);
    status(TcpListener::bind(("127.0.0.2", to.port())).await);
    Ok(())
}

async fn lists_of_addresses() -> Result<()> {
    let (_listener, to) = listen().await?;
    let (_socket, closed) = bound(FREE, [false; 2])?;
    status(TcpStream::connect(&[closed, to][..]).await);
    status(TcpStream::connect(&[to][..0]).await);
    status(TcpListener::bind(&[to, FREE][..]).await);
    note(lookup_host(&[closed, to][..]).await?.count());
    Ok(())
}

async fn invalid_ports() -> Result<()> {
    status(TcpListener::bind("127.0.0.1").await);
    status(TcpListener::bind("127.0.0.1:99999").await);
    Ok(())
}

async fn listener_dropped() -> Result<()> {
    let (listener, to) = listen().await?;
    let mut a = TcpStream::connect(to).await?;
    drop(listener);
    a.write_all(b"x").await.ok();
    note(a.read_u8().await.is_err());
    Ok(())
}

async fn listen_again() -> Result<()> {
    let (listener, to) = listen().await?;
    let _both = (TcpStream::connect(to).await?, listener.accept().await?);
    drop(listener);
    status(bound(to, [false; 2]));
    status(TcpListener::bind(to).await);
    Ok(())
}

async fn time_wait() -> Result<()> {
    let (listener, to) = listen().await?;
    let mut a = TcpStream::connect(to).await?;
    listener.accept().await?;
    observe(a.read(&mut [0]).await);
    drop((a, listener));
    status(bound(to, [false; 2]));
    Ok(())
}

async fn distinct_ports() -> Result<()> {
    let (listener, to) = listen().await?;
    let mut open = BTreeMap::new();
    for _ in 0..300 {
        let (a, (b, from)) = (TcpStream::connect(to).await?, listener.accept().await?);
        open.insert(from, (a, b));
    }
    note(open.len());
    Ok(())
}

async fn backlog() -> Result<()> {
    for (listener, limit) in [(listen().await?.0, 128), (bound(FREE, [false; 2])?.0.listen(2)?, 2)]
    {
        let (to, mut open) = (listener.local_addr()?, Vec::new());
        for _ in 0..=limit {
            open.push(TcpStream::connect(to).await?);
        }
        waits(TcpStream::connect(to)).await;
        listener.accept().await?;
        status(TcpStream::connect(to).await);
    }
    Ok(())
}

async fn small_reads() -> Result<()> {
    let (mut a, mut b) = pair().await?;
    observe(a.try_read(&mut [0]));
    b.write_all(b"abc").await?;
    observe(a.peek(&mut [0]).await);
    observe(a.read_u8().await);
    observe(a.read_u16().await);
    waits(a.read_u8()).await;
    Ok(())
}

async fn empty_buffers() -> Result<()> {
    let (mut a, _b) = pair().await?;
    observe(a.write(b"").await);
    waits(a.read(&mut [])).await;
    Ok(())
}

async fn full_window() -> Result<()> {
    let (mut a, mut b) = pair().await?;
    let (mut bytes, mut sum) = (vec![0; 1 << 16], 0);
    while let Ok(count) = a.try_write(&bytes).inspect_err(|error| note(error.kind())) {
        sum += count;
    }
    while sum > 0 {
        sum -= b.read(&mut bytes).await?;
    }
    observe(poll_fn(|cx| a.poll_write_ready(cx)).await);
    observe(a.write(b"x").await);
    Ok(())
}

async fn stream_readiness() -> Result<()> {
    let (a, mut b) = pair().await?;
    observe(a.ready(BOTH).await);
    waits(a.readable()).await;
    b.write_all(b"x").await?;
    observe(poll_fn(|cx| a.poll_read_ready(cx)).await);
    for _ in 0..2 {
        observe(a.try_read(&mut [0; 4]));
        observe(a.ready(BOTH).await);
    }
    drop(b);
    a.readable().await?;
    observe(a.ready(BOTH).await);
    Ok(())
}

async fn accepted_stream_is_ready() -> Result<()> {
    let (_a, b) = pair().await?;
    observe(b.ready(BOTH).await);
    observe(b.try_read(&mut [0]));
    waits(b.readable()).await;
    Ok(())
}

async fn short_read_ends_readiness() -> Result<()> {
    let (mut a, mut b) = pair().await?;
    b.write_all(b"x").await?;
    observe(a.read(&mut [0; 4]).await);
    waits(a.readable()).await;
    Ok(())
}

async fn own_operations() -> Result<()> {
    let (a, mut b) = pair().await?;
    observe(a.try_io(Interest::READABLE, || Ok(1)));
    observe(a.try_io(Interest::WRITABLE, || Ok(2)));
    b.write_all(b"x").await?;
    observe(a.async_io(Interest::READABLE, || Ok(3)).await);
    waits(a.async_io::<()>(Interest::READABLE, || Err(ErrorKind::WouldBlock.into()))).await;
    b.write_all(b"y").await?;
    observe(a.readable().await);
    Ok(())
}

async fn borrowed_halves() -> Result<()> {
    let (mut a, mut b) = pair().await?;
    let (writer, mut reader, mut bytes) = (a.split().1, b.split().0, Vec::new());
    writer.writable().await?;
    observe(writer.try_write_vectored(&[IoSlice::new(b"a"), IoSlice::new(b"bc")]));
    observe(reader.peek(&mut [0]).await);
    observe(poll_fn(|cx| reader.poll_peek(cx, &mut ReadBuf::new(&mut [0]))).await);
    observe(reader.ready(Interest::READABLE).await);
    observe(reader.try_read_vectored(&mut [IoSliceMut::new(&mut []), IoSliceMut::new(&mut [0])]));
    observe(reader.try_read(&mut [0]));
    observe(reader.try_read_buf(&mut bytes));
    observe(reader.try_read_buf(&mut bytes));
    note(bytes);
    Ok(())
}

async fn write_half_dropped() -> Result<()> {
    let (mut a, b) = pair().await?;
    let (mut reader, _) = b.into_split();
    observe(a.read(&mut [0]).await);
    observe(a.write(b"x").await);
    observe(reader.read_u8().await);
    Ok(())
}

async fn write_half_forgotten() -> Result<()> {
    let (mut a, b) = pair().await?;
    let (reader, writer) = b.into_split();
    writer.forget();
    waits(a.read_u8()).await;
    drop(reader);
    observe(a.read(&mut [0]).await);
    Ok(())
}

async fn reunite() -> Result<()> {
    let (a, b) = pair().await?;
    let (a, b) = (a.into_split(), b.into_split());
    let wrong = a.0.reunite(b.1).unwrap_err();
    let (mut a, mut b) = (wrong.0.reunite(a.1).unwrap(), wrong.1.reunite(b.0).unwrap());
    observe(a.write(b"x").await);
    observe(b.read_u8().await);
    Ok(())
}

async fn connect_from_an_address() -> Result<()> {
    let (listener, to) = listen().await?;
    let (socket, own) = bound(([127, 0, 0, 3], 0).into(), [true, false])?;
    status(socket.bind(FREE));
    let _a = socket.connect(to).await?;
    let (_b, from) = listener.accept().await?;
    note(from == own);
    status(bound(own, [false; 2]));
    status(bound(own, [true, false])?.0.connect(to).await);
    Ok(())
}

async fn shared_ports() -> Result<()> {
    let all = [[false, false], [true, false], [false, true], [true, true]];
    for (first, second) in all.into_iter().flat_map(|first| all.map(|second| (first, second))) {
        let (socket, address) = bound(([127, 0, 0, 4], 0).into(), first)?;
        let other = bound(address, second).inspect_err(|_| note("bind"));
        let _listener = socket.listen(1)?;
        status(other.and_then(|(other, _)| other.listen(1)));
    }
    Ok(())
}

async fn one_of_two_listeners_dropped() -> Result<()> {
    let (socket, to) = bound(FREE, [false, true])?;
    let (first, second) = (socket.listen(1)?, bound(to, [false, true])?.0.listen(1)?);
    drop(first);
    addresses(&second, "127.0.0.1").await?;
    Ok(())
}

async fn socket_options() -> Result<()> {
    let a = TcpSocket::new_v4()?;
    for _ in 0..2 {
        note((a.keepalive()?, a.nodelay()?, a.reuseaddr()?, a.reuseport()?, a.tos_v4()?));
        a.set_keepalive(true)?;
        a.set_nodelay(true)?;
        a.set_tos_v4(0x13)?;
    }
    a.set_send_buffer_size(10_000)?;
    a.set_recv_buffer_size(20_000)?;
    note((a.send_buffer_size()?, a.recv_buffer_size()?, a.local_addr()?, a.device()?));
    note(a.take_error()?.map(|error| error.kind()));
    Ok(())
}

async fn inherited_options() -> Result<()> {
    let (socket, to) = bound(FREE, [false; 2])?;
    socket.set_nodelay(true)?;
    let listener = socket.listen(1)?;
    for ttl in [0, 256, 9] {
        observe(listener.set_ttl(ttl));
    }
    observe(listener.take_error());
    for stream in [TcpStream::connect(to).await?, listener.accept().await?.0] {
        note((stream.nodelay()?, stream.ttl()?));
        // Linux also changes this option by itself, so only a value that was just set is certain.
        stream.set_quickack(false)?;
        observe(stream.quickack());
    }
    Ok(())
}
