# Generated from the manual by `make update`.
wait znode /worker
restart all --rolling --set maxClientCnxns=10
assert leader-changes '<=' 1
while running; do sleep 0.1; done
assert znode /progress = 100
