#!/usr/bin/env python3
"""A saga on Temporal: charge an order, and ship it, or else cancel it. `POST /order/ID` starts one.

With REFUND=if-charged, it refunds only a charge that it knows to have succeeded.
"""

import asyncio
import os
from datetime import timedelta

from temporalio import activity, workflow
from temporalio.client import Client
from temporalio.common import RetryPolicy
from temporalio.exceptions import ActivityError
from temporalio.worker import UnsandboxedWorkflowRunner, Worker

ALWAYS_REFUNDS = os.environ["REFUND"] != "if-charged"
SECOND = timedelta(seconds=1)


@activity.defn
async def call(path: str) -> None:
    reader, writer = await asyncio.wait_for(asyncio.open_connection("ledger", 80), 1)
    try:
        writer.write(f"POST /{path} HTTP/1.0\r\n\r\n".encode())
        if b" 200 " not in await asyncio.wait_for(reader.readline(), 1):
            raise ConnectionError(path)
    finally:
        writer.close()


async def step(path: str, attempts: int) -> None:
    """Calls the ledger. With 0 attempts, Temporal tries until the call succeeds."""
    policy = RetryPolicy(initial_interval=SECOND / 5, maximum_interval=SECOND, maximum_attempts=attempts)
    await workflow.execute_activity(call, path, start_to_close_timeout=2 * SECOND, retry_policy=policy)


@workflow.defn
class Order:
    @workflow.run
    async def run(self, order: str) -> None:
        try:
            await step(f"charge/{order}", attempts=2)
        except ActivityError:
            # A charge that has timed out may have taken effect.
            if ALWAYS_REFUNDS:
                await step(f"refund/{order}", attempts=0)
            await step(f"cancel/{order}", attempts=0)
        else:
            await step(f"ship/{order}", attempts=0)


async def main() -> None:
    client = await Client.connect("temporal:7233")

    async def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        order = (await reader.readuntil(b"\r\n\r\n")).split()[1].decode().rpartition("/")[2]
        try:
            await client.start_workflow(Order.run, order, id=order, task_queue="orders", rpc_timeout=2 * SECOND)
            print(f"accepted order {order}", flush=True)
            writer.write(b"HTTP/1.0 200 OK\r\n\r\n")
        finally:
            writer.close()

    await asyncio.start_server(accept, "0.0.0.0", 80)
    runner = UnsandboxedWorkflowRunner()
    await Worker(client, task_queue="orders", workflows=[Order], activities=[call], workflow_runner=runner).run()


asyncio.run(main())
