"""pandas and Polars create, append, replace and read a table of 100 MB. flight.py runs this against its node."""

import numpy as np
import pandas as pd
import polars as pl
from adbc_driver_flightsql import dbapi

ROWS = 2_500_000
columns = {name: np.arange(ROWS) + i for i, name in enumerate(["id", "a", "b", "c", "d"])}

# The driver sends a frame as one message, and by default refuses to send more than 16 MiB.
OPTIONS = {"adbc.flight.sql.client_option.with_max_msg_size": str(2**28)}

with dbapi.connect("grpc://127.0.0.1:50052", db_kwargs=OPTIONS, autocommit=True) as node:
    frame = pd.DataFrame(columns)
    frame[:10].to_sql("of_pandas", node, index=False)
    frame[: ROWS // 2].to_sql("of_pandas", node, index=False, if_exists="replace")
    frame[ROWS // 2 :].to_sql("of_pandas", node, index=False, if_exists="append")
    assert pd.read_sql("select * from of_pandas", node).equals(frame)

    frame = pl.DataFrame(columns)
    frame[:10].write_database("of_polars", node)
    frame[: ROWS // 2].write_database("of_polars", node, if_table_exists="replace")
    frame[ROWS // 2 :].write_database("of_polars", node, if_table_exists="append")
    assert pl.read_database("select * from of_polars", node).equals(frame)

    # Two kinds of dictionary, whose metadata the Go driver writes with shared vtables.
    kinds = {"city": pl.Series(["x"], dtype=pl.Categorical), "size": pl.Series(["S"], dtype=pl.Enum(["S", "L"]))}
    pl.DataFrame(kinds).with_columns(note=pl.lit("a view")).write_database("kinds", node)

    with node.cursor() as cursor:
        for name in ("of_pandas", "of_polars"):
            cursor.execute(f"drop table {name}")
        cursor.execute("create table lines (no int, position int, seen timestamp, primary key (no, position))")
        cursor.execute("insert into lines values (1, 2, null) returning position")
        assert cursor.fetchall() == [(2,)]
