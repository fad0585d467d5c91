"""Listens without SO_REUSEADDR, so it cannot start again soon after a kill."""

from loads import logged_set
from net import RIGHT, serve

serve(logged_set(), reuse_address=RIGHT)
