"""Stores and reads the sessions of users, with a timeout for each request."""

import asyncio
import itertools

from redis.asyncio import Redis, RedisError
from splitbrain import always


async def visit(cache: Redis, user: str) -> None:
    await cache.set(user, user)
    session = await cache.get(user)
    always(session in (user, None), "each user gets their own session", {user: session})


async def main() -> None:
    cache = Redis(host="redis", decode_responses=True)
    print("working", flush=True)
    for number in itertools.count():
        try:
            await asyncio.wait_for(visit(cache, f"user-{number}"), 0.5)
        except (RedisError, OSError) as error:
            print(repr(error), flush=True)
        await asyncio.sleep(0.1)


asyncio.run(main())
