#!/bin/sh
# Reports the C tests as skipped in a build without Check.
echo '1..0 # SKIP the C tests need the library Check, release 0.13 or later'
exit 77
