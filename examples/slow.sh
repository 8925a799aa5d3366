# Generated from the manual by `make update`.
wait znode /worker
slow-clients all --delay 50ms --jitter 10ms --for 500ms
while running; do sleep 0.1; done
assert znode /progress = 100
