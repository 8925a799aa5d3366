"""The releases of Apache ZooKeeper that zkserver is compared with. docs/apache/releases.md lists the steps for the next one."""
import os

REFERENCE = "3.10.0"  # all comparisons and mixed ensembles, unless $APACHE names another release
PREVIOUS = "3.9.6"  # the same in the slow ring, and members beside those of REFERENCE


def cache_folder():
    """Returns the folder in which the launcher stores releases of Apache ZooKeeper."""
    return os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "pseudo-cluster")
