"""The worker of a queue. With the argument `add`, it adds a job each second instead."""

import sys
import time

from celery import Celery
from kombu.exceptions import OperationalError

app = Celery(broker="redis://redis")
# After a power cut of the broker, a connection without a timeout stays silent.
app.conf.broker_transport_options = {"socket_timeout": 5}


def send() -> None:
    print("sent mail")


task = app.task(name="send")(send)
if "add" in sys.argv:
    while True:
        try:
            task.delay()
        except OperationalError as error:
            print("error:", error)
        time.sleep(1)
else:
    app.worker_main(["worker", "--concurrency=1", "--loglevel=INFO"])
