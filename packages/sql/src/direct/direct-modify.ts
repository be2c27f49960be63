/** Evaluates an UPDATE or a DELETE whose rows come from keys and ranges of indexes. */
import type { Field } from "@khonsu/core/apache-arrow";
import { type Cell, type CellRow, type Cells, withMissingCells } from "@khonsu/core/internal";
import { type Flow, isSameCell, keyIndexOf, type RowEdit } from "@khonsu/core/tables";
import { stepsOf } from "../planner/reading.ts";
import type { Modify, NamedTable, Statement } from "../planner/statement.ts";
import { positionsIn } from "../tables/table-shape.ts";
import { assignerOf, type Effect, returnerOf } from "./assignments.ts";
import type { Compiler, Evaluate } from "./compiler.ts";
import { requireSteps } from "./direct-select.ts";
import { HELD_CELLS_MAX, NeedsEngine, ROWS_MAX, UNCERTAIN } from "./needs-engine.ts";
import { inputsOf, pause, type Runs } from "./runs.ts";
import { compilerFor, type Input, type OpenTable, StepReader } from "./step-reader.ts";

export class DirectModify {
  readonly kind = "modify";
  readonly readers: readonly [StepReader];
  readonly returned: (row: Cells) => CellRow;
  readonly #compiler: Compiler;
  /** Undefined for a DELETE. */
  readonly #assign: Evaluate<(Cell | undefined)[]> | undefined;
  readonly #assignedCount: number;
  readonly #returnsRows: boolean;
  /** Whether a later run finds its rows in the stored table, whatever the earlier ones have assigned. */
  readonly #isRepeatable: boolean;

  /** @param fields those of the result @throws NeedsEngine */
  constructor(statement: Statement, { kind, assignments, output }: Modify, fields: readonly Field[]) {
    const steps = stepsOf(statement);
    requireSteps(statement, steps);
    const { table } = statement.sources[0]!;
    if (losesKey(table, [...assignments.keys()])) throw new NeedsEngine("an assignment to an inferred key");
    this.#compiler = compilerFor(statement, steps);
    this.readers = [new StepReader(this.#compiler, statement, steps[0]!, { tables: [table], isWhole: true })];
    this.#assign = kind === "update" ? assignerOf(this.#compiler, table, assignments) : undefined;
    this.#assignedCount = assignments.size;
    this.#returnsRows = output.length > 0;
    this.returned = returnerOf(output, fields);
    this.#isRepeatable = steps[0]!.lookups.every(
      ({ isUnique, equal, positions }) =>
        isUnique && !positions.slice(0, equal.length).some((at) => assignments.has(at)),
    );
  }

  /** @throws NeedsEngine */
  *run(open: readonly OpenTable[], runs: Runs): Flow<Effect> {
    if (runs.count > 1 && !this.#isRepeatable) throw UNCERTAIN;
    const [reader, assign] = [this.readers[0], this.#assign];
    const edits = new Map<unknown, RowEdit>();
    const affected: Cells[] = [];
    let count = 0;
    for (let from = 0; from < runs.count; from += ROWS_MAX) {
      if (from > 0) yield* pause(runs);
      const inputs = inputsOf(this.#compiler, runs, from, from + ROWS_MAX);
      const { rows } = yield* reader.read(
        open,
        inputs,
        undefined,
        runs.count > 1 ? HELD_CELLS_MAX : ROWS_MAX,
      );
      for (let i = 0; i < inputs.length; i++)
        for (const old of rows[i]!) {
          const identity = reader.identityOf(old);
          const earlier = edits.get(identity);
          // Under read committed, another transaction may have changed the row between two slices.
          if (earlier !== undefined && !isSameCell(earlier.old!, old)) throw UNCERTAIN;
          if (earlier !== undefined && earlier.cells === undefined) continue;
          const row = earlier === undefined ? old : (withMissingCells(earlier.cells!, old) as CellRow);
          const matching: Input[] = [];
          reader.join(inputs[i]!, [row], matching);
          if (matching.length === 0) continue;
          const cells = assign?.(row, inputs[i]!.constants);
          edits.set(identity, { old, cells });
          count++;
          if (this.#returnsRows) affected.push(cells === undefined ? row : withMissingCells(cells, row));
        }
      if (Math.max(edits.size, affected.length) * (1 + this.#assignedCount) > HELD_CELLS_MAX) throw UNCERTAIN;
    }
    return { edits: [...edits.values()], count, affected };
  }
}

/** Assigning to an inferred key rewrites the whole table, since the new values may repeat. */
export function losesKey(
  { metadata, constraints, schemaOfRows }: NamedTable,
  assigned: readonly number[],
): boolean {
  if (metadata?.keyColumn === undefined || constraints.length > 0) return false;
  return positionsIn(schemaOfRows, keyIndexOf(metadata.keyColumn).on).some((position) =>
    assigned.includes(position),
  );
}
