//! UDP sockets. Broadcast and multicast would leave the machine, so only the simulation tests them.

use super::net::UdpSocket;
use crate::record::{note, observe, status, waits};
use std::future::poll_fn;
use std::io::Result;
use std::time::Duration;
use tokio::io::{Interest, ReadBuf};

sequences! {
    senders ipv6_senders ipv6_limits ipv6_target_of_ipv4 port_taken refusal_ends_send refusal_ends_recv
    refusal_is_taken no_refusal_without_connect sizes socket_errors_without_a_kind short_buffer full_buffer peeks
    growing_buffers datagram_readiness try_before_readiness datagram_options
}

async fn bind() -> Result<UdpSocket> {
    UdpSocket::bind("127.0.0.1:0").await
}

/// The first socket is connected to the second.
async fn pair() -> Result<(UdpSocket, UdpSocket)> {
    let (a, b) = (bind().await?, bind().await?);
    a.connect(b.local_addr()?).await?;
    Ok((a, b))
}

/// The second socket refuses the first, like a closed port that no other process can take.
async fn refused() -> Result<(UdpSocket, UdpSocket)> {
    let (a, b) = pair().await?;
    b.connect(b.local_addr()?).await?;
    a.send(b"x").await?;
    a.ready(Interest::ERROR).await?;
    Ok((a, b))
}

async fn sender(from: &str, bound: &str, to: &str) -> Result<()> {
    let (a, b) = (UdpSocket::bind((from, 0)).await?, UdpSocket::bind((bound, 0)).await?);
    a.connect((to, b.local_addr()?.port())).await?;
    a.send(b"x").await?;
    let from = b.recv_from(&mut [0]).await?.1;
    note([from, a.local_addr()?, a.peer_addr()?].map(|it| it.ip()));
    b.send_to(b"y", from).await?;
    observe(a.recv(&mut [0]).await);
    Ok(())
}

async fn senders() -> Result<()> {
    for from in ["127.0.0.1", "127.0.0.2", "0.0.0.0"] {
        sender(from, "127.0.0.3", "127.0.0.3").await?;
    }
    Ok(())
}

async fn ipv6_senders() -> Result<()> {
    sender("::1", "::1", "::1").await?;
    sender("127.0.0.1", "::", "127.0.0.1").await?;
    sender("::", "127.0.0.1", "127.0.0.1").await?;
    Ok(())
}

async fn ipv6_limits() -> Result<()> {
    let (a, b) = (UdpSocket::bind("[::1]:0").await?, bind().await?);
    observe(a.send_to(b"x", b.local_addr()?).await);
    for size in [65_527, 65_528] {
        note(a.send_to(&vec![0; size], a.local_addr()?).await.ok());
    }
    a.set_tclass_v6(7)?;
    note((a.tclass_v6()?, a.multicast_loop_v6()?));
    Ok(())
}

async fn ipv6_target_of_ipv4() -> Result<()> {
    let b = UdpSocket::bind("[::1]:0").await?;
    observe(bind().await?.send_to(b"x", b.local_addr()?).await);
    Ok(())
}

async fn port_taken() -> Result<()> {
    let a = bind().await?;
    let taken = a.local_addr()?;
    status(UdpSocket::bind(taken).await);
    status(UdpSocket::bind(&[taken, ([127, 0, 0, 2], taken.port()).into()][..]).await);
    Ok(())
}

async fn refusal_ends_send() -> Result<()> {
    let (a, _b) = refused().await?;
    observe(a.send(b"x").await);
    note(a.take_error()?.map(|error| error.kind()));
    observe(a.send(b"x").await);
    Ok(())
}

async fn refusal_ends_recv() -> Result<()> {
    let (a, _b) = refused().await?;
    observe(a.try_recv(&mut [0]));
    waits(a.readable()).await;
    waits(poll_fn(|cx| a.poll_peek_sender(cx))).await;
    observe(a.recv(&mut [0]).await);
    waits(a.recv(&mut [0])).await;
    Ok(())
}

async fn refusal_is_taken() -> Result<()> {
    let (a, _b) = refused().await?;
    note(a.take_error()?.map(|error| error.kind()));
    note(a.take_error()?.map(|error| error.kind()));
    Ok(())
}

async fn no_refusal_without_connect() -> Result<()> {
    let (a, (b, _peer)) = (bind().await?, pair().await?);
    observe(a.send_to(b"x", b.local_addr()?).await);
    waits(b.recv(&mut [0])).await;
    note(a.take_error()?.map(|error| error.kind()));
    status(a.peer_addr());
    Ok(())
}

