/**
 * Builds the new indexes of a large table incrementally before the commit that defines them (TB-13). The
 * build works on one version of the table. Meanwhile it collects the rows that other commits change, and its
 * own commit then updates only the entries of those rows.
 */
import { Rows } from "../table/rows.ts";
import { placesSince, type StoredValue } from "../table/stored-value.ts";
import { definitionOf } from "../table-rules/table-writes.ts";
import type { Entry } from "../transaction/conflict-policy.ts";
import { MergeOperation } from "../transaction/merge-operation.ts";
import type { Manager, TransactionState } from "../transaction/transaction-state.ts";
import type { Runtime } from "./runtime.ts";

/** A smaller table is indexed within the commit, in a few milliseconds. */
const SLICED_ROWS_MIN = 20_000;
const SLICE_MS = 10;

class TableBuild {
  readonly key: string;
  readonly operation: MergeOperation;
  readonly table: Rows;
  /** Undefined once a commit has replaced the table, or has changed its definition. */
  changed: Set<number> | undefined = new Set();

  constructor(key: string, operation: MergeOperation, table: Rows) {
    this.key = key;
    this.operation = operation;
    this.table = table;
  }

  follow({ base, result, isDerived }: Entry): void {
    const isSameTable =
      isDerived && base !== undefined && result instanceof Rows && result.keyColumn === this.table.keyColumn;
    const changes =
      isSameTable && definitionOf(base) === result.declaration ? placesSince(base, result) : undefined;
    if (changes === undefined) this.changed = undefined;
    for (const place of changes?.changed ?? []) if (place < this.table.places) this.changed?.add(place);
    // A replica may replay further commits before its own reaches the log.
    if (this.operation.prebuilt !== undefined) this.handOver();
  }

  handOver(): void {
    const { table, changed } = this;
    this.operation.prebuilt = changed && {
      table,
      changes: { changed: [...changed], addedFrom: table.places },
    };
  }
}

/** The builds of one transaction. */
export interface IndexBuild {
  /** @throws KhonsuError `KHONSU_CONSTRAINT_VIOLATED` */
  run(isWanted: () => boolean): Promise<void>;
  /** Attaches the indexes to the writes. The commit must follow synchronously. */
  handOver(): void;
  end(): void;
}

export class IndexBuilds {
  readonly #manager: Manager;
  readonly #runtime: Runtime;
  readonly #running = new Set<TableBuild>();

  constructor(manager: Manager, runtime: Runtime) {
    this.#manager = manager;
    this.#runtime = runtime;
  }

  /** Undefined if the transaction has nothing to build before its commit. */
  start({ writes }: TransactionState): IndexBuild | undefined {
    if (!writes.entries.some(isDefinitionOnly)) return undefined;
    const builds = writes.entries.filter(isDefinitionOnly).flatMap((entry) => this.#buildOf(entry) ?? []);
    if (builds.length === 0) return undefined;
    for (const build of builds) this.#running.add(build);
    return {
      run: async (isWanted) => {
        for (const { table, key } of builds) await this.#inSlices(table.verifying(key), isWanted);
      },
      handOver: () => {
        for (const build of builds) build.handOver();
      },
      end: () => {
        for (const build of builds) this.#running.delete(build);
      },
    };
  }

  committed(entries: readonly Entry[]): void {
    if (this.#running.size === 0) return;
    for (const build of this.#running) {
      for (const entry of entries) if (entry.key === build.key && !entry.isDropped) build.follow(entry);
    }
  }

  #buildOf({ key, operation }: Entry): TableBuild | undefined {
    const newest: StoredValue | undefined = this.#manager.store.find(key)?.value;
    if (newest === undefined || newest.numRows < SLICED_ROWS_MIN) return undefined;
    try {
      const table = (operation as MergeOperation).mergeThroughDefinition(newest) as Rows;
      return table.indexes.isComplete ? undefined : new TableBuild(key, operation as MergeOperation, table);
    } catch {
      // The change does not fit the newest table. The commit reports that, and rolls back.
      return undefined;
    }
  }

  async #inSlices(steps: Generator<void, void, void>, isWanted: () => boolean): Promise<void> {
    let sliceEnd = this.#runtime.now() + SLICE_MS;
    for (const _ of steps) {
      if (this.#runtime.now() < sliceEnd) continue;
      await new Promise<void>((resolve) => this.#runtime.schedule(0, resolve));
      if (!isWanted()) return;
      sliceEnd = this.#runtime.now() + SLICE_MS;
    }
  }
}

function isDefinitionOnly({ operation }: Entry): boolean {
  return operation instanceof MergeOperation && operation.isDefinitionOnly;
}
