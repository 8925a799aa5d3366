# Generated from the manual by `make update`.
wait znode /worker
isolate leader
assert leader-changes '>=' 1
heal
while running; do sleep 0.1; done
assert znode /progress = 100
