/** Fetches the rows that the engine gets in place of whole tables (SQ-4). */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { CellRow } from "@khonsu/core/internal";
import { batchOfProjected, type Flow, HEAP_BYTES, type HeapGuard } from "@khonsu/core/tables";
import type { Step } from "../planner/reading.ts";
import type { NamedTable, Statement } from "../planner/statement.ts";
import type { TableRef } from "../tables/names.ts";
import type { Compiler } from "./compiler.ts";
import { HELD_CELLS_MAX, ROWS_MAX, TOO_MANY_ROWS } from "./needs-engine.ts";
import { inputsOf, pause, type Runs } from "./runs.ts";
import { compilerFor, type OpenTable, StepReader } from "./step-reader.ts";

export class KeyedRows {
  readonly readers: readonly StepReader[];
  /** Those of which the steps find all rows that the statement needs. */
  readonly tables: readonly NamedTable[];
  readonly #compiler: Compiler;

  /** @param tables all of the statement, of which `keyed` get only some rows @throws NeedsEngine */
  constructor(
    statement: Statement,
    steps: readonly Step[],
    tables: readonly NamedTable[],
    keyed: readonly NamedTable[],
  ) {
    const compiler = compilerFor(statement, steps);
    this.tables = keyed;
    this.#compiler = compiler;
    // The engine applies all conditions.
    this.readers = steps.map(
      (step) =>
        new StepReader(
          compiler,
          statement,
          { ...step, on: step.on && [], filters: [] },
          { tables, isWhole: true },
        ),
    );
  }

  /** @throws NeedsEngine */
  *read(
    open: readonly OpenTable[],
    runs: Runs,
    heap: HeapGuard | undefined,
  ): Flow<ReadonlyMap<TableRef, RecordBatch>> {
    const readers = this.readers;
    const isRepeated = runs.count > 1;
    // An earlier run could change the value that leads to another table.
    if (isRepeated && (readers.length > 1 || !readers[0]!.lookups.every(({ lookup }) => lookup.isUnique)))
      throw TOO_MANY_ROWS;
    const found = new Map(this.tables.map((table) => [table, new Map<unknown, CellRow>()]));
    heap?.checkHeap(runs.count * HEAP_BYTES.comparedKey);
    for (let from = 0; from < runs.count; from += ROWS_MAX) {
      if (from > 0) yield* pause(runs);
      let inputs = inputsOf(this.#compiler, runs, from, from + ROWS_MAX);
      for (const reader of readers) {
        const own = yield* reader.read(open, inputs, undefined, isRepeated ? HELD_CELLS_MAX : ROWS_MAX);
        for (const row of own.rows.flat()) found.get(reader.table)?.set(reader.identityOf(row), row);
        inputs = reader.joinAll(inputs, own);
      }
    }
    return new Map(
      Array.from(found, ([{ ref, schemaOfRows: schema }, rows]) => [
        ref,
        batchOfProjected({ schema, rows: [...rows.values()], sources: [] }),
      ]),
    );
  }
}
