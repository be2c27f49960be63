/**
 * Runs the statements on sequences. A sequence is the default of one column, and has no existence of its own.
 * CREATE SEQUENCE therefore stores nothing but a START, which waits in a table of the sequence's name.
 */
import type { DefaultOptions } from "@khonsu/core";
import { Field, Int64, Schema } from "@khonsu/core/apache-arrow";
import { batchOfColumns } from "@khonsu/core/tables";
import type { ChangeContext } from "../change/change-run.ts";
import type { Path, SequenceOptions } from "../parse/definition.ts";
import { listTables } from "../tables/catalog.ts";
import { withCatalog } from "../tables/listing.ts";
import { counterpartOf, keyOf, nameOf } from "../tables/names.ts";
import { sequenceNameOf } from "../tables/rule-text.ts";
import { canMean } from "../tables/similar-ref.ts";
import type { Snapshot } from "../tables/snapshot.ts";
import { readShape } from "../tables/table-shape.ts";
import { unsupported } from "../text/check-statement.ts";
import { columnOf } from "../values/scalar-column.ts";
import { findNamedTable, invalid, keyFor, present } from "./find-table.ts";
import type { EditedColumn, TableEdit } from "./table-edit.ts";

/** Schema metadata of the table in which a START waits. */
const WAITING = "khonsu:sequence";

export interface Owner {
  readonly key: string;
  readonly column: string;
}

/** The column whose default has this name; undefined if there is none. */
export async function findOwner(snapshot: Snapshot, name: Path): Promise<Owner | undefined> {
  const owners = (await withCatalog(snapshot, listTables)).flatMap(({ key, rules }) =>
    rules.defaults.flatMap((rule) => {
      if (rule.kind !== "sequence") return [];
      const sequence = keyOf({
        schema: nameOf(key).schema,
        name: sequenceNameOf(key, rule.column, rule.name),
      });
      return [{ key, column: rule.column, sequence }];
    }),
  );
  const named = keyFor(name);
  const find = (key: string) =>
    owners.find(({ sequence }) => sequence === key) ?? owners.find(({ sequence }) => canMean(key, sequence));
  return find(named) ?? find(counterpartOf(named) ?? named);
}

/** The rule for a serial or identity column, or for one that takes a sequence as its default to own it. */
export async function newSequence(
  edit: TableEdit,
  column: EditedColumn,
  { name, start, isIdentity }: SequenceOptions & { readonly isIdentity?: boolean | undefined },
): Promise<DefaultOptions> {
  const own = sequenceNameOf(edit.key, column.field.name, name?.at(-1));
  const { rule } = column;
  if (rule?.kind === "sequence" && sequenceNameOf(edit.key, column.field.name, rule.name) === own)
    return rule;
  if (name === undefined || isIdentity)
    return { kind: "sequence", start: sequenceValue(start ?? 1n), name: own };
  const { snapshot } = edit.context;
  const owner = await findOwner(snapshot, name);
  // The table that CREATE OR REPLACE replaces gives up its sequences.
  const isTaken = owner !== undefined && owner.key !== edit.key;
  if (isTaken || edit.columns.some((each) => each.rule?.kind === "sequence" && each.rule.name === own))
    throw unsupported(`A second column for the sequence ${JSON.stringify(own)}`, "Give each column its own.");
  const key = await waitingKey(snapshot, name);
  if (key === undefined) return { kind: "sequence", name: own };
  edit.otherWrites.set(key, () => snapshot.tx.delete(key));
  return {
    kind: "sequence",
    start: sequenceValue((await snapshot.tx.read(key))!.getChildAt(0)!.get(0)),
    name: own,
  };
}

/** Keeps the start of a sequence that no column has yet. Undefined or 1 needs no table. */
export async function keepStart(
  { snapshot }: ChangeContext,
  name: Path,
  start: bigint | undefined,
): Promise<void> {
  const { tx, write, written } = snapshot;
  const old = await waitingKey(snapshot, name);
  const key = old ?? keyFor(name);
  if (start === undefined || start === 1n) {
    if (old !== undefined) await write([], () => tx.delete(old));
  } else {
    if (old === undefined && (await findNamedTable(snapshot, key)) !== undefined) throw present(key);
    sequenceValue(start);
    const schema = new Schema([new Field("start", new Int64(), false)], new Map([[WAITING, "true"]]));
    const rows = batchOfColumns(schema, [columnOf(new Int64(), [{ kind: "integer", value: start }])]);
    await write([{ key }], () => tx.write(key, rows));
  }
  written.add(key);
}

async function waitingKey(snapshot: Snapshot, name: Path): Promise<string | undefined> {
  const named = keyFor(name);
  for (const key of [named, counterpartOf(named) ?? named])
    if ((await readShape(snapshot, { key }))?.schemaOfRows.metadata.has(WAITING)) return key;
  return undefined;
}

export function sequenceValue(value: bigint): number {
  if (Number.isSafeInteger(Number(value))) return Number(value);
  throw invalid(`The values of a sequence are below 2^53, and ${value} is not`);
}
