// Clients that change a few shared tables beside the workload of every profile. The tables have dictionaries
// near their limit, and rows from one byte to above a message. A transaction often changes several tables, so
// that different rows of one table are prepared at the same time. Other operations read at one replica only.
//
// Each row belongs to one client, which makes the expected contents independent of the order of commits.

import { type ClusterNode, ClusterSession } from "@khonsu/cluster";
import { isKhonsuError, type TransactionContext } from "@khonsu/core";
import type { OperationStatus } from "../../../history/index.ts";
import { type GeneratedRow, TableGenerator } from "../../../values/index.ts";
import { COLUMN_KINDS } from "../../../values/table-generator.ts";
import { ensure, SimulationFailure } from "../../failure.ts";
import { Prng } from "../../prng.ts";
import { UNKNOWN_OUTCOMES } from "../execute.ts";
import type { TestCluster } from "../test-cluster.ts";
import { withinLimit } from "./message-limit.ts";
import { checkedRows } from "./real-values.ts";

/** The part of a run's setup that these clients use. */
interface TableSetup {
  readonly nodes: number;
  readonly faultsUntilUs: number;
  readonly valueSeed: number;
  readonly messageBytes: number;
}

export interface TableOperation {
  readonly kind: "tables";
  readonly process: number;
  readonly node: number;
  readonly thinkMs: number;
  /** `mixed` appends and upserts, which writes the table as a whole. */
  readonly action: "upsert" | "append" | "mixed" | "read";
  readonly tables: readonly number[];
  readonly ids: readonly number[];
  /** Unique in a run. */
  readonly stamp: number;
}

/** Keys that a cluster with two or three shards has in several of them. */
const TABLES = ["tables/a", "tables/b", "tables/c"] as const;
const PROCESSES = 4;
const IDS_PER_PROCESS = 4;
/** The id of an appended row is this plus its stamp. */
const APPENDED_FROM = 1000;
/** How long a client waits before it counts the outcome as unknown, in milliseconds. */
const TIMEOUT_MS = 10_000;
/** The errors of rows that do not fit. No generated row may cause one. */
const MISFITS: readonly string[] = [
  "KHONSU_UNSUPPORTED_TYPE",
  "KHONSU_SCHEMA_MISMATCH",
  "KHONSU_STORAGE_CORRUPT",
];

export function drawTableOperations(prng: Prng, { faultsUntilUs, nodes }: TableSetup): TableOperation[] {
  const count = prng.integer(15, 50);
  // Clients with short pauses conflict with each other, and the others encounter faults.
  const thinkMeanMs = prng.pick([0.05, 0.5, 1]) * (faultsUntilUs / 1000 / count) * PROCESSES;
  return Array.from({ length: count }, (_, stamp): TableOperation => {
    const process = prng.integer(0, PROCESSES - 1);
    const own = Array.from({ length: IDS_PER_PROCESS }, (_, id) => id * PROCESSES + process);
    return {
      kind: "tables",
      process,
      node: prng.integer(1, nodes),
      thinkMs: Math.round(prng.exponential(thinkMeanMs)),
      action: prng.weighted([
        [12, "upsert"],
        [1, "append"],
        [1, "mixed"],
        [5, "read"],
      ] as const),
      tables: prng.shuffled([...TABLES.keys()]).slice(0, prng.integer(1, 2)),
      ids: prng.shuffled(own).slice(0, prng.integer(1, 2)),
      stamp,
    };
  });
}

