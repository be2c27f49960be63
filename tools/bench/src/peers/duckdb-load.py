"""Loads a file into a new DuckDB database on disk, and prints the CPU seconds of the process."""

import sys
import time

import duckdb

database, path = sys.argv[1:]
reader = "read_parquet" if path.endswith(".parquet") else "read_csv"
with duckdb.connect(database) as connection:
    connection.execute(f"create table trips as select * from {reader}(?)", [path])
print(time.process_time())
