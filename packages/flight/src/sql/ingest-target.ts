/** Where an ingest stores its rows. */
import { invalid, unsupported } from "../flight-error.ts";
import {
  type CommandStatementIngest,
  CommandStatementIngest_TableDefinitionOptions_TableExistsOption as IfExists,
  CommandStatementIngest_TableDefinitionOptions_TableNotExistOption as IfMissing,
} from "../gen/arrow/flight/protocol/sql/flight_sql_pb.ts";
import type { IngestTarget } from "../sql-database.ts";

/** @throws FlightError `KHONSU_FLIGHT_INVALID`, `KHONSU_FLIGHT_UNSUPPORTED` */
export function ingestTarget(command: CommandStatementIngest): IngestTarget {
  const { catalog, schema, table, tableDefinitionOptions: wish, temporary } = command;
  if (table === "") throw invalid("an ingest must name its table");
  if (temporary) throw unsupported("there are no temporary tables");
  if (catalog) throw unsupported("there are no catalogs: name a schema and a table");
  return {
    schema: schema || undefined,
    table,
    ifAbsent: wish?.ifNotExist === IfMissing.FAIL ? "fail" : "create",
    ifPresent: IF_PRESENT[wish?.ifExists ?? IfExists.UNSPECIFIED] ?? "fail",
  };
}

const IF_PRESENT: { readonly [option: number]: IngestTarget["ifPresent"] } = {
  [IfExists.APPEND]: "append",
  [IfExists.REPLACE]: "replace",
};
