"""Finds gaps in the log of an Apache ZooKeeper member up to 3.9.2, and distinguishes them from other differences with the member's own
files.

A follower applies committed transactions, even if it has not logged them yet. If it then loses its leader (by a crash or a timeout),
it drops the writes that its log thread has not done, keeps the tree, and joins the next leader with the zxid of the tree. The leader
sends only later transactions, so the dropped ones are never logged (ZOOKEEPER-4712). After its next start the follower lacks them.
This also happens in ensembles with only Apache members, and a leader cannot detect it.

A difference is attributed to such a gap only if its transaction is missing in the member's log, although the member has sent a higher
zxid in an election and has logged later transactions."""
import glob
import os
import re
import struct

HEADER, TXN_HEAD, EOR = 16, 12, 0x42
CLAIM = re.compile(r"New election\. My id = +\d+, proposed zxid=0x([0-9a-f]+)")


def logged(member):
    """Returns the zxids in a member's log files."""
    found = set()
    for name in glob.glob(os.path.join(member.folder, "**", "log.*"), recursive=True):
        with open(name, "rb") as f:
            data = f.read()
        at = HEADER
        while at + TXN_HEAD <= len(data):
            (length,) = struct.unpack_from(">i", data, at + 8)
            end = at + TXN_HEAD + length
            if length < 32 or end >= len(data) or data[end] != EOR:
                break
            found.add(struct.unpack_from(">q", data, at + TXN_HEAD + 12)[0])
            at = end + 1
    return found


def claimed(member):
    """Returns the zxids with which a member proposed itself in elections."""
    with open(member.log, errors="replace") as f:
        return [int(m.group(1), 16) for m in CLAIM.finditer(f.read())]


class Holes:
    """The gaps of one member, from the current state of its files."""

    def __init__(self, member):
        log, claims = logged(member), claimed(member)
        self.ranges = []
        zxids = sorted(log)
        for before, after in zip(zxids, zxids[1:], strict=False):
            last = after - 1 if after >> 32 == before >> 32 else max((c for c in claims if c >> 32 == before >> 32), default=0)
            if last > before and any(before < c and c >> 32 == before >> 32 for c in claims):
                self.ranges.append((before + 1, last))

    def has(self, zxid):
        return any(first <= zxid <= last for first, last in self.ranges)

    def after(self, zxid):
        return any(last > zxid for _, last in self.ranges)

    def unexplained(self, tree, other):
        """Returns the paths at which the member's tree, `other`, differs from `tree` for another reason, and the number of znodes that
        differ because of gaps."""
        differ = {p for p in set(tree) | set(other) if tree.get(p) != other.get(p)}
        lost = {p for p in differ if self.explains(tree.get(p), other.get(p))}
        parents = {p.rsplit("/", 1)[0] or "/" for p in lost}
        rest = [p for p in differ - lost if not (p in parents and p in tree and p in other
                                                 and self.same_but_children(tree[p], other[p]))]
        return sorted(rest), len(lost)

    def explains(self, right, own):
        """Returns whether the member missed the transaction that created, changed, or later deleted a znode."""
        if right is None:
            return self.after(own[1].czxid)
        return self.has(right[1].czxid if own is None else right[1].mzxid)

    @staticmethod
    def same_but_children(a, b):
        def rest(v):
            return v[0], v[1]._replace(cversion=0, num_children=0, pzxid=0), v[2]
        return rest(a) == rest(b)