export class TableClients {
  readonly counts = { "table commits": 0, "table reads": 0, "too large": 0 };
  readonly #cluster: TestCluster;
  readonly #setup: TableSetup;
  readonly #generators: readonly TableGenerator[];
  /** By table and id, the writes of a row in the order of its client. */
  readonly #writes = TABLES.map(
    () => new Map<number, { readonly stamp: number; readonly outcome: OperationStatus }[]>(),
  );
  readonly #seen = new Set<number>();
  readonly #failed = new Set<number>();

  constructor(cluster: TestCluster, setup: TableSetup) {
    const prng = new Prng(setup.valueSeed);
    this.#cluster = cluster;
    this.#setup = setup;
    this.#generators = TABLES.map(() => {
      const columns = ["tags", "blob", ...prng.shuffled(COLUMN_KINDS).slice(0, prng.integer(0, 2))] as const;
      return new TableGenerator(prng.uint32(), { columns, blobBytesMax: 1.25 * setup.messageBytes });
    });
  }

  /** Resolves once every client has finished its operations. */
  async run(operations: readonly TableOperation[]): Promise<void> {
    const processes = Array.from({ length: PROCESSES }, async (_, process) => {
      for (const operation of operations.filter((each) => each.process === process)) {
        await this.#cluster.runtime.sleep(operation.thinkMs);
        await this.#cluster.whenServing(operation.node, (through) => this.#execute(operation, through));
      }
    });
    await Promise.all(processes);
  }

  /** Checks that each row has its last acknowledged value or one of unknown outcome, and no rejected one. */
  async check(through: number): Promise<void> {
    const { runtime } = this.#cluster;
    const read = (tx: TransactionContext) => Promise.all(TABLES.map((_, table) => this.#read(tx, table)));
    let tables: GeneratedRow[][] | undefined;
    for (let attempts = 0; tables === undefined && attempts < 20; attempts++) {
      const reading = this.#cluster.node(through).session().transact(read, { readOnly: true });
      tables = await runtime.settle(reading.catch(unlessRefused));
    }
    if (tables === undefined)
      throw new SimulationFailure("liveness", "final-read", "the tables cannot be read");
    for (const [table, rows] of tables.entries()) this.#checkTable(table, rows);
    const refused = [...this.#seen].find((stamp) => this.#failed.has(stamp));
    ensure(
      refused === undefined,
      "refused-commit",
      () => `rows of the rejected transaction ${refused} were read`,
    );
  }

  #checkTable(table: number, rows: readonly GeneratedRow[]): void {
    const found = new Map(rows.map(({ id, stamp }) => [id, stamp]));
    ensure(found.size === rows.length, "duplicate-row", () => `${TABLES[table]} has ${JSON.stringify(rows)}`);
    for (const id of new Set([...found.keys(), ...this.#writes[table]!.keys()])) {
      const writes = this.#writes[table]!.get(id) ?? [];
      const last = writes.findLast(({ outcome }) => outcome === "ok")?.stamp;
      const possible = [
        last,
        ...writes.filter(({ outcome }) => outcome === "unknown").map(({ stamp }) => stamp),
      ];
      ensure(
        possible.includes(found.get(id)),
        "lost-row",
        () => `row ${id} of ${TABLES[table]} is ${found.get(id)} after ${JSON.stringify(writes)}`,
      );
    }
  }

  async #execute(operation: TableOperation, through: number): Promise<void> {
    const cluster = this.#cluster;
    const { runtime, trace } = cluster;
    const { action, process, stamp, tables } = operation;
    const attempt = cluster.onNode(through, (node) =>
      this.#transact(this.#session(node, through), operation),
    );
    const outcome = (await Promise.race([attempt, runtime.sleep(TIMEOUT_MS)])) ?? "unknown";
    trace.add(
      runtime.scheduler.nowUs,
      `t${process}`,
      () => `${action} ${stamp} through ${through}: ${outcome}`,
    );
    if (outcome === "ok") this.counts[action === "read" ? "table reads" : "table commits"]++;
    if (outcome === "fail") this.#failed.add(stamp);
    const { appended, upserted } = rowsOf(operation);
    for (const table of tables) {
      const writes = this.#writes[table]!;
      for (const { id } of [...appended, ...upserted]) writes.getOrInsert(id, []).push({ stamp, outcome });
    }
  }

  async #transact(session: ClusterSession, operation: TableOperation): Promise<OperationStatus> {
    const { action, stamp, tables } = operation;
    const { appended, upserted } = rowsOf(operation);
    const body = async (tx: TransactionContext): Promise<void> => {
      for (const table of tables) {
        const generator = this.#generators[table]!;
        if (action === "read") await this.#read(tx, table);
        if (appended.length > 0) tx.append(TABLES[table]!, generator.batch(appended));
        if (upserted.length > 0) tx.upsert(TABLES[table]!, generator.batch(upserted));
      }
    };
    const reading = { readOnly: true, consistency: stamp % 2 === 0 ? "available" : "snapshot" } as const;
    try {
      await session.transact(body, { maxRetries: 3, ...(action === "read" && reading) });
      return "ok";
    } catch (error) {
      if (!isKhonsuError(error)) throw error;
      const code: string = error.code;
      this.#cluster.observe(() => ensure(!MISFITS.includes(code), "rows-refused", () => `${code}: ${error}`));
      if (code === "KHONSU_TRANSACTION_TOO_LARGE") this.counts["too large"]++;
      return UNKNOWN_OUTCOMES.includes(code) ? "unknown" : "fail";
    }
  }

  async #read(tx: TransactionContext, table: number): Promise<GeneratedRow[]> {
    const batch = await tx.read(TABLES[table]!);
    const rows = batch === undefined ? [] : checkedRows(this.#cluster, this.#generators[table]!, batch);
    for (const { stamp } of rows) this.#seen.add(stamp);
    return rows;
  }

  #session({ clock, coordinators, router }: ClusterNode, id: number): ClusterSession {
    const coordinator = withinLimit(coordinators, this.#setup.messageBytes);
    const runtime = this.#cluster.machine(id).process ?? this.#cluster.runtime;
    return new ClusterSession({ shards: router, coordinator, clock, runtime });
  }
}

function rowsOf({ action, ids, stamp }: TableOperation): Record<"appended" | "upserted", GeneratedRow[]> {
  return {
    appended: action === "append" || action === "mixed" ? [{ id: APPENDED_FROM + stamp, stamp }] : [],
    upserted: action === "upsert" || action === "mixed" ? ids.map((id) => ({ id, stamp })) : [],
  };
}

function unlessRefused(error: unknown): undefined {
  if (!isKhonsuError(error)) throw error;
  return undefined;
}
