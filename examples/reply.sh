# Generated from the manual by `make update`.
needs_zkserver drop-reply
drop-reply --no-wait --path /progress
python3 worker.py
assert znode /progress = 100
