/** Evaluates an INSERT of VALUES, with its defaults and its conflict clause. */
import type { Field } from "@khonsu/core/apache-arrow";
import { type Cell, type CellRow, type Cells, withMissingCells } from "@khonsu/core/internal";
import type { Flow, IndexDefinition, RowEdit } from "@khonsu/core/tables";
import type { Assignments, Conflict, Insert, NamedTable } from "../planner/statement.ts";
import { arbitersOf, resolveConflicts } from "../tables/conflicts.ts";
import { defaultOf } from "../tables/defaults.ts";
import { hasHiddenKey } from "../tables/hidden-key.ts";
import { positionsIn } from "../tables/table-shape.ts";
import { domainOf, sortReader } from "../values/cells.ts";
import { assignerOf, differIn, type Effect, returnerOf } from "./assignments.ts";
import { Compiler, type Evaluate } from "./compiler.ts";
import { NeedsEngine, ROWS_MAX, UNCERTAIN } from "./needs-engine.ts";
import { inputsOf, type Runs } from "./runs.ts";
import { findRows, type Input, type OpenTable } from "./step-reader.ts";

/** A complete row, except for the values that sequences have yet to give it. */
export type NewRow = (Cell | undefined)[];

/** A constraint to which the conflict clause applies. */
interface Arbiter {
  readonly index: IndexDefinition;
  /** Null if a value is null or will be generated. */
  identityOf(row: Cells): string | null;
}

interface Resolution {
  readonly action: Conflict["action"];
  readonly arbiters: readonly Arbiter[];
  /** Undefined for DO NOTHING. Both take the stored row followed by the new one. */
  readonly assign: Evaluate<NewRow> | undefined;
  readonly test: Evaluate<boolean> | undefined;
  /** Whether the outcome for one row can depend on the update of another. */
  readonly assignsUnique: boolean;
}

export class DirectInsert {
  readonly kind = "insert";
  readonly returned: (row: Cells) => CellRow;
  /** The positions of the columns that get values from sequences. */
  readonly drawn: readonly number[];
  readonly rowsPerRun: number;
  /** Whether it is an INSERT OR REPLACE that lists all columns, whose outcome depends on no stored row. */
  readonly replacesRows: boolean;
  readonly #compiler: Compiler;
  readonly #rows: readonly Evaluate<NewRow>[];
  readonly #key: readonly number[];
  readonly #resolution: Resolution | undefined;

