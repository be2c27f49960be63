/**
 * The tables of the cluster as flights: each key is one, and so is each prefix whose keys have the same
 * columns. The ticket of a flight is its name.
 */
import { ClusterError, type ClusterSession, type ClusterTransaction } from "@khonsu/cluster";
import { type RecordBatch, Table } from "@khonsu/core/apache-arrow";
import { holdsText } from "@khonsu/core/internal";
import { internalsOf, layoutOf, orEmpty, type TableSummary } from "@khonsu/core/tables";
import { assertSchemaFits } from "@khonsu/core/values";
import { checkingText } from "@khonsu/files/internal/values";
import {
  type Descriptor,
  type Flight,
  type FlightAction,
  type FlightCall,
  FlightError,
  type FlightSource,
  type Rows,
  type SentRows,
} from "@khonsu/flight";
import { columnsOf, storedTable } from "../tables/stored-columns.ts";
import { descriptorOf, keyOf, prefixOf, targetOf, textOf, ticketOf } from "./flight-names.ts";
import { partitionedTable, partitionRows, scanTables, schemaOfPartitions } from "./partitioned-rows.ts";

export interface StoredFlightsOptions {
  /** Opens a session, whose transactions see all earlier commits. */
  readonly session: () => ClusterSession;
  /** The maximum size of a write. A reader keeps dictionaries, which the memory check of uploads misses. */
  readonly transactionBytesMax: number;
  /** Additional actions of the node. */
  readonly actions?: readonly FlightAction[];
}

/** The caller has to end the transaction. */
interface PartitionedTable {
  readonly tx: ClusterTransaction;
  readonly summary: TableSummary;
}

export class StoredFlights implements FlightSource {
  readonly #options: StoredFlightsOptions;
  readonly actions: readonly FlightAction[];

  constructor(options: StoredFlightsOptions) {
    this.#options = options;
    this.actions = [
      {
        type: "delete",
        description: "Deletes the key that the body names, as text",
        run: (body, call) => this.#delete(textOf(body), call),
      },
      ...(options.actions ?? []),
    ];
  }

  async find(descriptor: Descriptor): Promise<Flight> {
    const name = keyOf(descriptor);
    const table = await this.#table(name);
    if (table instanceof Table) return { ...flightOf(name, table), descriptor };
    if (table !== undefined) {
      table.tx.rollback();
      return { ...flightOfPartitions(table.summary), descriptor };
    }
    const batches = await this.#below(name);
    const first = await batches.next();
    await batches.return();
    if (first.done) throw unknown(name);
    return { descriptor, schema: first.value.schema, tickets: [ticketOf(name)] };
  }

  async read(ticket: Uint8Array): Promise<Rows> {
    const name = textOf(ticket);
    const table = await this.#table(name);
    if (table instanceof Table) return table;
    const batches = table === undefined ? await this.#below(name) : batchesOfPartitions(table);
    const first = await batches.next();
    if (first.done) throw unknown(name);
    return { schema: first.value.schema, batches: withFirst(first.value, batches) };
  }

  /** @param criteria a key prefix */
  async *list(criteria: Uint8Array): AsyncGenerator<Flight, void, undefined> {
    using tx = await this.#snapshot();
    for await (const table of scanTables(tx, textOf(criteria)))
      yield "batch" in table ? flightOf(table.key, new Table([table.batch])) : flightOfPartitions(table);
  }

