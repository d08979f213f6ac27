"""Writes t.sqlite and t.sqlite-wal with the real SQLite, for sqlite_test.go."""
import shutil
import sqlite3
import tempfile

with tempfile.TemporaryDirectory() as folder:
    db = sqlite3.connect(folder + "/t.sqlite", isolation_level=None)
    db.executescript("PRAGMA page_size=512; PRAGMA journal_mode=WAL; CREATE TABLE t(a, b)")
    db.execute("BEGIN")
    db.executemany("INSERT INTO t VALUES(?, ?)", [("é" * 30 * i, (-7) ** i) for i in range(22)])
    db.execute("COMMIT")
    db.execute("PRAGMA wal_checkpoint(RESTART)")  # old frames stay behind the new ones
    db.executescript("DELETE FROM t WHERE b = -7; INSERT INTO t VALUES(NULL, 0.5)")
    db.execute("INSERT INTO t VALUES(zeroblob(1000), 0)")
    for name in "t.sqlite", "t.sqlite-wal":
        shutil.copy(folder + "/" + name, name)
