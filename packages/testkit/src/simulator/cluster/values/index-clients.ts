// Clients that add and drop the indexes of a large table, while others change its rows together with those of
// a table in another shard, and read them under read committed (TB-15, TX-50, TX-51). Each row belongs to one
// client.

import type { ClusterTransaction, ClusterTransactOptions } from "@khonsu/cluster";
import type { Rows } from "@khonsu/cluster/internal";
import { isKhonsuError, rowType } from "@khonsu/core";
import { Int32, Utf8 } from "@khonsu/core/apache-arrow";
import { FIRST, LAST } from "@khonsu/core/tables";
import { ensure } from "../../failure.ts";
import { Prng } from "../../prng.ts";
import { UNKNOWN_OUTCOMES } from "../execute.ts";
import type { TestCluster } from "../test-cluster.ts";

const [LARGE, SMALL] = ["indexed/large", "indexed/small"];
const Row = rowType({ id: new Int32(), stamp: new Int32(), name: new Utf8() }, { key: "id" });
const INDEXES = { byName: { on: ["name"], unique: true }, byStamp: { on: ["stamp"] } } as const;
/** A part fits into the smallest message. */
const PART_ROWS = 800;
/** Six are enough for a `build` entry. With more, sorting the rows and building a tree take several steps. */
const PART_COUNTS = [6, 6, 15, 50];
const WRITERS = 4;
/** How long a client waits before it counts the outcome as unknown, in milliseconds. */
const TIMEOUT_MS = 10_000;

type Body = (tx: ClusterTransaction) => Promise<void>;
type Outcome = "ok" | "fail" | "unknown";

const rowOf = (id: number, stamp: number) => ({ id, stamp, name: `${stamp} is the stamp of ${id}` });

export class IndexClients {
  readonly counts = { "index builds": 0, "indexed commits": 0 };
  readonly #cluster: TestCluster;
  readonly #prng: Prng;
  readonly #parts: number;

  constructor(cluster: TestCluster, seed: number) {
    this.#cluster = cluster;
    this.#prng = new Prng(seed).split("indexes");
    this.#parts = new Prng(seed).split("parts").pick(PART_COUNTS);
  }

  /** Called before the faults begin. */
  async load(): Promise<void> {
    const define = async (tx: ClusterTransaction) => {
      for (const key of [LARGE, SMALL]) await tx.defineTable(key, Row);
    };
    while ((await this.#transact(define)) !== "ok");
    for (let part = 0; part < this.#parts; part++) {
      const rows = Row.toBatch(Array.from({ length: PART_ROWS }, (_, i) => rowOf(part * PART_ROWS + i, 0)));
      while ((await this.#transact(async (tx) => tx.upsert(LARGE, rows))) !== "ok");
    }
  }

  async run(milliseconds: number): Promise<void> {
    const { runtime } = this.#cluster;
    const end = runtime.now() + milliseconds;
    const goesOn = (meanMs: number) =>
      runtime.sleep(this.#prng.exponential(meanMs)).then(() => runtime.now() < end);
    const writers = Array.from({ length: WRITERS }, (_, writer) => this.#write(writer, goesOn));
    await Promise.all([this.#redefine(goesOn), ...writers]);
  }

  /** TB-15: each index of each replica has exactly the rows of its table, in order. */
  check(): void {
    for (const { log } of this.#cluster.running.flatMap(({ replicas }) => replicas)) {
      const value = log.machine.versions.newest(LARGE)?.value;
      const rows = value?.isDecoded === true ? (value.decode() as Rows) : undefined;
      if (rows?.isIndexed !== true) continue;
      const all = Row.rows(rows.toBatch());
      for (const { name, on } of rows.declaration?.indexes ?? []) {
        const column = on[0] as "name" | "stamp";
        const query = { index: name, low: FIRST, high: LAST, isReverse: false, limit: rows.numRows };
        const found = rows.select(query, LARGE).getChild("id")!.toArray().join();
        all.sort((a, b) => (a[column] === b[column] ? a.id - b.id : a[column] < b[column] ? -1 : 1));
        ensure(found === all.map(({ id }) => id).join(), "TB-15", () => `${name} differs from the rows`);
      }
    }
  }

  async #redefine(goesOn: (meanMs: number) => Promise<boolean>): Promise<void> {
    while (await goesOn(100)) {
      const name = this.#prng.pick(["byName", "byStamp"] as const);
      const outcome = await this.#transact(async (tx) => {
        const { indexes } = (await tx.describeTable(LARGE))!;
        if (JSON.stringify(indexes).includes(name)) await tx.alterTable(LARGE, { dropIndexes: [name] });
        else await tx.defineTable(LARGE, { key: "id", indexes: { [name]: INDEXES[name] } });
      });
      if (outcome === "ok") this.counts["index builds"]++;
      this.#cluster.observe(() => this.check());
    }
  }

  async #write(writer: number, goesOn: (meanMs: number) => Promise<boolean>): Promise<void> {
    let isCertain = true;
    for (let stamp = 1; await goesOn(60); stamp++) {
      const other = WRITERS * this.#prng.integer(1, (1.2 * this.#parts * PART_ROWS) / WRITERS) + writer;
      const [keys, deletes] = [this.#prng.shuffled([LARGE, SMALL]), this.#prng.chance(0.3)];
      const [own, changed] = [rowOf(writer, stamp), rowOf(other, stamp)];
      const outcome = await this.#transact(async (tx) => {
        for (const key of keys) await tx.table(key, Row).upsert(own);
        await (deletes ? tx.table(LARGE, Row).delete(other) : tx.table(LARGE, Row).upsert(changed));
      });
      // A commit with an unknown outcome may still replace a later one.
      isCertain &&= outcome !== "unknown";
      if (outcome !== "ok") continue;
      this.counts["indexed commits"]++;
      const read = async (tx: ClusterTransaction) => {
        const { rows } = await tx.table(LARGE, Row).page({ limit: WRITERS });
        const isSeen = rows[writer]!.stamp === own.stamp || !isCertain;
        this.#cluster.observe(() =>
          ensure(isSeen, "TX-51", () => `${own.name} is acknowledged, but not read`),
        );
      };
      await this.#transact(read, { isolation: "read-committed" });
    }
  }

  #transact(body: Body, options?: ClusterTransactOptions): Promise<Outcome> {
    const first = this.#prng.pick(this.#cluster.ids);
    return this.#cluster.whenServing(first, (through) => this.#transactOn(through, body, options));
  }

  async #transactOn(through: number, body: Body, options?: ClusterTransactOptions): Promise<Outcome> {
    const cluster = this.#cluster;
    const attempt = cluster.onNode(through, (node) =>
      node
        .session()
        .transact(body, { maxRetries: 8, ...options })
        .then(
          () => "ok" as const,
          (error: unknown) => {
            if (!isKhonsuError(error)) throw error;
            const isRefused = error.code === "KHONSU_CONSTRAINT_VIOLATED";
            cluster.observe(() => ensure(!isRefused, "TB-15", () => error.message));
            return UNKNOWN_OUTCOMES.includes(error.code) ? "unknown" : "fail";
          },
        ),
    );
    return (await Promise.race([attempt, cluster.runtime.sleep(TIMEOUT_MS)])) ?? "unknown";
  }
}
