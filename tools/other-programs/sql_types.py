"""Each Arrow type is bound, loaded and read through ADBC, and described by its catalog calls. flight.py runs this."""

import datetime
import decimal

import pyarrow as pa
from adbc_driver_flightsql import dbapi

UTC = datetime.timezone.utc
MOMENTS = [datetime.datetime(1969, 12, 31, 23, 59, 59), datetime.datetime(2026, 2, 28, 10, 30)]
TEXTS = ["", "it's longer than a view: ä😀"]
BYTES = [b"\x00\xff\x00", b"abc"]
DAYS = [datetime.date(1, 1, 1), datetime.date(9999, 12, 31)]
TIMES = [datetime.time(0, 0), datetime.time(23, 59, 59)]
AMOUNTS = [decimal.Decimal("-99999999.99"), decimal.Decimal("0.01")]
KINDS = [
    ("boolean", pa.bool_(), [True, False]),
    ("smallint", pa.int16(), [-(2**15), 2**15 - 1]),
    ("integer", pa.int32(), [-(2**31), 2**31 - 1]),
    ("bigint", pa.int64(), [-(2**63), 2**63 - 1]),
    ("ubigint", pa.uint64(), [0, 2**64 - 1]),
    *[("real", kind, [-1.5, float("inf")]) for kind in (pa.float16(), pa.float32())],
    ("double precision", pa.float64(), [5e-324, -1.7976931348623157e308]),
    *[("decimal(10, 2)", kind(10, 2), AMOUNTS) for kind in (pa.decimal64, pa.decimal128, pa.decimal256)],
    *[("varchar", kind, TEXTS) for kind in (pa.string(), pa.large_string(), pa.string_view())],
    ("varchar", pa.dictionary(pa.int8(), pa.string()), TEXTS),
    ("bigint", pa.dictionary(pa.int8(), pa.int64()), [7, 2**40]),
    *[("blob", kind, BYTES) for kind in (pa.binary(), pa.large_binary(), pa.binary_view(), pa.binary(3))],
    *[("date", kind, DAYS) for kind in (pa.date32(), pa.date64())],
    *[("time", kind, TIMES) for kind in (pa.time32("s"), pa.time32("ms"), pa.time64("us"), pa.time64("ns"))],
    *[(f"timestamp({3 * i})", pa.timestamp(unit), MOMENTS) for i, unit in enumerate(["s", "ms", "us", "ns"])],
    *[
        ("timestamp with time zone", pa.timestamp(unit, "UTC"), [each.replace(tzinfo=UTC) for each in MOMENTS])
        for unit in ("s", "ms", "us", "ns")
    ],
    ("interval", pa.month_day_nano_interval(), [pa.MonthDayNano([1, 2, 3000]), pa.MonthDayNano([0, -1, 0])]),
    ("integer[]", pa.list_(pa.int32()), [[], [1, None]]),
    ("struct(a integer, b varchar)", pa.struct({"a": pa.int32(), "b": pa.string()}), [{"a": 1, "b": None}, {"a": None, "b": "x"}]),
]

failures = []
with dbapi.connect("grpc://127.0.0.1:50052", autocommit=True) as node, node.cursor() as cursor:

    def values_in(table):
        cursor.execute(f"select v from {table} order by i")
        return cursor.fetch_arrow_table()["v"].to_pylist()

    for sql_type, arrow_type, values in KINDS:
        expected = [*values, None]
        rows = pa.table({"i": pa.array(range(3), pa.int32()), "v": pa.array(expected, arrow_type)})
        try:
            assert cursor.adbc_ingest("typed", rows, mode="replace") == 3
            assert values_in("typed") == expected, "loaded"
            if pa.types.is_time(arrow_type) or pa.types.is_timestamp(arrow_type):
                assert cursor.execute("from typed").fetch_arrow_table()["v"].type == arrow_type, "unit"
            cursor.execute(f"create or replace table typed (i integer primary key, v {sql_type})")
            cursor.executemany("insert into typed values (?, ?)", rows)
            assert cursor.rowcount == 3
            assert values_in("typed") == expected, "bound"
            described = node.adbc_get_table_schema("typed").field("v").type
            assert cursor.adbc_execute_schema("select v from typed").field("v").type == described, "described"
        except (AssertionError, dbapi.Error) as error:
            failures.append(f"{arrow_type}: {error!r}")

    cursor.execute("create or replace table typed (i integer, v interval)")
    cursor.executemany("insert into typed values (?, ?)", pa.table([[1], pa.array([1500], pa.duration("ms"))], ["i", "v"]))
    cursor.executemany("insert into typed values (?, ?)", pa.table([[2], pa.nulls(1)], ["i", "v"]))
    assert values_in("typed") == [pa.MonthDayNano([0, 0, 1_500_000_000]), None]
    cursor.execute("select ? * 2", pa.record_batch([[3, 4]], ["n"]))
    assert cursor.fetchall() == [(6,), (8,)]

    # docs/flight.md: the driver itself refuses values that are bound without `prepare`.
    for is_prepared in (False, True):
        with node.cursor() as other:
            statement = other.adbc_statement
            statement.set_sql_query("insert into typed (i) values (?)")
            if is_prepared:
                statement.prepare()
            statement.bind(pa.record_batch([[3]], ["i"]))
            try:
                assert statement.execute_update() == 1
            except dbapi.ProgrammingError as error:
                assert not is_prepared and "[Flight SQL Statement]" in str(error), error

    objects = node.adbc_get_objects(table_name_filter="typed").read_all().to_pylist()
    (table,) = [table for each in objects for schema in each["catalog_db_schemas"] for table in schema["db_schema_tables"]]
    assert [column["column_name"] for column in table["table_columns"]] == ["i", "v"]
    cursor.execute("drop table typed")

assert failures == [], "\n".join(failures)
