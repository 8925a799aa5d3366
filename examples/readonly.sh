# Generated from the manual by `make update`.
kill 2,3
wait read-only 1
cli -r ls /
