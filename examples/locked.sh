# Generated from the manual by `make update`.
pseudo-cluster cli create /orders >/dev/null
pseudo-cluster sessions --mark ready
python3 locked.py "$@"
pseudo-cluster assert writes-without-lock /orders lock:/locks/a since:ready = 0
