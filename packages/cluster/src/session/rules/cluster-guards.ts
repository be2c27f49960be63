/** Notes what the rules rely on in a transaction on a cluster, so that the shards verify it (TB-23). */
import type { MaybePromise } from "@khonsu/core";
import { andThen, type CellRow, type Cells } from "@khonsu/core/internal";
import { BEFORE_ANY } from "@khonsu/core/isolation";
import {
  encodeDefinition,
  encodeQuery,
  type IndexedTable,
  type IndexQuery,
  type IndexRange,
  openDeclared,
  type TableAccess,
  type TableGuards,
  type TableStore,
} from "@khonsu/core/tables";
import { hashOfRules } from "../../shard/tables/rule-guards.ts";
import { WHOLE_TABLE_QUERY } from "../../shard/tables/whole-table.ts";
import type { ClusterState } from "../cluster-state.ts";
import { isByRow, lastRowsOf, replacesValue } from "../write-intent.ts";
import { GuardLog, TableGuard } from "./guard-log.ts";

export class ClusterGuards implements TableGuards {
  readonly #state: ClusterState;
  readonly #tables: TableStore;
  readonly #guards = new GuardLog();

  constructor(state: ClusterState, tables: TableStore) {
    this.#state = state;
    this.#tables = tables;
    state.guards = this.#guards;
  }

  uniqueName(): string {
    return `${this.#state.id}-${this.#state.host.randomId().toString(36)}`;
  }

  guardRules(name: string): void {
    this.#guardOf(name);
  }

  guardRange(name: string, range: IndexRange | undefined): void {
    const { isolation, writes } = this.#state;
    const write = writes.get(name);
    if (replacesValue(write?.intent)) return;
    const guard = this.#guardOf(name);
    if (range === undefined) guard.addRange("");
    // The shard certifies the reads themselves under serializable.
    else if (isolation === "serializable") return;
    // An index that the transaction has added or changed means nothing in the committed table.
    else if (write?.ownsDefinition === true) guard.addRange(WHOLE_TABLE_QUERY);
    else guard.addRange(encodeQuery({ ...range, isReverse: false, limit: Number.POSITIVE_INFINITY }));
  }

  hasParent(name: string, table: IndexedTable, index: number, cells: Cells): MaybePromise<boolean> {
    const state = this.#state;
    const [{ keyColumn }, primary] = [table, table.indexes[0]!];
    const query = table.indexes[index]!.lookupOf(cells, cells)!;
    const key = index === 0 ? primary.keyOf(cells)! : undefined;
    const lookUp = () =>
      this.#use(
        name,
        table,
        (open) =>
          (key === undefined ? open.select(index, query, true)[0] : open.find(key, true)) !== undefined,
      );
    const lookUpGuarded = () =>
      andThen(lookUp(), (isFound) => {
        if (isFound) this.guardRange(name, query);
        return isFound;
      });
    const intent = state.writes.get(name)?.intent;
    if (!isByRow(intent, keyColumn)) return lookUpGuarded();
    const own = lastRowsOf(intent, keyColumn);
    // The write of a row conflicts with its deletion.
    if (key !== undefined && own?.find(key) !== undefined) return lookUp();
    const [guard, text] = [this.#guardOf(name), encodeQuery(query)];
    if (guard.hasParent(text) && (own === undefined || key !== undefined)) return true;
    // These reads are not recorded, so that a change of the parent's other columns is no conflict.
    const rows: MaybePromise<readonly CellRow[] | undefined> =
      key === undefined
        ? andThen(state.tables.range(name, keyColumn, query, false), (range) => range?.rows)
        : andThen(
            state.fetchCells({ key: name, keyColumn, rows: [key], query: "" }),
            ({ found }) => found?.rows,
          );
    return andThen(rows, (found) => {
      const row = found?.[0];
      if (row === undefined || own?.find(key ?? primary.keyOf(row)!) !== undefined) return lookUpGuarded();
      guard.addParent(text);
      return true;
    });
  }

  hasRowIn(
    name: string,
    table: IndexedTable,
    index: number,
    query: IndexQuery,
    isGuarded: boolean,
  ): MaybePromise<boolean> {
    const { keyColumn } = table;
    const write = this.#state.writes.get(name);
    const lookUp = () => this.#use(name, table, (open) => open.select(index, query, true).length > 0);
    // The committed table may have other indexes.
    if (replacesValue(write?.intent) || write?.ownsDefinition === true) return lookUp();
    return andThen(this.#state.tables.range(name, keyColumn, query, false), (range) => {
      // The transaction may have deleted the row.
      const isTaken = range !== undefined && range.rows.length > 0 && (write === undefined || lookUp());
      return andThen(isTaken, (isFound) => {
        if (!isFound && isGuarded) this.#guardOf(name).addRange(encodeQuery(query));
        return isFound;
      });
    });
  }

  hasReplaced(name: string): boolean {
    return this.#state.writes.get(name)?.intent.kind === "put";
  }

  dependsOn(name: string): boolean {
    const { reads, writes } = this.#state;
    return writes.get(name) !== undefined || reads.get(name) !== undefined;
  }

  requireRules(name: string): void {
    this.#state.checkConfinement(name);
    this.#guards.hasMetRules = true;
    this.#guardOf(name);
  }

  #use<T>(name: string, table: IndexedTable, step: (open: TableAccess) => T): MaybePromise<T> {
    return this.#tables.use(() => step(openDeclared(this.#tables, name, table)));
  }

  #guardOf(key: string): TableGuard {
    let guard = this.#guards.tables.get(key);
    if (guard !== undefined) return guard;
    const { isolation, reads, tables, writes } = this.#state;
    // An earlier write has not passed the rules, so the table must have none, and the layout of that write.
    const isWritten = (writes.get(key)?.intent.kind ?? "ensure") !== "ensure";
    const stored = tables.known(key)?.definition;
    const definition = isWritten
      ? (this.#state.usedLayouts?.hashOf(key) ?? 0)
      : hashOfRules(stored && encodeDefinition(stored));
    const since =
      isolation === "read-committed"
        ? (tables.metadataVersion(key) ?? reads.get(key)?.version ?? BEFORE_ANY)
        : undefined;
    guard = new TableGuard({ key, definition, since });
    this.#guards.tables.set(key, guard);
    this.#guards.hasMetRules ||= definition !== 0;
    return guard;
  }
}