async fn sizes() -> Result<()> {
    let (a, b) = pair().await?;
    for size in [0, 65_507] {
        observe(a.send(&vec![0; size]).await);
        observe(b.recv(&mut vec![0; 70_000]).await);
    }
    Ok(())
}

async fn socket_errors_without_a_kind() -> Result<()> {
    let (a, b) = pair().await?;
    observe(a.send(&vec![0; 65_508]).await);
    observe(b.send(b"x").await);
    Ok(())
}

async fn short_buffer() -> Result<()> {
    let (a, b) = pair().await?;
    a.send(b"abcdef").await?;
    observe(b.recv(&mut [0; 2]).await);
    waits(b.recv(&mut [0; 2])).await;
    Ok(())
}

async fn full_buffer() -> Result<()> {
    let ((a, b), bytes) = (pair().await?, vec![0; 60_000]);
    for _ in 0..20 {
        a.send(&bytes).await?;
    }
    tokio::time::sleep(Duration::from_millis(20)).await;
    b.readable().await?;
    let kept = std::iter::from_fn(|| b.try_recv(&mut [0]).ok()).count();
    // Older versions of Linux keep one more.
    note(kept <= 4);
    Ok(())
}

async fn peeks() -> Result<()> {
    let ((a, b), mut bytes) = (pair().await?, [0; 4]);
    status(b.try_peek_sender());
    a.send(b"abc").await?;
    observe(b.peek(&mut bytes).await);
    observe(b.try_peek(&mut [0; 2]));
    let mut buf = ReadBuf::new(&mut bytes);
    poll_fn(|cx| b.poll_peek(cx, &mut buf)).await?;
    let senders = [
        b.peek_sender().await?,
        b.try_peek_sender()?,
        b.peek_from(&mut [0]).await?.1,
        b.try_peek_from(&mut [0])?.1,
        poll_fn(|cx| b.poll_peek_from(cx, &mut buf)).await?,
    ];
    note((senders == [a.local_addr()?; 5], buf.filled()));
    observe(b.try_recv(&mut [0; 4]));
    Ok(())
}

async fn growing_buffers() -> Result<()> {
    let ((a, b), mut bytes) = (pair().await?, Vec::with_capacity(3));
    for _ in 0..4 {
        a.send(b"ab").await?;
    }
    observe(b.recv_buf(&mut bytes).await);
    note(b.recv_buf_from(&mut bytes).await?.0);
    b.peek_sender().await?;
    observe(b.try_recv_buf(&mut bytes));
    b.peek_sender().await?;
    note((b.try_recv_buf_from(&mut bytes)?.0, bytes));
    Ok(())
}

async fn datagram_readiness() -> Result<()> {
    let (a, b) = pair().await?;
    poll_fn(|cx| a.poll_send_ready(cx)).await?;
    observe(b.try_io(Interest::READABLE, || Ok(1)));
    observe(a.try_send(b"x"));
    poll_fn(|cx| b.poll_recv_ready(cx)).await?;
    for _ in 0..2 {
        observe(b.try_recv(&mut [0]));
        observe(b.ready(Interest::READABLE | Interest::WRITABLE).await);
    }
    observe(poll_fn(|cx| a.poll_send(cx, b"y")).await);
    observe(b.async_io(Interest::READABLE, || Ok(2)).await);
    observe(poll_fn(|cx| b.poll_recv(cx, &mut ReadBuf::new(&mut [0]))).await);
    Ok(())
}

async fn try_before_readiness() -> Result<()> {
    let a = bind().await?;
    observe(a.try_send_to(b"x", a.local_addr()?));
    Ok(())
}

async fn datagram_options() -> Result<()> {
    let a = bind().await?;
    for value in [0, 255, 256, u32::MAX] {
        note((a.broadcast()?, a.multicast_loop_v4()?));
        a.set_broadcast(true)?;
        a.set_multicast_loop_v4(false)?;
        observe(a.set_ttl(value));
        observe(a.set_multicast_ttl_v4(value));
        observe(a.set_tos_v4(value));
        note((a.ttl()?, a.multicast_ttl_v4()?, a.tos_v4()?));
    }
    note(a.bind_device(Some(b"missing")).is_err());
    observe(a.bind_device(Some(b"lo")));
    observe(a.device());
    Ok(())
}
