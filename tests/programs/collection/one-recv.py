"""Takes the result of one recv for one request, which has 4000 bytes."""

from loads import logged_set
from net import RIGHT, lines, serve


def chunks(conn):
    while data := conn.recv(65536):
        yield data


serve(logged_set(), receive=lines if RIGHT else chunks)
