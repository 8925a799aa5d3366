# Generated from the manual by `make update`.
sessions --mark work
python3 worker.py
assert requests since:work /progress type:set = 100
