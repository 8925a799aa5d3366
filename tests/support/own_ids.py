"""Configurations of a user whose servers have any ids."""
import pathlib

from ensemble import ports


def write(folder, ids, settings=""):
    """Writes conf/zooN.cfg for each id, with the dataDir dN. Returns the folder of the files."""
    conf = pathlib.Path(folder, "conf")
    conf.mkdir()
    servers = "".join(f"server.{i}=127.0.0.1:{ports.take()}:{ports.take()}\n" for i in ids)
    common = "tickTime=2000\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false\n"
    for i in ids:
        (conf / f"zoo{i}.cfg").write_text(f"{common}dataDir=d{i}\nclientPort={ports.take()}\n{servers}{settings}")
    return str(conf)