  async write(descriptor: Descriptor, sent: SentRows, call: FlightCall): Promise<undefined> {
    const { key, mode, keyColumn } = targetOf(descriptor);
    sent.limitTo?.(this.#options.transactionBytesMax, () => this.#tooLarge(key));
    await call.authorizeWrite?.();
    const session = this.#options.session();
    const { signal } = call;
    const adds = mode === "append" || mode === "upsert";
    const table = sent.schema.fields.some(holdsText)
      ? columnsOf(await session.transact((tx) => storedTable(tx, key, adds), { readOnly: true, signal }))
      : undefined;
    const batches = checkingText(orEmpty(sent.batches, sent.schema), table);
    await using upload = await session.upload(key, batches, { signal, mode });
    await session.transact(
      async (tx) => {
        await call.authorizeWrite?.();
        tx.load(upload, mode === "upsert" ? { mode, keyColumn } : { mode });
      },
      { signal },
    );
  }

  async *#delete(key: string, call: FlightCall): AsyncGenerator<never, void, undefined> {
    await this.#options.session().transact(
      async (tx) => {
        const isPresent = await tx.has(key);
        await call.authorizeWrite?.();
        if (!isPresent) throw unknown(key);
        tx.delete(key);
      },
      { signal: call.signal },
    );
  }

  async #table(key: string): Promise<Table | PartitionedTable | undefined> {
    const read = async (tx: ClusterTransaction) => {
      const metadata = await internalsOf(tx).batchTable(key).metadata();
      return layoutOf(key, metadata?.definition) === undefined ? tx.readTable(key) : "partitioned";
    };
    for (;;) {
      const table = await this.#options.session().transact(read, { readOnly: true });
      if (table !== "partitioned") return table;
      const tx = await this.#snapshot();
      let summary: TableSummary | undefined;
      try {
        summary = await partitionedTable(tx, key);
        // Otherwise it has been dropped or converted since.
        if (summary !== undefined) return { tx, summary };
      } finally {
        if (summary === undefined) tx.rollback();
      }
    }
  }

  /** The rows of all keys below `name`, in key order, from one snapshot. */
  async #below(name: string): Promise<AsyncGenerator<RecordBatch, void, undefined>> {
    const tx = await this.#snapshot();
    return batchesBelow(tx, prefixOf(name));
  }

  async #snapshot(): Promise<ClusterTransaction> {
    const session = this.#options.session();
    await session.catchUp();
    return session.begin({ readOnly: true, consistency: "snapshot" });
  }

  #tooLarge(key: string): ClusterError {
    const { transactionBytesMax } = this.#options;
    const message = `Cannot write ${JSON.stringify(key)}: its rows take more than ${transactionBytesMax} bytes, a quarter of the node's memory for data; append them in parts`;
    return new ClusterError("KHONSU_TRANSACTION_TOO_LARGE", message);
  }
}

async function* batchesBelow(
  transaction: ClusterTransaction,
  prefix: string,
): AsyncGenerator<RecordBatch, void, undefined> {
  using tx = transaction;
  let first: RecordBatch | undefined;
  for await (const table of scanTables(tx, prefix)) {
    for await (const batch of "batch" in table ? [table.batch] : partitionRows(tx, table)) {
      first ??= batch;
      assertSchemaFits(first.schema, batch.schema, table.key);
      yield batch;
    }
  }
}

async function* batchesOfPartitions(table: PartitionedTable): AsyncGenerator<RecordBatch, void, undefined> {
  using tx = table.tx;
  yield* partitionRows(tx, table.summary);
}

async function* withFirst<T>(first: T, rest: AsyncGenerator<T>): AsyncGenerator<T, void, undefined> {
  try {
    yield first;
    yield* rest;
  } finally {
    await rest.return(undefined);
  }
}

function flightOf(key: string, table: Table): Flight {
  const bytes = table.batches.reduce((sum, { data }) => sum + data.byteLength, 0);
  return {
    descriptor: descriptorOf(key),
    schema: table.schema,
    tickets: [ticketOf(key)],
    rows: table.numRows,
    bytes,
  };
}

function flightOfPartitions(table: TableSummary): Flight {
  const { key, rows, bytes } = table;
  return {
    descriptor: descriptorOf(key),
    schema: schemaOfPartitions(table),
    tickets: [ticketOf(key)],
    rows,
    bytes,
  };
}

function unknown(name: string): FlightError {
  const shown = JSON.stringify(name.slice(0, 200));
  return new FlightError("KHONSU_FLIGHT_UNKNOWN", `There is no key ${shown}, and none below it`);
}
