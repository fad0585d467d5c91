"""Keeps its log in /dev/shm, which is memory."""

from loads import logged_set
from net import RIGHT, serve

serve(logged_set("log" if RIGHT else "/dev/shm/log"))