  /** @param fields those of the result @throws NeedsEngine */
  constructor({ table, rows, conflict, output }: Insert, fields: readonly Field[]) {
    const { columns, constraints, schemaOfRows } = table;
    if (table.metadata === undefined) throw new NeedsEngine(`no stored table of the name ${table.name}`);
    const compiler = new Compiler([0, schemaOfRows.fields.length]);
    const defaults = defaultsOf(compiler, table, rows);
    this.#compiler = compiler;
    this.drawn = [...columns.keys()].filter((at) => defaults[at] === "sequence");
    // A generated value would have to avoid the explicit ones (SQ-18).
    if (rows.some((row) => this.drawn.some((at) => row.has(at))))
      throw new NeedsEngine("both given and generated values for one column");
    this.#rows = rows.map((assignments) => {
      const assign = assignerOf(compiler, table, assignments);
      const omitted = defaults.flatMap((make, at) =>
        assignments.has(at) || make === "sequence" ? [] : [{ at, make: make! }],
      );
      return (row, constants) => {
        const cells = assign(row, constants);
        for (const { at, make } of omitted) cells[at] = make(row, constants);
        return cells;
      };
    });
    this.rowsPerRun = rows.length;
    this.#key = positionsIn(schemaOfRows, constraints[0]?.on ?? []);
    this.replacesRows = conflict?.action === "replace" && conflict.assignments.size === columns.length;
    const isReplace = conflict?.action === "replace";
    if (isReplace && (hasHiddenKey(schemaOfRows) || (!this.replacesRows && constraints.length === 0)))
      throw new NeedsEngine("OR REPLACE on a table without a key");
    this.#resolution =
      conflict && constraints.length > 0 ? resolutionOf(compiler, table, conflict) : undefined;
    if (
      this.drawn.some((at) => isReplace && conflict.assignments.has(at)) ||
      this.drawn.some((at) => compiler.wantedOf(1).includes(at))
    )
      throw new NeedsEngine("a generated value in a conflict clause");
    this.returned = returnerOf(output, fields);
  }

  get resolves(): boolean {
    return this.#resolution !== undefined;
  }

  /** The rows of the runs from one up to another. @throws NeedsEngine */
  newRows(runs: Runs, from: number, to: number): NewRow[] {
    return this.#proposed(inputsOf(this.#compiler, runs, from, to)).map(({ row }) => row as NewRow);
  }

  /** @throws NeedsEngine */
  *run([open]: readonly OpenTable[], runs: Runs): Flow<Effect> {
    if (runs.count * this.rowsPerRun > ROWS_MAX) throw UNCERTAIN;
    const proposed = this.#proposed(inputsOf(this.#compiler, runs, 0, runs.count));
    const resolution = this.#resolution;
    if (resolution === undefined)
      return {
        edits: proposed.map(({ row }) => ({ old: undefined, cells: row })),
        count: proposed.length,
        affected: proposed.map(({ row }) => row),
      };
    const { action, arbiters, assign, test, assignsUnique } = resolution;
    if (assignsUnique && proposed.length > 1) throw UNCERTAIN;
    const identities = arbiters.map((arbiter) => proposed.map(({ row }) => arbiter.identityOf(row)));
    const stored = new Map<Input, CellRow>();
    for (const [i, { index }] of arbiters.entries()) {
      const wanted = proposed.filter((_, at) => identities[i]![at] !== null);
      const found = yield* findRows(
        open!.cells!,
        index.name,
        wanted.map(({ row }) => row),
        undefined,
      );
      for (let at = 0; at < found.length; at++)
        if (found[at] !== undefined) stored.set(wanted[at]!, found[at]!);
    }
    const { kept, repeated } = resolveConflicts(action, identities, (at) => stored.has(proposed[at]!));
    // What happens to such rows depends on whether they belong to one run.
    if (repeated !== undefined) throw UNCERTAIN;
    const [updates, inserts, affected]: [RowEdit[], RowEdit[], Cells[]] = [[], [], []];
    for (const at of kept) {
      const [old, { row, constants }] = [stored.get(proposed[at]!), proposed[at]!];
      if (old === undefined) {
        inserts.push({ old, cells: row });
        affected.push(row);
        continue;
      }
      const both = old.concat(row);
      if (test?.(both, constants) === false) continue;
      const cells = assign!(both, constants);
      if (differIn(old, cells, this.#key)) throw UNCERTAIN;
      updates.push({ old, cells });
      affected.push(withMissingCells(cells, old));
    }
    return { edits: updates.concat(inserts), count: affected.length, affected };
  }

  #proposed(inputs: readonly Input[]): Input[] {
    const proposed: Input[] = [];
    for (const { row, constants } of inputs)
      for (const make of this.#rows) proposed.push({ row: make(row, constants) as CellRow, constants });
    return proposed;
  }
}

/** For each stored column that one of the rows omits, what gives it its value. */
function defaultsOf(
  compiler: Compiler,
  table: NamedTable,
  rows: readonly Assignments[],
): readonly (Evaluate<Cell> | "sequence" | undefined)[] {
  return table.schemaOfRows.fields.map((_, position) => {
    if (rows.every((row) => row.has(position))) return undefined;
    const [value, column] = [defaultOf(table, position), table.columns[position]];
    if (value.kind === "sequence") return "sequence";
    if (value.kind === "time") return compiler.once(({ now }) => value.make(now));
    if (value.kind === "cell" && !column?.isText) return value.make;
    if (value.kind === "null" && !column!.isText && column!.isNullable) return () => null;
    throw new NeedsEngine(`no value for the column ${column!.name}`);
  });
}

function resolutionOf(
  compiler: Compiler,
  table: NamedTable,
  { action, on, assignments, conditions }: Conflict,
): Resolution {
  const { constraints, schemaOfRows } = table;
  const positionsOf = (index: IndexDefinition) => positionsIn(schemaOfRows, index.on);
  const indexes = arbitersOf(table, action, on);
  if (indexes === undefined) throw new NeedsEngine("this ON CONFLICT");
  const arbiters = indexes.map((index): Arbiter => {
    const positions = positionsOf(index);
    const fields = positions.map((at) => schemaOfRows.fields[at]!);
    if (fields.some((field) => domainOf(field) === undefined)) throw new NeedsEngine("a key of such a type");
    const readers = fields.map(sortReader);
    const identityOf = (row: Cells) => {
      let identity = "";
      for (let i = 0; i < positions.length; i++) {
        const cell = row[positions[i]!];
        if (cell === undefined || cell === null) return null;
        const text = String(readers[i]!(cell));
        identity += `${text.length}:${text}`;
      }
      return identity;
    };
    return { index, identityOf };
  });
  const others = constraints.slice(1).flatMap(positionsOf);
  return {
    action,
    arbiters,
    assign: action === "nothing" ? undefined : assignerOf(compiler, table, assignments),
    test: compiler.all(conditions),
    assignsUnique: others.some((position) => assignments.has(position)),
  };
}
