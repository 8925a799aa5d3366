# Generated from the manual by `make update`.
wait znode /worker
kill leader
wait serving
assert leader-changes = 1
assert outage '<' 5s
while running; do sleep 0.1; done
assert znode /progress = 100
