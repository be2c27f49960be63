"""Writes datasets with pandas, Polars and DuckDB, imports and exports them, and compares the frames.

    python3 tools/other-programs/round_trip.py

Without these packages it installs them into a temporary environment first.
"""

import datetime
import decimal
import importlib.util
import os
import pathlib
import subprocess
import sys
import tempfile

from flight import KHONSU, python

ROWS = 300
CITIES = ["New York", "São Paulo", "a/b=c 100%", None]


def khonsu(*arguments):
    done = subprocess.run([*KHONSU, *arguments, "--dir", "store"], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr


def through_khonsu(source, *options):
    """Imports the source under several keys, and exports it as one Parquet file."""
    khonsu("import", source, "--prefix", f"{source}/", "--rows", "128", "--quiet", *options)
    khonsu("export", f"{source}.out.parquet", "--prefix", f"{source}/", "--quiet")
    return f"{source}.out.parquet"


def pandas_frame():
    import pandas

    rows = range(ROWS)
    sizes = pandas.CategoricalDtype(["small", "medium", "large", "unused"], ordered=True)
    return pandas.DataFrame(
        {
            "id": rows,
            "account": pandas.array([None if i % 7 == 0 else 2**60 + i for i in rows], dtype="Int64"),
            "size": pandas.Series([["large", None, "small", "medium"][i % 4] for i in rows], dtype=sizes),
            "at": pandas.date_range("2026-03-28", periods=ROWS, freq="h", tz="Europe/Berlin", unit="us"),
            "month": pandas.period_range("2000-01", periods=ROWS, freq="M"),
            "km": [i / 7 for i in rows],
            "year": [2024 + i % 3 for i in rows],
            "city": [CITIES[i % 4] for i in rows],
        }
    )


def pandas_partitions():
    import pandas

    frame = pandas_frame()
    frame.to_parquet("pandas", partition_cols=["year", "city"], index=False)
    back = pandas.read_parquet(through_khonsu("pandas")).sort_values("id", ignore_index=True)
    pandas.testing.assert_frame_equal(back, frame)


def pandas_indexes():
    import pandas

    frame = pandas_frame()
    frame.attrs["source"] = "survey"
    numbered = frame.set_axis(pandas.RangeIndex(1000, 1000 + ROWS, name="row"))
    for name, indexed in [("numbered", numbered), ("labelled", frame.set_index(["at", "id"]))]:
        indexed.to_parquet(f"{name}.parquet", row_group_size=100)
        back = pandas.read_parquet(through_khonsu(f"{name}.parquet"))
        pandas.testing.assert_frame_equal(back, indexed, check_freq=False)
        assert back.attrs == frame.attrs


def polars_partitions():
    import polars
    import polars.testing

    rows = range(ROWS)
    frame = polars.DataFrame(
        {
            "id": rows,
            "kind": polars.Series([["tram", "bus", None][i % 3] for i in rows], dtype=polars.Categorical),
            "size": polars.Series([["large", "small"][i % 2] for i in rows], dtype=polars.Enum(["small", "large"])),
            "price": [decimal.Decimal(i) / 100 for i in rows],
            "stops": [[f"stop {j}" for j in range(i % 3)] for i in rows],
            "point": [{"x": i, "y": None if i % 2 else 0.5} for i in rows],
            "day": [datetime.date(2026, 1, 1 + i % 2) for i in rows],
            "city": [CITIES[i % 4] for i in rows],
        }
    )
    frame.write_parquet("polars", partition_by=["day", "city"])
    frame.write_ipc("polars.arrow", compression="lz4")
    for source in ["polars", "polars.arrow"]:
        polars.testing.assert_frame_equal(polars.read_parquet(through_khonsu(source)).sort("id"), frame)


def duckdb_partitions():
    import duckdb

    cities = "['New York', 'São Paulo', 'a/b=c 100%', NULL]"
    keys = f"DATE '2026-01-01' + (i % 2)::INT AS day, {cities}[i % 4 + 1] AS city"
    tables = {
        "parquet": """(i / 8)::DECIMAL(9, 3) AS price, to_months(i::INT) + to_days(3) AS term, [i, NULL] AS list,
            TIMESTAMP '9999-12-31' - to_days(i::INT) AS valid_to, MAP {'k': i} AS map, {'a': 'x' || i} AS struct""",
        "csv": """i / 8 AS km, '00' || i AS code, 'say "' || i || '",' || chr(10) || 'twice' AS note,
            CASE WHEN i % 4 = 0 THEN i END AS rare""",
    }
    for kind, columns in tables.items():
        duckdb.sql(f"CREATE OR REPLACE TABLE t AS SELECT i AS id, {columns}, {keys} FROM range({ROWS}) r(i)")
        duckdb.sql(f"COPY t TO 'duckdb-{kind}' (FORMAT {kind}, PARTITION_BY (day, city))")
        expected = duckdb.sql("FROM t ORDER BY id")
        back = duckdb.sql(f"FROM '{through_khonsu(f'duckdb-{kind}')}' ORDER BY id")
        assert (back.columns, back.types) == (expected.columns, expected.types), (back.columns, back.types)
        assert back.fetchall() == expected.fetchall()


def main():
    with tempfile.TemporaryDirectory() as folder:
        if not all(importlib.util.find_spec(name) for name in ["pandas", "polars", "duckdb", "pyarrow"]):
            interpreter = python(pathlib.Path(folder))
            if interpreter is not None:
                return subprocess.run([interpreter, __file__]).returncode
            print("SKIPPED: the round trip of files, since pandas, Polars and DuckDB cannot be installed")
            return 0
        os.chdir(folder)
        failed = 0
        for check in [pandas_partitions, pandas_indexes, polars_partitions, duckdb_partitions]:
            try:
                check()
                print("ok", check.__name__)
            except Exception as error:
                print("FAILED", check.__name__, repr(error))
                failed += 1
        return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
