"""The client and the peers of the suite `flight`.

    flight-peer.py serve URL          an Arrow Flight server of pyarrow with the rows of another; prints its address
    flight-peer.py get URL            fetches all rows at each line of standard input; answers with their bytes
    flight-peer.py sql URL QUERY      runs the query through ADBC at each line; answers with the number of rows
    flight-peer.py duckdb URL QUERY   loads the table `trips` from URL and runs the query in DuckDB
"""
import os
import sys

import pyarrow
import pyarrow.flight as flight

kind, *arguments = sys.argv[1:]


def table_of(url, ticket):
    return flight.connect(url).do_get(flight.Ticket(ticket)).read_all()


class Server(flight.FlightServerBase):
    """Serves the batches of the other server, from memory."""

    def __init__(self, rows):
        super().__init__("grpc://127.0.0.1:0")
        self.rows = rows

    def do_get(self, context, ticket):
        return flight.RecordBatchStream(self.rows)


def get():
    client = flight.connect(arguments[0])
    return lambda: sum(chunk.data.nbytes for chunk in client.do_get(flight.Ticket(b"large")))


def sql():
    import adbc_driver_flightsql.dbapi

    cursor = adbc_driver_flightsql.dbapi.connect(arguments[0], autocommit=True).cursor()

    def run():
        cursor.execute(arguments[1])
        return cursor.fetch_arrow_table().num_rows

    return run


def duckdb():
    import duckdb as engine

    rows = table_of(arguments[0], b"trips")  # DuckDB finds the variable by its name
    connection = engine.connect()
    connection.execute("CREATE TABLE trips AS SELECT * FROM rows")
    return lambda: connection.sql(arguments[1]).to_arrow_table().num_rows


if kind == "serve":
    server = Server(table_of(arguments[0], b"large"))
    print(f"grpc://127.0.0.1:{server.port}", flush=True)
    sys.stdin.read()
else:
    answer = {"get": get, "sql": sql, "duckdb": duckdb}[kind]()
    print("ready", flush=True)
    for _ in sys.stdin:
        print(answer(), flush=True)
    os._exit(0)  # skips the shutdown handshake, since the server may have exited
