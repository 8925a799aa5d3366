# Generated from the manual by `make update`.
drop-reply --no-wait --path /progress
python3 worker.py
assert znode /progress = 100
