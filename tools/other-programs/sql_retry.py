"""The retry loop of docs/flight.md survives conflicts at a statement and at commit(). flight.py runs this."""

import os
import pathlib
import re

from adbc_driver_flightsql import dbapi

ADDRESS = "grpc://127.0.0.1:50052"
manual = (pathlib.Path(os.environ["KHONSU_ROOT"]) / "docs/flight.md").read_text()
example = {}
(loop,) = [code for code in re.findall(r"```python\n(.*?)```", manual, re.S) if "def transact" in code]
exec(loop.split("def visit")[0], example)

with dbapi.connect(ADDRESS, autocommit=True) as other, other.cursor() as rival:
    rival.execute("create or replace table tally (id int primary key, n int)")
    rival.execute("insert into tally values (1, 0)")
    reached = []

    def add_ten(cursor):
        reached.append("read")
        cursor.execute("select n from tally where id = 1")
        (n,) = cursor.fetchone()
        if reached.count("read") == 1:
            rival.execute("update tally set n = n + 1 where id = 1")
        cursor.execute("update tally set n = ? where id = 1", (n + 10,))
        reached.append("written")
        # After the last statement, only commit() can report this conflict.
        if reached.count("read") == 2:
            rival.execute("update tally set n = n + 1 where id = 1")

    example["transact"](ADDRESS, add_ten)
    assert reached == ["read", "read", "written", "read", "written"], reached
    rival.execute("select n from tally")
    assert rival.fetchall() == [(12,)]

    def fail(cursor):
        reached.append("failed")
        cursor.execute("insert into tally values (1, 0)")

    try:
        example["transact"](ADDRESS, fail)
        raise AssertionError("The duplicate was accepted")
    except dbapi.Error as error:
        assert "KHONSU_CONSTRAINT_VIOLATED" in str(error) and reached.count("failed") == 1
    rival.execute("drop table tally")
