"""Repeats the deleted stream of NATS without the simulation. Do not run it as root."""

import asyncio
import socket
import subprocess
import tempfile
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import nats


@asynccontextmanager
async def server(folder: Path) -> AsyncIterator[nats.js.JetStreamContext]:
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    settings = folder / "nats.conf"
    settings.write_text(
        f'listen: "{address}"\njetstream {{ store_dir: "{folder}", sync_interval: always }}'
    )
    process = await asyncio.create_subprocess_exec(
        "nats-server", "-c", settings, stderr=subprocess.DEVNULL
    )
    try:
        await asyncio.sleep(2)
        async with await nats.connect(address) as connection:
            yield connection.jetstream()
    finally:
        process.terminate()
        await process.wait()


async def main(folder: Path) -> None:
    async with server(folder) as jetstream:
        await jetstream.add_stream(name="orders")
        for _ in range(10):
            await jetstream.publish("orders", b"x")
    # For one start, NATS cannot create a file there, as on a disk that has just become full.
    stream = folder / "jetstream/$G/streams/orders"
    stream.chmod(0o500)
    async with server(folder):
        stream.chmod(0o700)
    async with server(folder) as jetstream:
        print((await jetstream.stream_info("orders")).state.messages, "of 10 messages are left")


with tempfile.TemporaryDirectory() as name:
    asyncio.run(main(Path(name)))
