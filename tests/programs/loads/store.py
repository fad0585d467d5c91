"""A small server with a queue and a bank. Its arguments switch on features and planted bugs."""

import json
import os
import socket
import sys
import time

FLAGS = sys.argv[1:]
# A job without an acknowledgement comes again after this many seconds.
LEASE = 1_000 if "never-redelivers" in FLAGS else 1


class Store:
    def __init__(self) -> None:
        # For each job: when it can be delivered.
        self.jobs: dict[str, float] = {}
        self.balances = [100] * 5
        if os.path.exists("state"):
            with open("state") as file:
                self.jobs, self.balances = json.load(file)

    def save(self) -> None:
        if "no-sync" in FLAGS:
            return
        with open("new", "w") as file:
            print(json.dumps([self.jobs, self.balances]), file=file, flush=True)
            os.fsync(file.fileno())
        os.rename("new", "state")
        # POSIX keeps the new name only after a sync of its folder.
        folder = os.open(".", os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)

    def enqueue(self, job: int) -> None:
        if not ("drops" in FLAGS and job == 3):
            self.jobs[str(job)] = time.time() + (5 if "late" in FLAGS else 0)
        if "invents" in FLAGS and job == 3:
            self.jobs["-7"] = 0
        self.save()

    def dequeue(self) -> str | None:
        job = next((job for job, due in self.jobs.items() if due <= time.time()), None)
        if job is None:
            return None
        if "slow" in FLAGS:
            time.sleep(0.3)
        if "acks" in FLAGS or (job == "3" and happens_once("repeats")):
            self.jobs[job] = time.time() + LEASE
        else:
            del self.jobs[job]
        self.save()
        if job == "5" and happens_once("loses-reply"):
            raise ConnectionResetError
        return job

    def ack(self, job: int) -> None:
        if "refuses-acks" in FLAGS or happens_once("loses-ack"):
            raise ConnectionResetError
        self.jobs.pop(str(job), None)
        self.save()

    def transfer(self, source: int, target: int, amount: int) -> bool:
        if "declines" in FLAGS or (self.balances[source] < amount and "overdraws" not in FLAGS):
            return False
        self.balances[source] -= amount
        if "saves-half" in FLAGS:
            self.save()
        self.balances[target] += amount
        if "saves-half" not in FLAGS:
            self.save()
        return True

    def read(self) -> list[int]:
        return self.balances


def happens_once(flag: str) -> bool:
    if is_set := flag in FLAGS:
        FLAGS.remove(flag)
    return is_set


store = Store()
with socket.create_server(("0.0.0.0", 7000)) as server:
    while True:
        try:
            with server.accept()[0] as link:
                link.settimeout(0.2)
                name, *arguments = json.loads(link.makefile().readline())
                link.sendall(json.dumps(getattr(store, name)(*arguments)).encode())
        except (OSError, json.JSONDecodeError) as error:
            print(repr(error))
