drop-reply --no-wait --path /progress
python3 worker.py
assert znode /progress = 100
