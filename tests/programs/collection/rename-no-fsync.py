"""Renames a new file into place without a sync of its data."""

from disk import decode, recover, replace
from loads import saved_set
from net import RIGHT, serve

serve(saved_set(decode(recover("set")), lambda data: replace("set", data, sync=RIGHT)))
