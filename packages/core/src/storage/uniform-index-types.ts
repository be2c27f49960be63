/**
 * Gives all batches of a key the same dictionary index types, as `Storage` promises (AV-24). A table has no
 * dictionary of its own, so each batch of its rows gets the narrowest types that fit that batch.
 */
import type { RecordBatch, Schema } from "apache-arrow";
import { gatherAll } from "../arrow/concat.ts";
import { DictionaryCounts } from "../arrow/dictionaries/dictionary-counts.ts";
import { canWiden, haveSameIndexTypes } from "../arrow/dictionaries/index-types.ts";
import type { TableView } from "../engine/table-view.ts";
import { BEFORE_ANY } from "../isolation/timestamp.ts";
import type { RowTable } from "../table/row-table.ts";
import type { TableMutation } from "./mutation.ts";
import type { Mutation, RowsCommitRecord, RowsMutation, Storage, StoredEntry } from "./storage.ts";

/** All values are counted again after changes of an eighth of the rows. Until then, unused ones count too. */
const RECOUNT_DIVISOR = 8;

interface StoredKey {
  readonly schema: Schema;
  /** Undefined before the first change of rows. */
  readonly values?: DictionaryCounts;
  /** The number of rows that have changed since all values were counted. */
  readonly changedRows?: number;
}

/** @internal */
export function withUniformIndexTypes(storage: Storage): Storage {
  if (storage.takesRows !== true || storage.takesMixedIndexTypes === true) return storage;
  const keys = new StoredKeys();
  return {
    takesRows: true,
    takesDefinitions: storage.takesDefinitions,
    ...(storage.refusal === undefined ? {} : { refusal: () => storage.refusal!() }),
    load: (visit, options) => storage.load?.((entry) => visit(keys.loaded(entry)), options) ?? BEFORE_ANY,
    write: (commits: readonly RowsCommitRecord[]) =>
      storage.write(
        commits.map(({ timestamp, mutations }) => ({
          timestamp,
          mutations: mutations.map((mutation) => keys.written(mutation) as Mutation),
        })),
      ),
    close: () => storage.close?.(),
  };
}

/** The keys that have a dictionary whose indices can widen, as the storage has them. */
class StoredKeys {
  readonly #keys = new Map<string, StoredKey>();

  loaded(entry: StoredEntry): StoredEntry {
    this.#replaced(entry.key, (entry.table ?? entry.chunks[0])?.schema);
    return entry;
  }

  written(mutation: Mutation | RowsMutation): Mutation | RowsMutation {
    const { kind, key } = mutation;
    if (kind === "rows" && canWiden(mutation.table.schema)) return this.#changed(mutation);
    if (kind !== "append") this.#replaced(key, kind === "put" ? mutation.chunks[0]!.schema : undefined);
    return mutation;
  }

  #replaced(key: string, schema: Schema | undefined): void {
    if (schema !== undefined && schema.dictionaries.size > 0) this.#keys.set(key, { schema });
    else this.#keys.delete(key);
  }

  #changed(mutation: RowsMutation): RowsMutation {
    const { key, changes } = mutation;
    const view = mutation.table as TableView;
    const stored = changes && this.#keys.get(key);
    const changedRows =
      (stored?.changedRows ?? 0) + (changes ? changes.changed.length + view.places - changes.addedFrom : 0);
    const known = RECOUNT_DIVISOR * changedRows < view.numRows ? stored?.values : undefined;
    const values = known ?? new DictionaryCounts();
    // Ordered dictionaries keep their values in an empty batch, but not in a whole read of an empty table.
    for (const rows of known ? [view.putRows()] : [view.rows().toBatch(), view.rowsAt([])])
      values.add(view.schema, rows);
    const schema = values.fit(view.schema);
    this.#keys.set(key, { schema, values, changedRows: known ? changedRows : 0 });
    const keepsTypes = stored !== undefined && haveSameIndexTypes(stored.schema, schema);
    const table = schema === view.schema ? view : widened(view, schema);
    return new UniformMutation(mutation as TableMutation, keepsTypes ? changes : undefined, table);
  }
}

/** A storage may pass the mutation on to `LevelStorage`, which needs more of it than its rows. */
class UniformMutation implements RowsMutation, Pick<TableMutation, "source" | "view" | "rowChanges"> {
  readonly kind = "rows";
  readonly key: string;
  readonly changes: RowsMutation["changes"];
  readonly table: RowTable;
  readonly #original: TableMutation;

  constructor(original: TableMutation, changes: RowsMutation["changes"], table: RowTable) {
    this.key = original.key;
    this.changes = changes;
    this.table = table;
    this.#original = original;
  }

  get source(): TableMutation["source"] {
    return this.#original.source;
  }

  get view(): TableView {
    return this.#original.view;
  }

  rowChanges(): ReturnType<TableMutation["rowChanges"]> {
    return this.#original.rowChanges();
  }
}

function widened(view: TableView, schema: Schema): RowTable {
  const { numRows, keyColumn, definition, chunkPlaces, places } = view;
  const convert = (rows: RecordBatch) => gatherAll({ schema, metadata: rows.metadata }, [rows], "keep");
  return {
    schema,
    numRows,
    keyColumn,
    definition,
    chunkPlaces,
    places,
    has: (rowId) => view.has(rowId),
    rowsAt: (rowIds) => convert(view.rowsAt(rowIds)),
    chunk: (number) => {
      const chunk = view.chunk(number);
      return chunk && { ...chunk, rows: convert(chunk.rows) };
    },
  };
}
