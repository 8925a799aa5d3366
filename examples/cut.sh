# Generated from the manual by `make update`.
wait znode /worker
drop-clients --cut --owner /worker
wait znode /worker = absent
heal
while running; do sleep 0.1; done
assert znode /progress = 100
