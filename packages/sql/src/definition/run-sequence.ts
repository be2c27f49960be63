/** Runs the statements that name a sequence, as changes of the column that owns it. */
import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { ChangeContext } from "../change/change-run.ts";
import type { Action, Path, SequenceStatement } from "../parse/definition.ts";
import { unsupported } from "../text/check-statement.ts";
import { alterTable } from "./alter-table.ts";
import { columnNamed, findTable, invalid } from "./find-table.ts";
import { findOwner, keepStart, type Owner } from "./sequences.ts";

/** @param query runs the query of `setval` */
export async function runSequenceStatement(
  context: ChangeContext,
  statement: SequenceStatement,
  query: (text: string) => Promise<RecordBatch>,
): Promise<void> {
  const { snapshot } = context;
  if (statement.kind === "setval") {
    const { sequence } = statement;
    const owner =
      sequence.owner === undefined
        ? await findOwner(snapshot, sequence.name)
        : await ownerAt(context, sequence.owner);
    if (owner === undefined) throw notOwned(sequence.owner ?? sequence.name);
    const rows = await query(statement.query);
    const [value, isUsed] = [0, 1].map((i) => rows.getChildAt(i)!.get(rows.numRows - 1) ?? undefined);
    // As in PostgreSQL, the maximum of an empty table changes nothing.
    if (value === undefined || isUsed === undefined) return;
    return change(context, owner, {
      kind: "restart",
      column: owner.column,
      next: value + (isUsed ? 1n : 0n),
    });
  }
  const { name } = statement;
  const owner = await findOwner(snapshot, name);
  if (statement.kind === "dropSequence") {
    if (owner === undefined) return keepStart(context, name, undefined);
    if (!statement.cascades)
      throw invalid(`The column ${JSON.stringify(owner.column)} uses the sequence: add CASCADE`);
    return change(context, owner, { kind: "dropIdentity", column: owner.column });
  }
  if (statement.owner !== undefined) await ownerAt(context, statement.owner);
  const { start, restart } = statement;
  if (owner === undefined) {
    if (statement.kind === "createSequence" || (restart ?? start) !== undefined)
      await keepStart(context, name, restart ?? start);
  } else if (statement.kind === "createSequence") {
    if (!statement.ifNotExists)
      throw invalid(`There is a sequence ${JSON.stringify(name.join("."))} already`);
  } else if (restart !== undefined)
    await change(context, owner, { kind: "restart", column: owner.column, next: restart });
}

/** @param path a table and then a column */
async function ownerAt({ snapshot }: ChangeContext, path: Path): Promise<Owner> {
  if (path.length < 2) throw invalid("Syntax error: expected table.column after OWNED BY");
  const table = (await findTable(snapshot, path.slice(0, -1), false))!;
  return { key: table.key, column: columnNamed(table, path.at(-1)!) };
}

async function change(context: ChangeContext, { key }: Owner, action: Action): Promise<void> {
  await alterTable(context, (await findTable(context.snapshot, [key], false))!, [action]);
}

function notOwned(name: Path): Error {
  return unsupported(
    `The sequence ${name.join(".")}, which no column owns,`,
    "Make it the DEFAULT of a column.",
  );
}
