"""Takes the last name of a listing for the newest snapshot."""

from disk import decode, numbered_files, recover, replace
from loads import saved_set
from net import RIGHT, serve

names = numbered_files()
if RIGHT:
    names.sort()
items = decode(recover(names[-1])) if names else []
serve(saved_set(items, lambda data: replace(f"{len(items):06}", data)))
