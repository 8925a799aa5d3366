# Generated from the manual by `make update`.
wait znode /worker
expire --owner /worker
wait znode /worker
while running; do sleep 0.1; done
assert znode /progress = 100
