# Generated from the manual by `make update`.
wait znode /worker
drop-name 1
restart all --rolling --new-address
heal
while running; do sleep 0.1; done
assert znode /progress = 100
